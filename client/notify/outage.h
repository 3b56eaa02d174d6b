/* outage: when a notifier tells a receiver that it can't use the service, and that it can again. Pure; times are
 * CLOCK_BOOTTIME milliseconds. */
#ifndef BATON_NOTIFY_OUTAGE_H
#define BATON_NOTIFY_OUTAGE_H

#include "notify/record.h"

enum { OUTAGE_MS = 120000 };

enum outage_news { OUTAGE_NO_NEWS, OUTAGE_BEGAN, OUTAGE_ENDED };

/* Starts as all zeros. */
struct outage {
    uint64_t since_ms;                /* the first of the present failures; 0: the last request succeeded */
    bool is_long;                     /* they have lasted for OUTAGE_MS */
    enum outage_news owed[RECEIVERS]; /* an end replaces a beginning that could not be sent */
};

void outage_update(struct outage *outage, bool has_contact, uint64_t now_ms);
void outage_acknowledge(struct outage *outage, int receiver, enum outage_news news);

#endif
