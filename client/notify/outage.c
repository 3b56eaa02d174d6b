#include "notify/outage.h"

void outage_update(struct outage *outage, bool has_contact, uint64_t now_ms)
{
    outage->since_ms = has_contact ? 0 : outage->since_ms != 0 ? outage->since_ms : now_ms;
    bool is_long = !has_contact && now_ms - outage->since_ms >= OUTAGE_MS;
    for (int r = 0; r < RECEIVERS && is_long != outage->is_long; r++) {
        outage->owed[r] = is_long ? OUTAGE_BEGAN : OUTAGE_ENDED;
    }
    outage->is_long = is_long;
}

void outage_acknowledge(struct outage *outage, int receiver, enum outage_news news)
{
    if (outage->owed[receiver] == news) {
        outage->owed[receiver] = OUTAGE_NO_NEWS;
    }
}
