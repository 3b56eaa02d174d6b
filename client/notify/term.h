/* term: a notifier's lock, and the record that the service stores for whoever holds it. */
#ifndef BATON_NOTIFY_TERM_H
#define BATON_NOTIFY_TERM_H

#include "baton.h"
#include "notify/record.h"
#include "notify/report.h"

struct term {
    struct baton *client;
    const char *name;
    struct baton_lock *lock; /* NULL: standing by */
    struct record record;    /* outlasts the lock */
    struct report report;    /* as last read or written */
    char *stored;            /* the service's text as last read or written here; NULL: none */
    char *attempted;         /* of a later write that may have taken effect */
};

/* Registers the name if necessary, waits a few seconds for the lock, and reads the record. BATON_HELD: another notifier is
 * active. If no other has written since this one's last term, the record in memory stays: it may know of one more message. */
enum baton_status term_begin(struct term *term, struct baton_result *result);

bool term_is_live(const struct term *term);

/* Writes the record and the report if the record has changed, or the last report is old or says the opposite. */
enum baton_status term_store(struct term *term, const struct report *report, struct baton_result *result);

/* Releases the lock, if there is one. */
void term_end(struct term *term);

void term_close(struct term *term);

#endif
