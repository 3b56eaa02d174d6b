/* Measures the cluster's downtime: how much further agreed time advanced than cluster time across a change of
 * leader. */
#include "contract_model_private.h"

#include <string.h>

static void make_room(struct contract_downtime *downtime)
{
    size_t shortest = 1;
    for (size_t i = 2; i < downtime->n_outages; i++) {
        shortest = downtime->outages[i].lost_ms < downtime->outages[shortest].lost_ms ? i : shortest;
    }
    downtime->outages[shortest - 1].lost_ms += downtime->outages[shortest].lost_ms;
    downtime->n_outages--;
    memmove(&downtime->outages[shortest], &downtime->outages[shortest + 1],
            (downtime->n_outages - shortest) * sizeof downtime->outages[0]);
}

int64_t model_estimated_wall_ms(const struct contract_model *model)
{
    const struct contract_downtime *downtime = &model->downtime;
    int64_t advanced_ms = downtime->anchor_wall_ms + (int64_t)(model->now_ms - downtime->anchor_ms);
    bool is_behind = !model->wall_is_agreed && downtime->has_anchor && model->wall_ms < advanced_ms;
    return is_behind ? advanced_ms : model->wall_ms;
}

void model_measure_downtime(struct contract_model *model)
{
    struct contract_downtime *downtime = &model->downtime;
    if (!downtime->has_new_leader || !model->wall_is_agreed) {
        return;
    }
    uint64_t passed_ms = model->now_ms - downtime->anchor_ms;
    int64_t lost_ms = model->wall_ms - downtime->anchor_wall_ms - (int64_t)passed_ms;
    if (downtime->has_anchor && lost_ms >= MODEL_SHORTEST_OUTAGE_MS) {
        if (downtime->n_outages == MODEL_OUTAGES) {
            make_room(downtime);
        }
        downtime->outages[downtime->n_outages++] = (struct contract_outage){
            .at_ms = downtime->anchor_ms - (passed_ms == 0 && downtime->anchor_ms > 0), .lost_ms = (uint64_t)lost_ms};
        model->counts.outages++;
    }
    downtime->has_new_leader = false;
    downtime->has_anchor = true;
    downtime->anchor_ms = model->now_ms;
    downtime->anchor_wall_ms = model->wall_ms;
}

uint64_t model_downtime_since(const struct contract_model *model, uint64_t since_ms)
{
    uint64_t lost_ms = 0;
    for (size_t i = 0; i < model->downtime.n_outages; i++) {
        lost_ms += since_ms <= model->downtime.outages[i].at_ms ? model->downtime.outages[i].lost_ms : 0;
    }
    return lost_ms;
}
