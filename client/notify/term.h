/* term: the period during which one notifier is the active one. This module takes and releases the lock that elects
 * that notifier. It also reads and writes the text that the service stores for the lock's holder: the record
 * (record.h), and the report (report.h). */
#ifndef BATON_NOTIFY_TERM_H
#define BATON_NOTIFY_TERM_H

#include "baton.h"
#include "notify/record.h"
#include "notify/report.h"

struct term {
    struct baton *client;
    const char *name;
    struct baton_lock *lock; /* NULL: standing by */
    struct record record;    /* kept in memory after the lock has ended */
    struct report report;    /* the stored report, as last read or written */
    char *stored;            /* the stored text, as this notifier last read or wrote it; NULL: none */
    char *attempted;         /* the text of a later write that failed but may have taken effect, or NULL */
};

/* Registers the name if necessary, waits a few seconds for the lock, and reads the stored record. Returns BATON_HELD if
 * another notifier is active. If no other notifier has written since this one's last term, the record in memory is
 * kept, because it may include a sent message that could not be stored. */
enum baton_status term_begin(struct term *term, struct baton_result *result);

bool term_is_live(const struct term *term);

/* Stores the record and the report in the service, but only if the record has changed, the stored report is
 * REPORT_INTERVAL_MS old, or the two reports disagree on whether messages are undeliverable. */
enum baton_status term_store(struct term *term, const struct report *report, struct baton_result *result);

/* Releases the lock, if there is one. A lock that has expired is only freed locally. */
void term_end(struct term *term);

void term_close(struct term *term);

#endif
