/* episode: one subject, from its first problem until every receiver knows that it is over. Pure.
 *
 * For each receiver and each problem, an episode is in one of four states:
 *
 *               it counts            a message has it           a message says something else,
 *                                                               it is acknowledged, or another host halts it
 *     NONE ───────────────▶ OWED ───────────────────▶ TOLD ───────────────────────────────▶ OUTDATED
 *          ◀───────────────                                ◀───────────────────────────────
 *          it is acknowledged                                   a message has it again
 *
 * The message that ends the episode returns TOLD and OUTDATED to NONE. */
#ifndef BATON_NOTIFY_EPISODE_H
#define BATON_NOTIFY_EPISODE_H

#include "notify/observation.h"

enum { RECEIVER_WEBHOOK, RECEIVER_COMMAND, RECEIVERS };

/* A miss is recorded a little after its instant, so the record's watermark of jobs trails the present by this much. No job settles
 * sooner, which keeps its episode until the watermark has passed its problem. */
enum { LATE_RECORD_MS = 5000 };

struct rules {
    uint64_t after;
    int64_t settle_ms;
    int64_t remind_ms; /* 0: never */
    bool has_receiver[RECEIVERS];
};

enum news { NEWS_NONE, NEWS_OWED, NEWS_TOLD, NEWS_OUTDATED };

static inline bool news_was_told(enum news news)
{
    return news == NEWS_TOLD || news == NEWS_OUTDATED;
}

/* The receiver's last message does not have it. */
static inline bool news_is_open(enum news news)
{
    return news == NEWS_OWED || news == NEWS_OUTDATED;
}

struct episode {
    char *key;
    char *culprit; /* when the subject was last broken, or NULL */
    enum subject_state state;
    enum problem problem; /* the latest one */
    enum news news[RECEIVERS][PROBLEMS];
    bool lacks_success;
    int64_t broken_ms; /* since when it has been observed with this problem without a gap */
    int64_t stuck_ms;  /* with PROBLEM_STUCK: since when. Only a later success is a recovery */
    int64_t clear_ms;  /* since when it has had no problem; 0: it has one */
};

bool episode_has(const struct episode *episode, int receiver, enum news news); /* for any problem */
bool episode_was_told(const struct episode *episode, int receiver);
bool episode_has_begun(const struct episode *episode); /* a receiver is owed or was told something */

/* What one observation shows of an episode's subject. */
struct episode_input {
    const struct observation *observation;
    const struct subject *subject; /* NULL: the observation lacks it */
    bool has_new_problem;          /* the subject's last problem is newer than the record's watermark */
    bool has_new_halt;             /* so is its halt */
};
/* Borrows the subject's culprit. */
void episode_update(struct episode *episode, const struct rules *rules, const struct episode_input *input);

/* In the order of a message. */
enum change_kind {
    CHANGE_BROKEN,
    CHANGE_WAS_BROKEN, /* it is fine at the moment, but has not settled */
    CHANGE_PASSED,     /* it broke and recovered since the receiver's last message */
    CHANGE_RECOVERED,
    CHANGE_DELETED,
    CHANGE_CONTINUED, /* the problem has ended without a success, as when its host is drained */
    CHANGE_REMINDER,
    CHANGE_NONE,
};

/* What the receiver's next message would say. */
enum change_kind episode_change(const struct episode *episode, const struct rules *rules, int receiver, int64_t now_ms);

/* An episode as one message has it. The episode may go on while that is being sent. */
struct change {
    char *key;
    enum change_kind kind;
    enum problem problem;
    enum news news[PROBLEMS]; /* before the message */
    int64_t clear_ms;
};

void episode_mark_delivered(struct episode *episode, int receiver, const struct change *change);

#endif
