/* record: what is broken, and what each receiver has been told about it. It holds all timing rules. Pure.
 *
 *     observation ──▶ record_update ──▶ record_digest ──▶ (send) ──▶ record_acknowledge ──▶ record_encode
 *
 * Nothing is queued. A digest is the difference between the present and what the receiver knows, so a receiver that was gone
 * gets one message, and one that fails delays no other. Times are those of the observations. */
#ifndef BATON_NOTIFY_RECORD_H
#define BATON_NOTIFY_RECORD_H

#include "notify/observation.h"

enum { RECEIVER_WEBHOOK, RECEIVER_COMMAND, RECEIVERS };
enum { DIGEST_MS = 30000, RECORD_BYTES_MAX = 120 << 10 };

struct rules {
    uint64_t after;
    int64_t settle_ms;
    int64_t remind_ms; /* 0: never */
    bool has_receiver[RECEIVERS];
};

/* One episode: it begins with a subject's first problem, and ends when every receiver knows that it is over. */
struct entry {
    char *key;
    char *culprit; /* of the last sighting that was broken, or NULL */
    bool lacks_success;
    enum phase phase;
    unsigned problem;           /* the latest one */
    unsigned told[RECEIVERS];   /* the problems of this episode that the receiver knows */
    unsigned untold[RECEIVERS]; /* those that it doesn't; also in `told`: the last message says something else */
    int64_t broken_ms;          /* since when it has been observed with this problem without a gap */
    int64_t stuck_ms;           /* with PROBLEM_STUCK: since when. Only a later success is a recovery */
    int64_t clear_ms;           /* since when it has had no problem; 0: it has one */
};

struct audience {
    int64_t sent_ms;     /* the last digest with a change */
    int64_t reminded_ms; /* the last reminder, or when the receiver last knew of no problem */
    size_t unnamed;      /* recoveries of entries that the stored record had no room for */
};

/* Starts as all zeros, which reports what is broken and no history. */
struct record {
    /* Watermarks: problems up to these instants are accounted for. They move only when there is a problem, so the record of a
     * quiet cluster never changes. */
    int64_t jobs_ms;
    int64_t hosts_ms;
    int64_t unused_ms;
    struct audience audiences[RECEIVERS];
    struct entry *entries; /* in order of key */
    size_t count;
    size_t omitted;  /* after record_decode: reported entries that didn't fit, all behind the last one */
    bool is_changed; /* in a way that a successor must know; the caller resets it */
};

enum change_kind {
    CHANGE_BROKEN,
    CHANGE_WAS_BROKEN, /* it is fine at the moment, but has not settled */
    CHANGE_PASSED,     /* it broke and recovered since the receiver's last message */
    CHANGE_RECOVERED,
    CHANGE_DELETED,
    CHANGE_CONTINUED, /* the problem has ended without a success, as when its host is drained */
    CHANGE_REMINDER,
    CHANGE_KINDS,
};

struct change {
    char *key;
    enum change_kind kind;
    unsigned problem;
    unsigned tells;   /* the entry's `untold` */
    int64_t clear_ms; /* the entry's */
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
void record_acknowledge(struct record *record, int receiver, const struct digest *digest);

/* NULL: none. */
struct entry *record_find(const struct record *record, const char *key);

/* At most RECORD_BYTES_MAX of ASCII, malloc'd. Entries that don't fit are counted, and a successor infers them: what has been
 * broken since before a receiver's last message was in that message. */
char *record_encode(const struct record *record);

/* Into an empty record. False: `text` is something else, and the record stays empty. */
bool record_decode(struct record *record, const char *text);

void record_clear(struct record *record);
void digest_close(struct digest *digest);

#endif
