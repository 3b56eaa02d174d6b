/* episode: tracks one subject (observation.h), from its first problem until every receiver knows that it is over. Pure.
 *
 * A *receiver* is the webhook or the command that gets the messages. For each receiver and each problem, an episode is
 * in one of four states (enum news):
 *
 *               the problem          a message that             a later message says something else,
 *               becomes due          reports it is accepted     the problem is acknowledged,
 *                                                               or another host halts the job
 *     NONE ───────────────▶ OWED ───────────────────▶ TOLD ───────────────────────────────▶ OUTDATED
 *          ◀───────────────                                ◀───────────────────────────────
 *          the problem is acknowledged                          a message reports it again
 *
 * A problem becomes due once it has lasted for the subject's `grace_ms` and, for a failing job, has occurred as many
 * times in a row as --after requires. The message that ends the episode returns TOLD and OUTDATED to NONE. */
#ifndef BATON_NOTIFY_EPISODE_H
#define BATON_NOTIFY_EPISODE_H

#include "notify/observation.h"

enum { RECEIVER_WEBHOOK, RECEIVER_COMMAND, RECEIVERS };

/* The service records a miss a little after the firing's planned time. So the watermark for jobs, the time up to which
 * their problems count as processed (record.h), stays this far behind the present. The report of a job's recovery is
 * delayed by at least as long, which keeps its episode in the record until the watermark has passed its problem. */
enum { LATE_RECORD_MS = 5000 };

struct rules {
    uint64_t after;
    int64_t settle_ms;
    int64_t remind_ms; /* the interval of reminders; 0: never */
    bool has_receiver[RECEIVERS];
};

enum news { NEWS_NONE, NEWS_OWED, NEWS_TOLD, NEWS_OUTDATED };

static inline bool news_was_told(enum news news)
{
    return news == NEWS_TOLD || news == NEWS_OUTDATED;
}

/* Whether a problem has become due, but the receiver's last message doesn't report it as present: either no message has
 * reported it yet, or that message is outdated. */
static inline bool news_is_open(enum news news)
{
    return news == NEWS_OWED || news == NEWS_OUTDATED;
}

struct episode {
    char *key;
    char *culprit; /* the host that a rolling job's last problem was about, or NULL */
    enum subject_state state;
    enum problem problem; /* the subject's latest problem */
    enum news news[RECEIVERS][PROBLEMS];
    bool lacks_success;
    int64_t broken_ms; /* since when consecutive observations have shown this problem */
    int64_t stuck_ms;  /* for PROBLEM_STUCK, when the job got stuck; only a later success is a recovery */
    int64_t clear_ms;  /* since when the subject has had no problem; 0: it has one */
};

/* Whether any problem of the episode is in the state `news` for this receiver. */
bool episode_has(const struct episode *episode, int receiver, enum news news);
bool episode_was_told(const struct episode *episode, int receiver);
/* Whether any receiver is owed a message about the episode, or has been sent one. */
bool episode_has_begun(const struct episode *episode);

/* What one observation shows of an episode's subject. */
struct episode_input {
    const struct observation *observation;
    const struct subject *subject; /* NULL: the subject is not in the observation */
    bool has_new_problem;          /* the subject's last problem is newer than the record's watermark */
    bool has_new_halt;             /* a host has halted the rolling job since that watermark */
};
/* Applies one observation to the episode. Afterwards `episode->culprit` may point to the subject's string, so the
 * caller must copy it to keep the episode. */
void episode_update(struct episode *episode, const struct rules *rules, const struct episode_input *input);

/* What a message says about an episode. A message lists its changes in this order. */
enum change_kind {
    CHANGE_BROKEN,
    CHANGE_WAS_BROKEN, /* the subject was broken and is fine now, but not yet for as long as --settle requires */
    CHANGE_PASSED,     /* the subject broke and recovered since the receiver's last message */
    CHANGE_RECOVERED,
    CHANGE_DELETED,
    CHANGE_CONTINUED, /* the problem has ended without a success, as when its host is drained */
    CHANGE_REMINDER,
    CHANGE_NONE,
};

/* Returns what the receiver's next message would say about this episode. */
enum change_kind episode_change(const struct episode *episode, const struct rules *rules, int receiver, int64_t now_ms);

/* One entry of a message: a copy of an episode's state when the message was built. The episode itself may change while
 * the message is being sent. */
struct change {
    char *key;
    enum change_kind kind;
    enum problem problem;
    enum news news[PROBLEMS]; /* the receiver's states before this message */
    int64_t clear_ms;
    int64_t previous_ms; /* the time of the receiver's last message with news; 0: there was none */
};

void episode_mark_delivered(struct episode *episode, int receiver, const struct change *change);

#endif
