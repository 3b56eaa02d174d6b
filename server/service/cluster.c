/* cluster: the two responses that list the cluster's members: to GET /cluster, and to a node that asks to join. */
#include <string.h>

#include "base/check.h"
#include "core/hosts.h"
#include "service/response.h"
#include "service/routes.h"
#include "service/service_private.h"

/* The data for one response. It points into the replica's memory, and `cluster` points to the other two fields. */
struct cluster_facts {
    struct api_cluster cluster;
    struct api_node nodes[LIMIT_MEMBERS];
    struct member_view change;
};

static void fill_change(struct cluster_facts *facts, struct replica *replica)
{
    const struct lock_table *table = replica_table(replica);
    const struct member_change *change = table == nullptr ? nullptr : lock_table_member_change(table);
    if (change == nullptr || change->kind == MEMBER_CHANGE_NONE) {
        return;
    }
    facts->change = (struct member_view){
        .name = slice_of(change->name),
        .id = change->id,
        .step = change->kind == MEMBER_CHANGE_ADD ? MEMBER_JOINING : MEMBER_LEAVING,
    };
    facts->cluster.change = &facts->change;
}

static void fill(struct cluster_facts *facts, const struct service *service)
{
    struct replica_status status = {.term = 0};
    /* While the node starts or stops, it may have no replica. It then lists no members. */
    if (service->replica != nullptr) {
        replica_status(service->replica, &status);
    }
    *facts = (struct cluster_facts){.cluster = {.leader = status.leader,
                                                .term = status.term,
                                                .commit_index = status.commit_index,
                                                .nodes = facts->nodes,
                                                .n_nodes = status.n_members}};
    const struct storage_identity *identity = storage_identity(service->options.storage);
    if (identity != nullptr) {
        memcpy(facts->cluster.id, identity->cluster_id, sizeof facts->cluster.id);
    }
    CHECK(status.n_members <= LIMIT_MEMBERS);
    for (size_t i = 0; i < status.n_members; i++) {
        const struct replica_member_status *member = &status.members[i];
        facts->nodes[i] = (struct api_node){
            .name = member->name,
            .role = member->role,
            .http = member->http_address,
            .raft = member->raft_address,
            .reachable = member->reachable,
            .rolled_back = member->rolled_back,
            .has_match_index = status.role == REPLICA_LEADER,
            .match_index = member->match_index,
            .version = member->version,
        };
    }
    if (service->replica != nullptr) {
        fill_change(facts, service->replica);
    }
}

/* Adds to each node whether its host is rebooting, and the host's name. The name is left out for an API token that is
 * restricted to prefixes, because such a token may not see every host. */
static void fill_hosts(struct cluster_facts *facts, const struct request *request)
{
    struct replica *replica = request->service->replica;
    const struct lock_table *table = replica != nullptr ? replica_table(replica) : nullptr;
    for (size_t i = 0; table != nullptr && i < facts->cluster.n_nodes; i++) {
        struct api_node *node = &facts->nodes[i];
        node->is_rebooting = lock_table_node_is_rebooting(table, slice_of(node->name));
        if (permit_covers_all(token_permit(request->token))) {
            node->host = lock_table_node_host(table, slice_of(node->name));
        }
    }
}

void request_show_cluster(struct request *request)
{
    struct cluster_facts facts;
    struct api_answer answer;
    fill(&facts, request->service);
    fill_hosts(&facts, request);
    const struct permit *permit = token_permit(request->token);
    facts.cluster.token_role = permit != nullptr ? permit_role_name(permit->role) : nullptr;
    api_answer_init(&answer);
    api_render_cluster(&facts.cluster, &answer);
    request_answer(request, &answer);
}

/* ---- joining nodes ---- */

static void read_done(struct replica_read *read, enum operation_status status)
{
    struct request *request = read->data;
    /* The request to join has been applied even if this read fails, so the response is 504 and not 503. A retry is
     * safe, and gets the same member id. */
    if (status != OPERATION_APPLIED) {
        request_refuse_status(request, OPERATION_UNKNOWN);
        return;
    }
    struct cluster_facts facts;
    struct api_answer answer;
    const struct outcome outcome = {
        .has_member = true,
        .member = {.id = request->member_id, .name = request->parsed.command.add_member.name},
    };
    fill(&facts, request->service);
    api_answer_init(&answer);
    api_render_joining(&outcome, &facts.cluster, &answer);
    request_answer(request, &answer);
}

void request_welcome(struct request *request, const struct outcome *outcome)
{
    request->member_id = outcome->member.id;
    request->read = (struct replica_read){.done = read_done, .data = request};
    replica_read(request->service->replica, &request->read);
}
