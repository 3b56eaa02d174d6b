/* record: all open episodes, and when each receiver is due a message. Pure.
 *
 *     observation ──▶ record_update ──▶ record_digest ──▶ (send) ──▶ record_mark_delivered ──▶ record_encode
 *
 * Nothing is queued. A digest is the difference between the present and what the receiver knows, so a receiver that was gone
 * gets one message, and one that fails delays no other. Times are those of the observations. */
#ifndef BATON_NOTIFY_RECORD_H
#define BATON_NOTIFY_RECORD_H

#include "notify/episode.h"

enum { DIGEST_MS = 30000, RECORD_BYTES_MAX = 120 << 10 };

struct audience {
    int64_t sent_ms;     /* the last digest with a change */
    int64_t reminded_ms; /* the last reminder, or when the receiver last knew of no problem */
    size_t unnamed;      /* recoveries of episodes that the stored record had no room for */
};

/* Starts as all zeros, which reports what is broken and no history. */
struct record {
    /* Watermarks: problems up to these instants are accounted for. They move only when there is a problem, so the record of a
     * quiet cluster never changes. */
    int64_t jobs_ms;
    int64_t hosts_ms;
    int64_t unused_ms;
    int64_t removed_ms; /* starts at 0, so that the first notifier reports the removals that are still noted */
    struct audience audiences[RECEIVERS];
    struct episode *episodes; /* in order of key */
    size_t count;
    size_t omitted;  /* after record_decode: reported episodes that didn't fit, all behind the last one */
    bool is_changed; /* in a way that a successor must know; the caller resets it */
};

/* One message for one receiver. */
struct digest {
    int64_t at_ms;
    bool has_news;
    bool is_reminder;
    size_t unnamed;
    struct change *changes; /* in order of kind, then key */
    size_t count;
};

/* `observation` is sorted. */
void record_update(struct record *record, const struct rules *rules, const struct observation *observation);

/* False: no message is due, and `digest` is empty. */
bool record_digest(const struct record *record, const struct rules *rules, int receiver, int64_t now_ms,
                   struct digest *digest);

/* Leaves the change of this key to a later digest. False: nothing else is in `digest`, which is then empty. */
bool digest_omit(struct digest *digest, const char *key);

/* The receiver has accepted the digest. The record may have been updated since it was made. */
void record_mark_delivered(struct record *record, int receiver, const struct digest *digest);

/* NULL: none. */
struct episode *record_find(const struct record *record, const char *key);
struct episode *record_find_job(const struct record *record, const char *id);

/* At most RECORD_BYTES_MAX of ASCII, malloc'd. Episodes that don't fit are counted, and a successor infers them: what has been
 * broken since before a receiver's last message was in that message. */
char *record_encode(const struct record *record);

/* Into an empty record. False: `text` is something else, and the record stays empty. */
bool record_decode(struct record *record, const char *text);

void record_clear(struct record *record);
void digest_close(struct digest *digest);

#endif
