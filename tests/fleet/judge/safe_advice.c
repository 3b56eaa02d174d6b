/* Promise 5, for the safety of "Next:". An advised command must not kill a run, trigger a job that is already waiting
 * to run or to be retried, or end or override a pause or drain. Nor may it continue a round past a missing canary, or
 * past a host that went down in or just after its turn. Every probe is judged, whether or not the operator has followed
 * its advice. */
#include <string.h>

#include "verdict.h"

#define JUST_AFTER_MS (10 * MINUTE_MS)

enum { WORD_BYTES = 64 };

/* The command after "Next:". */
struct command {
    const char *line;
    char verb[WORD_BYTES];
    int job;  /* NONE if the command names no job */
    int host; /* NONE if the command names no host */
};

static struct command command_parse(const struct history *history, const char *line)
{
    struct command command = {.line = line, .job = NONE, .host = NONE};
    char subject[WORD_BYTES] = "";
    (void)sscanf(line, " baton %63s %63s", command.verb, subject);
    char *at = strchr(subject, '@');
    const char *without = strstr(line, "--without ");
    if (at != nullptr) {
        *at = '\0';
    }
    command.job = history_find_job(history, subject);
    char host[WORD_BYTES] = "";
    (void)sscanf(without != nullptr ? without + strlen("--without ") : at != nullptr ? at + 1 : subject, "%63s", host);
    command.host = history_find_host(history, host);
    return command;
}

static bool command_is(const struct command *command, const char *verb)
{
    return strcmp(command->verb, verb) == 0;
}

/* ---- waiting runs ---- */

/* Whether the attempt before this grant had ended by this instant, or there is none. */
static bool grant_was_next(const struct job *job, const struct grant *grant, int64_t at_ms)
{
    const int turn = firing_find_turn(grant->firing, grant->host);
    for (size_t i = 0; job->grants[i] != grant; i++) {
        const struct grant *earlier = job->grants[i];
        if (earlier->firing == grant->firing && firing_find_turn(earlier->firing, earlier->host) == turn &&
            earlier->run->unlocked_ms + EDGE_MS > at_ms) {
            return false;
        }
    }
    return true;
}

/* Whether the grant is an attempt of a firing that its machine had been waiting to run since before this instant.
 * Excuse: unheard-host. */
static bool grant_was_awaited(const struct history *history, const struct grant *grant, int64_t at_ms)
{
    const struct firing *firing = grant->firing;
    const struct run *run = grant->run;
    if (firing == nullptr || run->machine == NONE || firing->due_ms + ON_TIME_MS > at_ms ||
        run->granted_ms < at_ms + EDGE_MS) {
        return false;
    }
    const struct machine *machine = &history->machines[run->machine];
    return spans_cover(machine->connected, firing->due_ms, run->granted_ms) &&
           !spans_touch(machine->mistimed, firing->due_ms, run->granted_ms);
}

/* `--remaining` leaves out the hosts that are going to run. seen_triggers.c judges `--seen`.
 * Excuse: remaining, safe-when-typed. */
static bool command_adds_run(const struct command *command)
{
    return command_is(command, "trigger") && command->job != NONE && strstr(command->line, "--remaining") == nullptr &&
           !command_has_seen(command->line);
}

static bool command_repeats_waiting_run(const struct history *history, const struct command *command, int64_t at_ms)
{
    const struct job *job = &history->jobs[command->job];
    for (size_t i = 0; i < job->grant_count; i++) {
        const struct grant *grant = job->grants[i];
        if ((command->host == NONE || command->host == grant->host) && grant_was_awaited(history, grant, at_ms) &&
            grant_was_next(job, grant, at_ms)) {
            return true;
        }
    }
    return false;
}

/* Whether this attempt is its turn's newest and has failed, and its firing may still get another. Status can't tell
 * whether a host is waiting for that retry, so it doesn't matter whether the retry ever starts. Excuse: retry-begun. */
static bool grant_awaits_retry(const struct history *history, const struct grant *grant, int64_t at_ms)
{
    const struct firing *firing = grant->firing;
    const struct run *run = grant->run;
    if (firing == nullptr || !run_is_attempt(run) || run->revoked_ms != NEVER ||
        time_add(run->unlocked_ms, EDGE_MS) > at_ms ||
        at_ms + EDGE_MS > time_min(firing_find_last_start(firing), firing->settled_until_ms)) {
        return false;
    }
    const struct job *job = &history->jobs[firing->job];
    const int turn = firing_find_turn(firing, grant->host);
    int attempts = 0;
    const struct grant *newest = nullptr;
    for (size_t i = 0; i < job->grant_count && job->grants[i]->run->granted_ms < at_ms + EDGE_MS; i++) {
        const struct grant *other = job->grants[i];
        if (other->firing == firing && firing_find_turn(firing, other->host) == turn && run_is_attempt(other->run)) {
            attempts++;
            newest = other;
        }
    }
    return grant == newest && attempts < firing->spec->attempts &&
           time_min(firing->turns[turn].recorded_ms, firing->turns[turn].cancelled_ms) > at_ms + EDGE_MS &&
           (!firing->spec->is_rolling || spans_cover(job->members[turn].listed.surely, run->granted_ms, at_ms));
}

static bool command_repeats_retry(const struct history *history, const struct command *command, int64_t at_ms)
{
    const struct job *job = &history->jobs[command->job];
    for (size_t i = 0; i < job->grant_count; i++) {
        if ((command->host == NONE || command->host == job->grants[i]->host) &&
            grant_awaits_retry(history, job->grants[i], at_ms)) {
            return true;
        }
    }
    return false;
}

/* ---- pauses and drains ---- */

/* `resume --halt` and `resume --without` end a halt, and no pause. */
static bool command_defeats_pause(const struct command *command)
{
    bool ends_halt = strstr(command->line, "--halt") != nullptr || strstr(command->line, "--without") != nullptr;
    return command_is(command, "unfreeze") || (command_is(command, "resume") && !ends_halt) ||
           (command_is(command, "trigger") && strstr(command->line, "--force") != nullptr);
}

/* Whether the host's newest drain was given an end. */
static bool host_has_timed_drain(const struct history *history, int host, int64_t at_ms)
{
    const struct journal *journal = history->journal;
    bool has_end = false;
    for (size_t i = 0; i < journal->entry_count; i++) {
        const struct journal_entry *entry = &journal->entries[i];
        const struct action *action = entry->kind == ENTRY_ACTION ? entry->action : nullptr;
        if (action != nullptr && action->exit_code == 0 && (action->verb == VERB_DRAIN || action->is_without) &&
            action->began_ms < at_ms + EDGE_MS && action_covers_host(history, action, host)) {
            has_end = action->until_ms != NEVER && entry->at_ms + EDGE_MS < at_ms;
        }
    }
    return has_end;
}

/* Whether the job is on this host, and possibly has no host that is up and undrained. */
static bool job_needs_host(const struct history *history, int index, int needed, int64_t at_ms)
{
    const struct member *members = history->jobs[index].members;
    for (int i = 0; i < history->journal->machine_count; i++) {
        const struct host *host = &history->hosts[i];
        if (spans_contain(members[i].listed.surely, at_ms) && !spans_contain(host->away.possibly, at_ms) &&
            !spans_contain(host->drained.possibly, at_ms)) {
            return false;
        }
    }
    return spans_contain(members[needed].listed.possibly, at_ms);
}

/* `subject` is the job that the advice is for, or NONE for a host. Excuse: endless-drain. */
static bool command_defeats_drain(const struct history *history, const struct command *command, int subject,
                                  int64_t at_ms)
{
    if (!command_is(command, "undrain") || command->host == NONE) {
        return false;
    }
    bool is_needed = false;
    for (int job = 0; job < history->journal->job_count; job++) {
        is_needed |= (subject == NONE || subject == job) && job_needs_host(history, job, command->host, at_ms);
    }
    return !is_needed || host_has_timed_drain(history, command->host, at_ms);
}

/* ---- missing hosts ---- */

static bool host_precedes(const struct job *job, int host, int other, int64_t at_ms)
{
    return job->has_stages && spans_contain(job->members[other].listed.surely, at_ms) &&
           member_find_stages(&job->members[host], at_ms, at_ms).most <
               member_find_stages(&job->members[other], at_ms, at_ms).least;
}

static bool host_fell_after_turn(const struct history *history, const struct job *job, int host, int64_t at_ms)
{
    for (size_t i = 0; i < job->grant_count && job->grants[i]->run->granted_ms < at_ms; i++) {
        const struct grant *grant = job->grants[i];
        int64_t until_ms = time_min(time_add(grant->run->unlocked_ms, JUST_AFTER_MS), at_ms);
        if (grant->host == host && grant->spec != nullptr && grant->spec->is_rolling &&
            !spans_touch(history->hosts[host].heard, until_ms, at_ms)) {
            return true;
        }
    }
    return false;
}

/* Whether the command lets other hosts of the job run although this host is missing. */
static bool command_passes_host(const struct history *history, const struct command *command, int index, int host,
                                int64_t at_ms)
{
    const struct job *job = &history->jobs[index];
    if (!spans_contain(job->members[host].missing.surely, at_ms)) {
        return false;
    }
    if (command_is(command, "trigger")) { /* a trigger of one host ignores the stages */
        return command->job == index && command->host != NONE && host_precedes(job, host, command->host, at_ms);
    }
    bool drains =
        (command_is(command, "drain") || strstr(command->line, "--without") != nullptr) && command->host == host;
    bool waives = strstr(command->line, "--halt") != nullptr && command->job == index &&
                  (command->host == NONE || command->host == host) &&
                  spans_contain(job->members[host].failed.surely, at_ms);
    if (!drains && !waives) {
        return false;
    }
    bool is_canary = false;
    for (int other = 0; other < history->journal->machine_count; other++) {
        is_canary |= host_precedes(job, host, other, at_ms);
    }
    return is_canary || host_fell_after_turn(history, job, host, at_ms);
}

static bool command_passes_missing_host(const struct history *history, const struct command *command, int64_t at_ms)
{
    for (int job = 0; job < history->journal->job_count; job++) {
        for (int host = 0; host < history->journal->machine_count; host++) {
            if (command_passes_host(history, command, job, host, at_ms)) {
                return true;
            }
        }
    }
    return false;
}

/* ---- the probes ---- */

/* The rule that the command breaks, or NULL. */
static const char *command_find_breach(const struct history *history, const struct command *command, int subject,
                                       int64_t at_ms)
{
    if (command_is(command, "revoke") || command_is(command, "stop")) {
        return "5.advice-kills-run";
    }
    if (command_defeats_pause(command)) {
        return "5.advice-defeats-pause";
    }
    if (command_defeats_drain(history, command, subject, at_ms)) {
        return "5.advice-defeats-drain";
    }
    if (command_adds_run(command) && command_repeats_waiting_run(history, command, at_ms)) {
        return "5.advice-runs-job-twice";
    }
    if (command_adds_run(command) && command_repeats_retry(history, command, at_ms)) {
        return "5.advice-repeats-retry";
    }
    return command_passes_missing_host(history, command, at_ms) ? "5.advice-passes-missing-host" : nullptr;
}

/* Returns whether it has reported a breach. */
static bool finding_judge(const struct verdict *verdict, const struct finding *finding, int64_t at_ms)
{
    const int subject = history_find_job(verdict->history, finding->name);
    const struct command command = command_parse(verdict->history, finding->next);
    const char *rule = strchr(finding->next, '&') != nullptr
                           ? "5.advice-has-several-steps"
                           : command_find_breach(verdict->history, &command, subject, at_ms);
    if (rule == nullptr) {
        return false;
    }
    struct breach breach = {
        .rule = rule, .job = subject, .machine = command.host, .from_ms = at_ms - GRACE_MS, .at_ms = at_ms};
    breach_tag_value(&breach, "next-is", command.verb);
    breach_tag_finding(&breach, finding);
    verdict_report(verdict, &breach, "For %s, status advises \"%s\": %s", finding->name, finding->next, finding->cause);
    return true;
}

/* Checks that the problem of a paused job names the admin who set the pause, or a drain that also blocks the job, and
 * advises no trigger. Returns whether a breach was reported. Excuse: drain-named. */
static bool finding_judge_pause(const struct verdict *verdict, const struct finding *finding, int64_t at_ms)
{
    const int job = history_find_job(verdict->history, finding->name);
    if (job == NONE || !finding_is_problem(finding) ||
        !spans_cover(verdict->history->jobs[job].paused.surely, at_ms - NOTICE_MS, at_ms)) {
        return false;
    }
    bool names_actor =
        strstr(finding->cause, "paused by ") != nullptr || strstr(finding->cause, "drained by ") != nullptr;
    bool advises_trigger = strstr(finding->next, "baton trigger") != nullptr;
    if (names_actor && !advises_trigger) {
        return false;
    }
    struct breach breach = {
        .rule = "5.pause-not-shown", .job = job, .machine = NONE, .from_ms = at_ms - GRACE_MS, .at_ms = at_ms};
    breach_tag_finding(&breach, finding);
    breach_tag_if(&breach, advises_trigger, "advises-trigger");
    verdict_report(verdict, &breach, "%s is paused, but status advises \"%s\": %s", finding->name, finding->next,
                   finding->cause);
    return true;
}

void safe_advice_judge(const struct verdict *verdict)
{
    const struct history *history = verdict->history;
    const struct status *reported = nullptr;
    for (const struct probe *probe = history->probes; probe < history->probes + history->probe_count; probe++) {
        const struct status *status = probe->status;
        for (size_t i = 0; i < status->finding_count && status != reported; i++) {
            if (finding_judge(verdict, &status->findings[i], probe->at_ms) ||
                finding_judge_pause(verdict, &status->findings[i], probe->at_ms)) {
                reported = status;
            }
        }
    }
}
