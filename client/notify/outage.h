/* outage: decides when the receivers (the webhook and the command) must be told that the notifier can't use the
 * service, and that the outage has ended. Pure; times are CLOCK_BOOTTIME milliseconds. */
#ifndef BATON_NOTIFY_OUTAGE_H
#define BATON_NOTIFY_OUTAGE_H

#include "notify/record.h"

enum { OUTAGE_MS = 120000 };

enum outage_news { OUTAGE_NO_NEWS, OUTAGE_BEGAN, OUTAGE_ENDED };

/* A zeroed struct means that there is no outage. */
struct outage {
    uint64_t since_ms;                /* when requests began to fail; 0: the last request succeeded */
    bool is_long;                     /* requests have been failing for OUTAGE_MS */
    enum outage_news owed[RECEIVERS]; /* the notice that each receiver is owed; ENDED replaces an unsent BEGAN */
};

void outage_update(struct outage *outage, bool has_contact, uint64_t now_ms);
void outage_acknowledge(struct outage *outage, int receiver, enum outage_news news);

#endif
