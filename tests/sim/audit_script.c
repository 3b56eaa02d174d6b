/* Scripts: a grant that its script was not told of must neither stay held nor count as a success. */
#include <string.h>

#include "audit_private.h"

void audit_script_settled(struct audit *audit, uint64_t number, uint64_t told_token)
{
    struct ask *ask = &audit->asks[number];
    const struct contract_run *runs;
    size_t n_runs = contract_model_runs(audit->model, ask->command.name, &runs);
    ask->is_settled = true;
    for (const struct contract_run *run = runs; run < runs + n_runs; run++) {
        if (run->token == told_token || strcmp(run->key, ask->command.key) != 0) {
            continue;
        }
        if (run->has_slot || contract_run_is_unreported(run)) {
            sim_fail(audit->world, "token %" PRIu64 " %s, and its script was not told of it: %s", run->token,
                     run->has_slot ? "is still held" : "counts as a success", audit_tell(audit, ask));
        }
    }
}

void audit_check_late_grant(struct audit *audit, const struct ask *ask, const struct outcome *outcome)
{
    if (ask->is_settled && outcome->code == OUTCOME_DONE && !outcome->repeated) {
        sim_fail(audit->world, "token %" PRIu64 " was granted after its node was done with the script: %s",
                 outcome->grant.token, audit_tell(audit, ask));
    }
}
