/* record: holds all open episodes (episode.h), and decides when each receiver is due a message. Pure.
 *
 *     observation ──▶ record_update ──▶ record_digest ──▶ (send) ──▶ record_mark_delivered ──▶ record_encode
 *
 * Messages are not queued. A digest is the difference between the present state and what the receiver was told. So a
 * receiver that was unreachable gets one message when it returns, and a failing receiver doesn't delay the other.
 * Times are those of the observations: Unix milliseconds by the service's clock. */
#ifndef BATON_NOTIFY_RECORD_H
#define BATON_NOTIFY_RECORD_H

#include "notify/episode.h"

enum { DIGEST_MS = 30000, RECORD_BYTES_MAX = 120 << 10 };

struct audience {
    int64_t sent_ms;     /* the time of the last digest that had news, and not only reminders */
    int64_t reminded_ms; /* the time of the last reminder, or of the last digest when there was nothing to remind of */
    size_t unnamed;      /* the number of unreported recoveries of episodes that the stored record had no room for */
};

/* A zeroed struct is a new record. With it, the notifier reports what is broken now, but no past problems. */
struct record {
    /* Watermarks: the problems of jobs, the problems of hosts, and the deletions up to these times have been processed.
     * Once set, a watermark advances only after a problem or a deletion, so the record of a quiet cluster needs no
     * writes. */
    int64_t jobs_ms;
    int64_t hosts_ms;
    int64_t unused_ms;
    /* The watermark for the notes `job_removed`, by which GET /status lists removed jobs. It starts at 0, so that the
     * first notifier reports all removals that still have a note. */
    int64_t removed_ms;
    struct audience audiences[RECEIVERS];
    struct episode *episodes; /* in order of key */
    size_t count;
    /* After record_decode, the number of reported episodes that didn't fit into the stored record. Their keys sort
     * after the last one in `episodes`. */
    size_t omitted;
    bool is_changed; /* the record has changes that must be stored for a successor; the caller resets it */
};

/* The content of one message for one receiver. */
struct digest {
    int64_t at_ms;
    bool has_news;
    bool is_reminder;
    size_t unnamed;
    struct change *changes; /* in order of kind, then key */
    size_t count;
};

/* Updates the episodes and the watermarks from an observation, which must be sorted. */
void record_update(struct record *record, const struct rules *rules, const struct observation *observation);

/* Builds the digest that is due for a receiver. Returns false, with an empty `digest`, if no message is due. */
bool record_digest(const struct record *record, const struct rules *rules, int receiver, int64_t now_ms,
                   struct digest *digest);

/* Removes the change with this key from the digest, which leaves it to a later one. Returns false if nothing remains,
 * and then closes `digest`. */
bool digest_omit(struct digest *digest, const char *key);

/* Records that the receiver has accepted the digest. The record may have been updated since the digest was built. */
void record_mark_delivered(struct record *record, int receiver, const struct digest *digest);

/* Both return the episode, or NULL if there is none. */
struct episode *record_find(const struct record *record, const char *key);
struct episode *record_find_job(const struct record *record, const char *id);

/* Returns the record as malloc'd ASCII text of at most RECORD_BYTES_MAX. Episodes that don't fit are left out, and
 * those of them that were already reported are counted. The next active notifier infers those: a subject that has been
 * broken since before a receiver's last message was in that message. If an omitted episode still has news for a
 * receiver, the stored watermarks are set back to that receiver's last message, so that the problem is found again. */
char *record_encode(const struct record *record);

/* Parses the text of record_encode into an empty record. Returns false if the text is invalid, and the record then
 * stays empty. */
bool record_decode(struct record *record, const char *text);

void record_clear(struct record *record);
void digest_close(struct digest *digest);

#endif
