#include "replica/cluster/voter_facts.h"

#include "replica/state/member.h"

void voter_facts_resolve(struct replica *replica, struct reboot_request *request,
                         struct voter_fact voters[LIMIT_MEMBERS])
{
    const struct raft_configuration *configuration = &replica->raft.configuration;
    request->voters = voters;
    request->n_voters = 0;
    for (unsigned i = 0; i < configuration->n; i++) {
        const struct member *member = member_by_id(replica, configuration->servers[i].id);
        if (configuration->servers[i].role == RAFT_VOTER && member != nullptr) {
            CHECK(request->n_voters < LIMIT_MEMBERS);
            voters[request->n_voters++] =
                (struct voter_fact){.node = slice_of(member->address.name),
                                    .is_up = member_answers(replica, member) && member_has_caught_up(replica, member)};
        }
    }
}
