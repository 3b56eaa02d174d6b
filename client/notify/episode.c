/* Updates episodes, and what each receiver has been told of them. episode.h explains the states NEWS_*. */
#include "notify/episode.h"

#include <string.h>
#include <sys/param.h>

/* The recovery from a fault of the cluster or of a host (see key_is_fault) is reported after at most this long, even if
 * --settle is longer. */
enum { FAULT_SETTLE_MS = 30000 };

bool episode_has(const struct episode *episode, int receiver, enum news news)
{
    for (int problem = 0; problem < PROBLEMS; problem++) {
        if (episode->news[receiver][problem] == news) {
            return true;
        }
    }
    return false;
}

bool episode_was_told(const struct episode *episode, int receiver)
{
    return episode_has(episode, receiver, NEWS_TOLD) || episode_has(episode, receiver, NEWS_OUTDATED);
}

/* Returns the first problem, in the order of the enum, whose state is not NEWS_NONE for some receiver. Returns
 * PROBLEM_NONE if there is none. */
static enum problem episode_first_problem(const struct episode *episode)
{
    for (enum problem problem = PROBLEM_FAILING; problem < PROBLEMS; problem++) {
        for (int r = 0; r < RECEIVERS; r++) {
            if (episode->news[r][problem] != NEWS_NONE) {
                return problem;
            }
        }
    }
    return PROBLEM_NONE;
}

bool episode_has_begun(const struct episode *episode)
{
    return episode_first_problem(episode) != PROBLEM_NONE;
}

/* ---- updates from an observation ---- */

/* Changes the problem's state to `to` for each receiver for which it is `from`. */
static void episode_move(struct episode *episode, enum problem problem, enum news from, enum news to)
{
    for (int r = 0; r < RECEIVERS; r++) {
        if (episode->news[r][problem] == from) {
            episode->news[r][problem] = to;
        }
    }
}

static void episode_raise(struct episode *episode, enum problem problem)
{
    episode->problem = problem;
    episode_move(episode, problem, NEWS_NONE, NEWS_OWED);
}

/* Handles an acknowledged problem: receivers are no longer owed a message about it. If the problem outlasts the
 * acknowledgement, it is reported again. */
static void episode_acknowledge(struct episode *episode)
{
    for (enum problem problem = PROBLEM_FAILING; problem < PROBLEMS; problem++) {
        episode_move(episode, problem, NEWS_OWED, NEWS_NONE);
        episode_move(episode, problem, NEWS_TOLD, NEWS_OUTDATED);
    }
}

static bool has_failed_often_enough(const struct subject *subject, const struct rules *rules)
{
    return MAX(subject->in_a_row, 1) >= rules->after;
}

/* Whether a rolling job has a new halt by another host than the episode's culprit. The receivers' last message then
 * names the wrong host. */
static bool is_halted_by_another_host(const struct episode *episode, const struct episode_input *input)
{
    const char *culprit = input->subject->culprit;
    return input->has_new_halt && culprit != nullptr && episode->culprit != nullptr &&
           strcmp(culprit, episode->culprit) != 0;
}

static void episode_observe_broken(struct episode *episode, const struct rules *rules,
                                   const struct episode_input *input)
{
    const struct subject *subject = input->subject;
    int64_t now_ms = input->observation->now_ms;
    bool is_other_problem = episode->problem != PROBLEM_NONE && episode->problem != subject->problem;
    if (episode->broken_ms == 0 || input->observation->follows_gap || is_other_problem) {
        episode->broken_ms = now_ms;
    }
    if (subject->problem == PROBLEM_STUCK) {
        episode->stuck_ms = subject->since_ms;
    }
    if (is_halted_by_another_host(episode, input) && has_failed_often_enough(subject, rules)) {
        episode_move(episode, subject->problem, NEWS_TOLD, NEWS_OUTDATED);
    }
    episode->culprit = subject->culprit;
    episode->clear_ms = 0;
    int64_t lasted_ms = MAX(now_ms - episode->broken_ms, 0); /* the clock may have been set back */
    if (has_failed_often_enough(subject, rules) && lasted_ms >= subject->grace_ms) {
        episode_raise(episode, subject->problem);
    }
}

/* Returns when the subject recovered. Its `since_ms` gives that time only if the problem was a failure, a miss or a
 * loss of heartbeats. If a job was stuck, overdue or without a host, `since_ms` may be from an `ok` state before that
 * problem, so `now_ms` is used. */
static int64_t recovery_ms(const struct episode *episode, const struct subject *subject, int64_t now_ms)
{
    bool is_dated = episode->problem == subject->problem && subject->problem_ms != 0 &&
                    subject->since_ms >= MAX(subject->problem_ms, episode->broken_ms);
    return is_dated ? MIN(subject->since_ms, now_ms) : now_ms;
}

/* Updates the episode of a subject that has no problem now. If the subject's last problem is new, that problem began
 * and ended between two observations, and must still be reported. */
static void episode_observe_clear(struct episode *episode, const struct rules *rules, const struct episode_input *input)
{
    const struct subject *subject = input->subject;
    if (input->has_new_problem && has_failed_often_enough(subject, rules) && !subject->lacks_success) {
        episode_raise(episode, subject->problem);
    }
    if (input->has_new_problem || episode->clear_ms == 0) {
        episode->clear_ms = MAX(recovery_ms(episode, subject, input->observation->now_ms), subject->problem_ms);
    }
}

static bool problem_is_removal(enum problem problem, const char *key)
{
    return problem == PROBLEM_UNUSED || (problem == PROBLEM_DOWN && key[0] == SUBJECT_JOB);
}

static bool episode_is_removal(const struct episode *episode)
{
    return problem_is_removal(episode->problem, episode->key);
}

/* Called when a job or host that was removed is in use again: cancels any unsent message about the removal. If the
 * episode had another problem before the removal, it continues with that problem. */
static void episode_cancel_removal(struct episode *episode)
{
    for (enum problem problem = PROBLEM_FAILING; problem < PROBLEMS; problem++) {
        if (problem_is_removal(problem, episode->key)) {
            episode_move(episode, problem, NEWS_OWED, NEWS_NONE);
            episode_move(episode, problem, NEWS_OUTDATED, NEWS_TOLD);
        }
    }
    episode->problem = episode_first_problem(episode);
}

static void episode_observe(struct episode *episode, const struct rules *rules, const struct episode_input *input)
{
    const struct subject *subject = input->subject;
    if (subject->is_in_use && episode_is_removal(episode)) {
        episode_cancel_removal(episode);
    }
    bool lacks_success_since_stuck = episode->problem == PROBLEM_STUCK && subject->success_ms < episode->stuck_ms;
    episode->lacks_success = subject->lacks_success || subject->lacks_result || lacks_success_since_stuck;
    episode->state = subject->state;
    switch (subject->state) {
    case STATE_BROKEN:
        episode_observe_broken(episode, rules, input);
        break;
    case STATE_CLEAR:
        episode_observe_clear(episode, rules, input);
        break;
    case STATE_GONE:
        episode_raise(episode, subject->problem);
        break;
    case STATE_SILENT:
        if (subject->is_acknowledged) {
            episode_acknowledge(episode);
        }
        break;
    }
}

static void episode_observe_absence(struct episode *episode, const struct observation *observation)
{
    if (!key_is_fault(episode->key)) {
        episode->state = STATE_GONE;
    } else if (observation_has_worse_fault(observation, episode->key)) {
        episode->state = STATE_SILENT;
        episode->clear_ms = 0;
    } else if (episode->key[0] == SUBJECT_CLUSTER || observation->has_whole_list) {
        episode->state = STATE_CLEAR;
        episode->clear_ms = episode->clear_ms != 0 ? episode->clear_ms : observation->now_ms;
    }
}

void episode_update(struct episode *episode, const struct rules *rules, const struct episode_input *input)
{
    if (input->subject != nullptr) {
        episode_observe(episode, rules, input);
    } else {
        episode_observe_absence(episode, input->observation);
    }
    if (episode_is_removal(episode)) {
        /* A subject in STATE_GONE comes from the service's report of its removal (lapses.h, removals.h), which may be
         * out of date. So the episode stays silent until the next observation has looked the subject up. */
        bool is_event = input->subject != nullptr && input->subject->state == STATE_GONE;
        episode->state = is_event ? STATE_SILENT : STATE_GONE;
    }
    if (episode->state != STATE_BROKEN) {
        episode->broken_ms = 0;
    }
    for (int r = 0; r < RECEIVERS; r++) {
        if (!rules->has_receiver[r]) {
            memset(episode->news[r], NEWS_NONE, sizeof episode->news[r]);
        }
    }
}

/* ---- changes to report ---- */

/* Returns the settle time: how long the subject must be free of problems before its recovery is reported. It is 0 for a
 * host or agent that was down. */
static int64_t episode_settle_ms(const struct episode *episode, const struct rules *rules)
{
    int64_t settle_ms = key_is_fault(episode->key) ? MIN(rules->settle_ms, FAULT_SETTLE_MS) : rules->settle_ms;
    if (key_is_about_jobs(episode->key)) {
        return MAX(settle_ms, LATE_RECORD_MS);
    }
    return key_is_fault(episode->key) ? settle_ms : 0;
}

/* Whether to report the present problem again, because the receiver's earlier message about it is outdated. If the
 * receiver was last told of another problem, the present one must first last for the settle time, so that a job that
 * alternates between two problems doesn't cause a message each time. */
static bool episode_needs_repeat(const struct episode *episode, const struct rules *rules, int receiver, int64_t now_ms)
{
    bool knows_another = episode_has(episode, receiver, NEWS_TOLD);
    return episode->news[receiver][episode->problem] == NEWS_OUTDATED &&
           (!knows_another || now_ms - episode->broken_ms >= rules->settle_ms);
}

enum change_kind episode_change(const struct episode *episode, const struct rules *rules, int receiver, int64_t now_ms)
{
    bool is_owed = episode_has(episode, receiver, NEWS_OWED);
    if ((!is_owed && !episode_was_told(episode, receiver)) || episode->state == STATE_SILENT) {
        return CHANGE_NONE;
    }
    if (episode->state == STATE_GONE) {
        return CHANGE_DELETED;
    }
    if (episode->state == STATE_BROKEN) {
        return is_owed || episode_needs_repeat(episode, rules, receiver, now_ms) ? CHANGE_BROKEN : CHANGE_REMINDER;
    }
    if (now_ms - episode->clear_ms < episode_settle_ms(episode, rules)) {
        return is_owed ? CHANGE_WAS_BROKEN : CHANGE_NONE;
    }
    if (episode->lacks_success) {
        return CHANGE_CONTINUED;
    }
    return is_owed ? CHANGE_PASSED : CHANGE_RECOVERED;
}

void episode_mark_delivered(struct episode *episode, int receiver, const struct change *change)
{
    enum news *news = episode->news[receiver];
    bool says_broken = change->kind == CHANGE_BROKEN || change->kind == CHANGE_REMINDER;
    bool ends_episode = !says_broken && change->kind != CHANGE_WAS_BROKEN;
    for (enum problem problem = PROBLEM_FAILING; problem < PROBLEMS; problem++) {
        if (news_is_open(change->news[problem])) {
            news[problem] = NEWS_TOLD;
        }
        bool is_said_to_last = says_broken && problem == change->problem;
        if (news_was_told(news[problem]) && !is_said_to_last) {
            news[problem] = ends_episode ? NEWS_NONE : NEWS_OUTDATED;
        }
    }
    bool broke_again = episode->clear_ms != change->clear_ms && episode->problem != PROBLEM_NONE;
    if (ends_episode && broke_again) { /* the subject broke again while the message was being sent */
        news[episode->problem] = NEWS_OWED;
    }
}
