/* Promise 6. A problem that lasts 10 minutes reaches a receiver, or the dead man's switch is no longer pinged. Once things have
 * settled, the last message about a job agrees with its state.
 *
 * A problem is what status shows, or an outage. Promise 5 ties status to what really happened. */
#include <string.h>

#include "messages.h"
#include "verdict.h"

#define LASTING_MS (10 * MINUTE_MS)
#define PING_MS    (90 * SECOND_MS) /* a notifier pings once a minute, so a longer gap means that it has stopped */
#define SETTLED_MS (15 * MINUTE_MS) /* the 5 minutes of --settle, and the 10 that any message may take */

static struct spans history_find_pinged(const struct history *history)
{
    struct spans pinged = {0};
    for (size_t i = 0; i < history->journal->entry_count; i++) {
        const struct journal_entry *entry = &history->journal->entries[i];
        if (entry->kind == ENTRY_PING) {
            spans_add(history->arena, &pinged, entry->at_ms, entry->at_ms + PING_MS);
        }
    }
    return pinged;
}

static void breach_tag_word(struct breach *breach, const struct change *change)
{
    breach_tag_value(breach, "told",
                     change == nullptr      ? "nothing"
                     : change->is_meanwhile ? "meanwhile"
                                            : change->state);
}

static const struct change *words_find_last(struct words words, int64_t at_ms)
{
    const struct change *last = nullptr;
    for (size_t i = 0; i < words.count && words.items[i].span.from_ms <= at_ms; i++) {
        last = words.items[i].change;
    }
    return last;
}

/* Returns when a problem has gone unreported for 10 minutes although the dead man's switch is still pinged. */
static struct spans untold_find_overdue(struct arena *arena, struct spans untold, struct spans pinged)
{
    return spans_delay(arena, spans_intersect(arena, untold, pinged), LASTING_MS + PING_MS);
}

static void subject_judge_problems(const struct verdict *verdict, struct subject subject, struct spans pinged)
{
    const struct history *history = verdict->history;
    struct spans overdue = untold_find_overdue(history->arena, subject_find_untold(history, subject), pinged);
    for (size_t i = 0; i < overdue.count; i++) {
        int64_t at_ms = overdue.items[i].from_ms;
        const struct finding *finding = subject_find_finding(subject, &history->probes[probes_search(history, at_ms)]);
        struct breach breach = {.rule = "6.problem-not-told",
                                .job = subject.job,
                                .machine = subject.host,
                                .from_ms = at_ms - LASTING_MS - PING_MS,
                                .at_ms = at_ms};
        breach_tag(&breach, finding->kind);
        breach_tag(&breach,
                   spans_touch(history->refusing, breach.from_ms, at_ms) ? "receiver-refuses" : "receiver-accepts");
        breach_tag_word(&breach, words_find_last(subject_find_words(history, subject), at_ms));
        breach_tag_value(&breach, "shown", finding->state);
        verdict_report(verdict, &breach, "%s has been %s for 10 minutes. No message says so, and the pings go on.",
                       finding->name, finding->state);
    }
}

static void service_judge_outages(const struct verdict *verdict, struct spans pinged)
{
    const struct history *history = verdict->history;
    struct spans untold = spans_invert(history->arena, history->service);
    for (size_t i = 0; i < history->journal->entry_count; i++) {
        const struct journal_entry *entry = &history->journal->entries[i];
        for (size_t k = 0; entry->kind == ENTRY_MESSAGE && k < entry->message->change_count; k++) {
            if (strcmp(entry->message->changes[k].type, "service") == 0) {
                struct spans told = spans_make(history->arena, entry->at_ms, spans_find_end(untold, entry->at_ms));
                untold = spans_subtract(history->arena, untold, told);
            }
        }
    }
    struct spans overdue = untold_find_overdue(history->arena, untold, pinged);
    for (size_t i = 0; i < overdue.count; i++) {
        int64_t at_ms = overdue.items[i].from_ms;
        struct breach breach = {.rule = "6.problem-not-told",
                                .job = NONE,
                                .machine = NONE,
                                .from_ms = at_ms - LASTING_MS - PING_MS,
                                .at_ms = at_ms};
        breach_tag(&breach, "service");
        verdict_report(verdict, &breach,
                       "The service has been down for 10 minutes. No message says so, and the pings go on.");
    }
}

/* Whether the message agrees with the job's state in status, which is "deleted" for a job without a line. A paused job
 * causes no messages, so any message agrees with it. Excuse: silent-job. */
static bool change_agrees(const struct change *change, const char *state)
{
    if (strcmp(state, "paused") == 0) {
        return true;
    }
    return state_is_problem(state) ? change_is_problem(change) : !change_is_problem(change);
}

/* The first run that succeeds from this instant on, or NULL. */
static const struct run *job_find_success(const struct job *job, int64_t from_ms)
{
    for (size_t i = 0; i < job->grant_count; i++) {
        const struct run *run = job->grants[i]->run;
        if (run->recorded_success_ms >= from_ms && run->recorded_success_ms != NEVER) {
            return run;
        }
    }
    return nullptr;
}

/* Whether the job has kept its state long enough that a message is due. Status has differed from the last message since
 * `since_ms`. The first success after that restarts the wait. Excuse: not-settled. */
static bool job_has_settled(const struct job *job, int64_t since_ms, int64_t at_ms, struct spans working)
{
    if (since_ms > at_ms - SETTLED_MS || !spans_cover(working, at_ms - SETTLED_MS, at_ms)) {
        return false;
    }
    const struct run *success = job_find_success(job, since_ms - GRACE_MS);
    return success == nullptr || success->granted_ms > at_ms || success->recorded_success_ms <= at_ms - SETTLED_MS;
}

static void job_judge_word(const struct verdict *verdict, int index, const struct word *word, struct spans working)
{
    const struct history *history = verdict->history;
    const struct job *job = &history->jobs[index];
    int64_t since_ms = NEVER;
    size_t end = probes_search(history, word->span.to_ms);
    for (size_t i = probes_search(history, word->span.from_ms); i < end; i++) {
        const struct probe *probe = &history->probes[i];
        const char *state = probe->jobs[index] != nullptr ? probe->jobs[index]->state : "deleted";
        since_ms = change_agrees(word->change, state) ? NEVER : time_min(since_ms, probe->at_ms);
        if (!job_has_settled(job, since_ms, probe->at_ms, working)) {
            continue;
        }
        struct breach breach = {.rule = "6.last-message-wrong",
                                .job = index,
                                .machine = NONE,
                                .from_ms = word->span.from_ms,
                                .at_ms = probe->at_ms};
        const struct run *success = job_find_success(job, since_ms - GRACE_MS);
        breach_tag_word(&breach, word->change);
        breach_tag_value(&breach, "shown", state);
        breach_tag_if(&breach, !state_is_problem(state), "problem-is-over");
        breach_tag(&breach, success != nullptr && success->recorded_success_ms <= probe->at_ms ? "success-since"
                                                                                               : "no-success-since");
        verdict_report(verdict, &breach, "%s has been %s for 15 minutes, but the last message says %s%s.",
                       verdict_name_job(verdict, index), state, word->change->state,
                       word->change->is_meanwhile ? " meanwhile" : "");
        return;
    }
}

void somebody_is_told_judge(const struct verdict *verdict)
{
    const struct history *history = verdict->history;
    struct arena *arena = history->arena;
    struct spans pinged = history_find_pinged(history);
    struct spans working =
        spans_subtract(arena, spans_intersect(arena, history->notifying, history->service), history->refusing);
    for (int job = 0; job < history->journal->job_count; job++) {
        struct subject subject = {.job = job, .host = NONE};
        struct words words = subject_find_words(history, subject);
        subject_judge_problems(verdict, subject, pinged);
        for (size_t i = 0; i < words.count; i++) {
            job_judge_word(verdict, job, &words.items[i],
                           spans_subtract(arena, working, history->jobs[job].acknowledged.possibly));
        }
    }
    for (int host = 0; host < history->journal->machine_count; host++) {
        subject_judge_problems(verdict, (struct subject){.job = NONE, .host = host}, pinged);
    }
    service_judge_outages(verdict, pinged);
}
