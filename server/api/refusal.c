/* refusal: turns a refusal by the state machine, such as lock_held, into an error response with advice for the client,
 * and into a short reason for the log.
 *
 * An obstacle is the cause that the API reports in `blocked_by`, such as another host's failed run. FleetLock is a
 * third-party protocol for coordinating reboots. */
#include <string.h>

#include "api/render.h"
#include "base/limits.h"
#include "base/shell.h"
#include "core/model/instant.h"
#include "core/model/released_outcome.h"
#include "shared/time/duration.h"

/* The default texts for one refusal code. `reason` is a short phrase for the log, and `detail` tells the client what to
 * do. */
struct refusal_row {
    enum outcome_code code;
    const char *reason;
    const char *detail;
};

static const struct refusal_row refusals[] = {
    {OUTCOME_INVALID_FIELD, "a field is missing or has an invalid value",
     "The field is missing or has an invalid value. See /openapi.yaml for the allowed values."},
    {OUTCOME_FORBIDDEN, "the token is bound to another holder",
     "The API token is bound to a different holder than this lock's. Use that holder's token."},
    {OUTCOME_IDEMPOTENCY_CONFLICT, "its Idempotency-Key was used for a different request",
     "The Idempotency-Key was used with another holder, TTL, estimate, occurrence, metadata or release. Use a new key "
     "for a new request, and send retries unchanged."},
    {OUTCOME_GRANT_ENDED, "the grant for its Idempotency-Key has ended",
     "The grant for this Idempotency-Key has ended. Use a new key to acquire the lock again."},
    {OUTCOME_TTL_TOO_SHORT, "the TTL is shorter than the estimated duration and its safety margin",
     "The TTL must cover the estimated duration and the safety margin. Send ttl_ms of at least minimum_ms."},
    {OUTCOME_TTL_TOO_LONG, "the TTL is longer than allowed",
     "The TTL is longer than allowed. Send ttl_ms of at most maximum_ms."},
    {OUTCOME_OCCURRENCE_DONE, "this occurrence has already succeeded",
     "This occurrence has already succeeded. No action is needed."},
    {OUTCOME_ATTEMPTS_EXHAUSTED, "this occurrence has no attempts left",
     "This occurrence has no attempts left. Check the run to see why it didn't succeed; to allow another attempt, "
     "raise the job's max_attempts."},
    {OUTCOME_FROZEN, "a pause is active",
     "A pause is active, and no lock in its scope is granted. Try again when it has ended."},
    {OUTCOME_LOCK_HELD, "the lock is held by another peer", "The lock is held. Try again when it is free."},
    {OUTCOME_COOLING_DOWN, "the job is cooling down",
     "The minimum interval between grants has not elapsed. Try again after remaining_ms."},
    {OUTCOME_GROUP_FULL, "its group is full",
     "The group of this job has no free slot. Try again when one of holders releases its lock, or send wait_ms."},
    {OUTCOME_CAPACITY, "a cluster limit is reached",
     "A documented limit is reached, or the leader's disk reserve is exhausted: nothing was changed. Release or delete "
     "what isn't needed, or free disk space."},
    {OUTCOME_LOCK_LOST, "the lock is no longer held with this token",
     "The lock is no longer held with this token. Stop the job, or acquire the lock again before it continues."},
    {OUTCOME_NOT_FOUND, "the name was not found", "Nothing with this name exists."},
    {OUTCOME_UNKNOWN_GROUP, "there is no such group",
     "The policy names a group that doesn't exist. Create it first with PUT /groups/NAME, or omit group."},
    {OUTCOME_GROUP_IN_USE, "the group is in use",
     "The group is in use: remove it from the policies that name it, and wait until the locks that occupy its slots "
     "have ended."},
    {OUTCOME_CHANGE_IN_PROGRESS, "another membership change is in progress",
     "Another membership change is in progress: GET /cluster shows it. Wait until it finishes, or cancel a stalled "
     "join with DELETE /cluster/members/NAME."},
    {OUTCOME_NAME_IN_USE, "a live member has this name",
     "A reachable member with a different data directory has this name. Give the new node another name, or stop the "
     "old one first."},
    {OUTCOME_LAST_VOTER, "it is the last voter", "The only voter cannot be removed. Add another node first."},
    {OUTCOME_WOULD_LOSE_QUORUM, "too few voters would be left",
     "Too few reachable voters would be left, or fewer than three where there were three: add a node, or bring the "
     "unreachable ones back, and try again."},
    {OUTCOME_NO_TIMETABLE, "it has no timetable",
     "The job has no timetable, so it has no firings. Set one with PUT /schedules/ID/timetable, or start the "
     "agent that runs the job."},
    {OUTCOME_TIMETABLE_OUTDATED, "the job runs at another time",
     "The job runs at another time than this host declares. Correct the job wherever its time is wrong."},
    {OUTCOME_OUTSIDE_WINDOW, "no firing is due",
     "The window of the last firing has closed, or the timetable changed after it. Try again at next_at, or have an "
     "admin trigger a firing."},
    {OUTCOME_NOT_READY, "its firing cannot be named yet",
     "The service cannot name the firing yet, so nothing was changed: the nodes do not agree on the time, or the "
     "timetable has just changed. Retry. If this persists, check GET /health, and that the leader has the time zone."},
    {OUTCOME_UNKNOWN_REVISION, "the agent's revision is unknown",
     "The service has no running agent with this name and revision. Send the full heartbeat, with jobs."},
    {OUTCOME_HOST_IS_UP, "the host is up",
     "All agents of this host are up, so it was not removed. Stop them first, or drain the host to keep jobs off it."},
    {OUTCOME_FIRING_OPEN, "the firing is still open",
     "This firing, or a rerun of it, is still open or running, so nothing was changed. Wait until it has ended, or "
     "stop it with POST /schedules/ID/stop."},
    {OUTCOME_NONE_REMAINING, "no host remains",
     "Every host has succeeded since the newest round began, or is still going to run in it. Nothing was changed."},
};

/* The reason and the advice for each obstacle that can block an acquire. A reason must not name a job or a host,
 * because the `refused` event shows it to clients that may not be allowed to see the other jobs of a group. */
static const struct {
    const char *reason;
    const char *advice;
} obstacles[OBSTACLES] = {
    [OBSTACLE_PARALLEL] = {"other hosts have all slots of the job",
                           "Try again when one of holders releases its lock, or send wait_ms."},
    [OBSTACLE_PAUSE] = {"the pause after the previous run has not elapsed",
                        "Try again after remaining_ms, or send wait_ms."},
    [OBSTACLE_HALT] = {"a failed run has halted the job",
                       "The halt ends when that host succeeds, or when an admin runs `baton resume JOB --halt`."},
    [OBSTACLE_HOST_DOWN] = {"a host that is down halts the job",
                            "Start that host's agent, or continue without it: `baton drain HOST`."},
    [OBSTACLE_DEPENDENCY] = {"a job that it runs after has not succeeded", "Try again when it has."},
    [OBSTACLE_PARENT_SKIPPED] = {"a job that it runs after was skipped", "It can start if that job still succeeds."},
    [OBSTACLE_PARENT_FROZEN] = {"a job that it runs after was paused", "It can start if that job still succeeds."},
    [OBSTACLE_DECLINED] = {"the host declined to run it", "To run it, send the request without decline."},
    [OBSTACLE_RERUN] = {"this trigger reruns an earlier firing",
                        "Send \"reruns\": true, and run the job for the grant's rerun_of."},
    [OBSTACLE_STAGE_REPORT] = {"the host must report its stage", "Determine the stage anew, and send it as stage."},
    [OBSTACLE_REBOOT] = {"a host is rebooting", "Try again when it has been verified."},
    [OBSTACLE_STAGE] = {"hosts of an earlier stage go first",
                        "Send wait_ms. `baton status JOB` shows which hosts these are."},
    [OBSTACLE_ORDER] = {"hosts with an older last start go first", "Send wait_ms."},
};

static const struct refusal_row *refusal_row(enum outcome_code code)
{
    for (size_t i = 0; i < _Countof(refusals); i++) {
        if (refusals[i].code == code) {
            return &refusals[i];
        }
    }
    check_failed("a refusal of the table", __FILE__, __LINE__);
}

static bool is_too_early(const struct outcome *outcome)
{
    return outcome->code == OUTCOME_OUTSIDE_WINDOW && outcome->notes.is_ahead && outcome->notes.refused_wall_ms == 0;
}

static bool has_obstacle(const struct outcome *outcome)
{
    return released_obstacle(outcome->code) != OBSTACLE_NONE;
}

void render_blocked_by(struct json_writer *json, enum outcome_code code)
{
    const char *name = released_blocked_by(code);
    if (name != nullptr) {
        json_put_word(json, "blocked_by", name);
    }
}

static bool has_run_unreported(const struct outcome *outcome)
{
    const struct run_view *run = &outcome->run;
    bool has_ended = run->late_outcome == RUN_OUTCOME_NONE ? run->outcome == RUN_ENDED : run->late_outcome == RUN_ENDED;
    return outcome->code == OUTCOME_OCCURRENCE_DONE && outcome->has_run && has_ended;
}

void api_render_skipped(struct slice schedule_id, const struct outcome *outcome, struct buffer *sentence)
{
    buffer_printf(sentence, "schedule %.*s skipped — ", SLICE_PRINT(schedule_id));
    if (outcome->code == OUTCOME_LOCK_HELD && outcome->n_holders > 0) {
        buffer_printf(sentence, "lock held by peer %.*s", SLICE_PRINT(outcome->holders[0].holder));
    } else if (has_obstacle(outcome)) {
        buffer_printf(sentence, "%s", obstacles[released_obstacle(outcome->code)].reason);
    } else if (outcome->code == OUTCOME_GROUP_FULL && outcome->has_group) {
        buffer_printf(sentence, "its group %.*s is full", SLICE_PRINT(outcome->group.name));
    } else if (is_too_early(outcome)) {
        buffer_printf(sentence, "this occurrence is more than an hour ahead, and the timetable is enforced");
    } else if (has_run_unreported(outcome)) {
        buffer_printf(sentence, "this occurrence has already run, and its result was not reported");
    } else if (outcome->notes.is_in_doubt) {
        buffer_printf(sentence, "this occurrence may have run before the cluster was restored");
    } else if (outcome->notes.is_below_floor) {
        buffer_printf(sentence, "this occurrence is older than the retained history");
    } else if (outcome->code == OUTCOME_DRAINED) {
        buffer_printf(sentence, "this host was drained by %.*s", SLICE_PRINT(outcome->freeze.actor));
    } else if (outcome->code == OUTCOME_FROZEN && outcome->has_freeze) {
        buffer_printf(sentence, "paused by %.*s (scope %.*s)", SLICE_PRINT(outcome->freeze.actor),
                      SLICE_PRINT(outcome->freeze.scope));
    } else {
        buffer_printf(sentence, "%s", refusal_row(outcome->code)->reason);
    }
}

/* Whether the minimum TTL exceeds the maximum, so that no other ttl_ms would help. */
static bool no_ttl_will_do(const struct outcome *outcome)
{
    return (outcome->code == OUTCOME_TTL_TOO_SHORT || outcome->code == OUTCOME_TTL_TOO_LONG) &&
           outcome->minimum_ms > outcome->maximum_ms;
}

static bool field_is(const char *field, const char *name)
{
    return field != nullptr && strcmp(field, name) == 0;
}

/* Returns the `detail` text for an invalid_field error that the state machine reports. The parser catches most errors
 * earlier, so these mainly depend on what the lock table has stored. */
static const char *field_detail(enum api_route route, const char *field)
{
    if (field_is(field, "ttl_ms") && route == API_FLEETLOCK_LOCK) {
        return "This group's schedule is a notifier's, whose lock must expire. Rename the group or the notifier.";
    }
    if (field_is(field, "ttl_ms")) {
        return "Send ttl_ms, or an estimated_duration_ms above 0: the job has no estimate to derive a TTL from.";
    }
    if (field_is(field, "group") && route != API_SCHEDULE_PUT) {
        return "The job's policy and its constraints name different groups, and a job has only one. Name the same "
               "group in both, or remove it from one.";
    }
    if (field_is(field, "job")) {
        return "The schedule's stored constraints have another job, or none. Send the same constraints.job as before, "
               "or have an admin purge the schedule.";
    }
    if (field_is(field, "holder")) {
        return "The schedule is another host's part of a rolling job. Acquire JOB@HOLDER with your own holder.";
    }
    if (field_is(field, "release")) {
        return "The field release can't be off in a rolling job, or if the job's policy or timetable allows several "
               "attempts: both depend on the result. Leave the field out, and release the lock when the job has ended.";
    }
    if (field_is(field, "rerun_of")) {
        return "The field rerun_of lies in the future. Send the planned_at of a past firing.";
    }
    if (field_is(field, "remaining")) {
        return "The fields remaining and rerun_of exclude each other. Send one of them.";
    }
    if (field_is(field, "stage")) {
        return "A stage orders the hosts of a round. Declare a timetable, and send one of its firings as occurrence.";
    }
    if (field_is(field, "phase")) {
        return "Only a member of a rolling job can reboot. Acquire the lock with constraints.job.";
    }
    if (route == API_TIMETABLE_PUT || route == API_TIMETABLE_DELETE) {
        return "The leader cannot evaluate this timetable. Install the same batond and tzdata on all nodes.";
    }
    return refusal_row(OUTCOME_INVALID_FIELD)->detail;
}

static void write_no_ttl_will_do(const struct outcome *outcome, struct buffer *detail)
{
    buffer_printf(
        detail,
        "No TTL is possible: the estimated duration and the safety margin require %llu ms, and the job allows "
        "%llu ms. Send a smaller estimated_duration_ms, or raise max_ttl_ms of the job (to %llu at most).",
        (unsigned long long)outcome->minimum_ms, (unsigned long long)outcome->maximum_ms, LIMIT_TTL_MS);
}

/* Appends a `detail` text that names the group, and counts the policies (settings of schedules) and locks that prevent
 * its deletion. */
static void write_group_in_use(const struct group_view *group, struct buffer *detail)
{
    buffer_printf(detail, "Group %.*s is in use: ", SLICE_PRINT(group->name));
    if (group->schedules > 0) {
        buffer_printf(detail, "remove it from the policies that name it (%llu)%s", (unsigned long long)group->schedules,
                      group->held > 0 ? ", and " : ", then delete it.");
    }
    if (group->held > 0) {
        buffer_printf(detail, "wait until the locks that occupy its slots (%llu) have ended, then delete it.",
                      (unsigned long long)group->held);
    }
}

/* Appends the `detail` text for a heartbeat that has hit a limit on agents or their job lists. Returns false if `field`
 * names no such limit. */
static bool write_agent_capacity(const struct heartbeat_command *heartbeat, const char *field, struct buffer *detail)
{
    static const char advice[] =
        "Forget hosts that are gone with `baton host rm`, or give them a shorter forget_after.";
    if (field_is(field, "agents")) {
        buffer_printf(detail, "The cluster has its maximum of %u agents, so this one is not listed. %s", LIMIT_AGENTS,
                      advice);
    } else if (field_is(field, "host_agents")) {
        buffer_printf(detail,
                      "This host has its maximum of %u agents, so this one is not listed. Give each agent a name "
                      "that stays the same, and forget old ones with `baton host rm`.",
                      LIMIT_HOST_AGENTS);
    } else if (field_is(field, "max_agents")) {
        buffer_printf(detail,
                      "The API token has reached its quota of agents (max_agents=%llu), so this report was not stored. "
                      "Raise the quota in the --tokens file. %s",
                      (unsigned long long)heartbeat->max_agents, advice);
    } else if (field_is(field, "max_host_agents")) {
        buffer_printf(
            detail,
            "The API token has reached its quota of agents on this host (max_host_agents=%llu), so this report "
            "was not stored. Forget old agents with `baton host rm`, or raise the quota in the --tokens file.",
            (unsigned long long)heartbeat->max_host_agents);
    } else if (field_is(field, "max_listed_jobs")) {
        buffer_printf(detail,
                      "The API token has reached its quota of listed jobs (max_listed_jobs=%llu), so this list was not "
                      "stored. Raise the quota in the --tokens file. %s",
                      (unsigned long long)heartbeat->max_listed_jobs, advice);
    } else if (field_is(field, "jobs")) {
        buffer_printf(detail,
                      "The job lists of all agents have their maximum of %u jobs, so this list was not stored. "
                      "Agents with the same jobs share one list. %s",
                      LIMIT_LISTED_JOBS, advice);
    } else {
        return false;
    }
    return true;
}

static uint64_t schedule_quota(const struct command *command)
{
    return command->kind == COMMAND_PUT_TIMETABLE  ? command->put_timetable.max_schedules
           : command->kind == COMMAND_PUT_NOTIFIER ? command->put_notifier.max_schedules
                                                   : command->acquire.max_schedules;
}

bool refusal_write_cluster_limit(const char *field, struct buffer *detail)
{
    static const char purge[] = "Delete unused names with `baton schedule rm 'PREFIX*' --purge`.";
    if (field_is(field, "names")) {
        buffer_printf(detail, "The cluster has its maximum of %u job names, and refuses new ones. %s", LIMIT_SCHEDULES,
                      purge);
    } else if (field_is(field, "timetables")) {
        buffer_printf(detail,
                      "The cluster has its maximum of %u timetables, and refuses new ones. Delete unused timetables "
                      "(GET /timetables lists them).",
                      LIMIT_TIMETABLES);
    } else if (field_is(field, "state")) {
        buffer_printf(detail, "The cluster's state has reached its maximum size, and can't grow. %s", purge);
    } else if (field_is(field, "pauses")) {
        buffer_printf(detail,
                      "The cluster has its maximum of %u pauses, and refuses new ones. Pause a prefix instead of many "
                      "jobs.",
                      LIMIT_FREEZES);
    } else if (field_is(field, "disk")) {
        buffer_printf(detail, "The leader's disk reserve is exhausted, so nothing new is stored. Free disk space on "
                              "the nodes.");
    } else {
        return false;
    }
    return true;
}

static void write_capacity(const struct api_request *request, const char *field, struct buffer *detail)
{
    const struct command *command = &request->command;
    if (command->kind == COMMAND_HEARTBEAT && write_agent_capacity(&command->heartbeat, field, detail)) {
        return;
    }
    if (refusal_write_cluster_limit(field, detail)) {
        return;
    }
    if (field_is(field, "triggers")) {
        buffer_printf(detail,
                      "The job has %u triggers that are open or running, so nothing was changed. Wait until one has "
                      "run, and check that an agent serves this job.",
                      LIMIT_TRIGGERS);
    } else if (field_is(field, "hosts")) {
        buffer_printf(detail,
                      "The job has its maximum of %u hosts, so nothing was changed. Forget hosts that are gone with "
                      "`baton host rm`.",
                      LIMIT_JOB_HOSTS);
    } else if (field_is(field, "groups")) {
        buffer_printf(detail,
                      "The cluster has its maximum of %u groups, so nothing was changed. Use an existing group, or "
                      "delete unused ones.",
                      LIMIT_GROUPS);
    } else if (field_is(field, "max_schedules")) {
        buffer_printf(detail,
                      "The API token has reached its quota of schedules (max_schedules=%llu), so nothing was changed. "
                      "Use an existing schedule id, or raise the quota in the --tokens file.",
                      (unsigned long long)schedule_quota(command));
    } else if (command_pause_start_s(command) != 0) {
        buffer_printf(
            detail,
            "The cluster has its maximum of %u planned pauses or %u scopes, or no room for more state, so "
            "nothing was changed. Plan one pause for a prefix instead of many jobs, or free space on the disk.",
            LIMIT_PLANNED_PAUSES, LIMIT_FREEZES);
    } else if (command->kind == COMMAND_PUT_ACK) {
        buffer_printf(detail,
                      "The cluster has its maximum of %u acknowledgements, or no room for more state, so nothing was "
                      "changed. End some with `baton unack`, or free space on the disk.",
                      LIMIT_ACKS);
    } else if (command->kind == COMMAND_PUT_DRAIN) {
        buffer_printf(detail,
                      "The cluster has its maximum of %u drains, or no room for more state, so nothing was changed. "
                      "End unused drains (GET /hosts?state=drained lists them), or free space on the disk.",
                      LIMIT_DRAINS);
    } else {
        buffer_printf(detail, "%s", refusal_row(OUTCOME_CAPACITY)->detail);
    }
}

/* Some refusals about timetables, firings and purges (deletions of a whole schedule) have a different cause than their
 * code's row in `refusals` describes. Returns the `detail` text for such a refusal, or NULL for any other. */
static const char *firing_detail(const struct api_request *request, const struct outcome *outcome)
{
    bool is_timetable = request->route == API_TIMETABLE_PUT || request->route == API_TIMETABLE_DELETE;
    if (outcome->code == OUTCOME_FORBIDDEN && is_timetable) {
        return "Only an admin may enforce a timetable, or change or delete an enforced one. Use an admin token, and "
               "send "
               "no holder.";
    }
    if (outcome->code == OUTCOME_LOCK_HELD && request->purges) {
        return "The lock is held, so the job was not purged. Wait for its release. If its holder is certainly dead, "
               "free it with baton revoke JOB --force --reason TEXT.";
    }
    if (outcome->notes.refused_wall_ms != 0) {
        return "By the cluster's clock, it is too early or too late to start this firing. Compare this host's clock "
               "with cluster_time_ms.";
    }
    if (is_too_early(outcome)) {
        return "The timetable is enforced, and this occurrence is more than an hour ahead of the service's clock. "
               "Check this host's clock, or omit occurrence to get the firing that is due.";
    }
    if (outcome->notes.is_in_doubt) {
        return "This occurrence may have run before the cluster was restored, so it is not granted. If it did not run, "
               "have an admin trigger the job.";
    }
    if (outcome->notes.is_below_floor) {
        return "This occurrence is no newer than one evicted from the job's history, so it is not known whether "
               "it ran. Check this host's clock. To run it anyway, have an admin send DELETE "
               "/schedules/ID/occurrences.";
    }
    return outcome->notes.is_retry_delay
               ? "The timetable's retry_delay_ms has not elapsed since the last attempt. Try again after remaining_ms."
               : nullptr;
}

/* Like firing_detail, for the routes of hosts, notifiers and nodes. */
static const char *fleet_detail(const struct api_request *request, enum outcome_code code)
{
    if (request->route == API_HEARTBEAT && code == OUTCOME_FORBIDDEN) {
        return "An agent with this name on this host has jobs outside the token's prefixes. Give this agent "
               "another name, or forget the old one with `baton host rm` once it is stopped or down.";
    }
    if (request->route == API_NOTIFIER_PUT && code == OUTCOME_NAME_IN_USE) {
        return "This schedule is a job: it has a policy, a timetable or hosts, or has run. Give the notifier another "
               "name, "
               "or have an admin purge the schedule.";
    }
    if (request->route == API_NOTIFIER_PUT && code == OUTCOME_LOCK_LOST) {
        return "The schedule is no notifier's, or its lock is not held with this token, so the state was not stored. "
               "Register the notifier, and acquire its lock again.";
    }
    if (request->route == API_TRANSFER && (code == OUTCOME_WOULD_LOSE_QUORUM || code == OUTCOME_LAST_VOTER)) {
        return "Leadership can only be transferred to another voter that is reachable and has disk space. "
               "`baton cluster` shows the nodes.";
    }
    return nullptr;
}

static void write_obstacle(const struct api_request *request, const struct outcome *outcome, struct buffer *detail)
{
    enum obstacle obstacle = released_obstacle(outcome->code);
    const struct blocker_view *blocker = &outcome->blocker;
    buffer_printf(detail, "The %s was not granted: %s", request->route == API_RENEW ? "reboot" : "lock",
                  obstacles[obstacle].reason);
    if (slice_equal(blocker->job, slice_of("*"))) {
        buffer_printf(detail, " (on a host of a job outside the token's prefixes)");
    } else if (outcome_is_halt(outcome->code)) {
        buffer_printf(detail, " (host %.*s of job %.*s)", SLICE_PRINT(blocker->host), SLICE_PRINT(blocker->job));
    } else if (outcome_is_of_parent(outcome->code)) {
        buffer_printf(detail, " (%.*s)", SLICE_PRINT(blocker->job));
    }
    buffer_printf(detail, ". %s", obstacles[obstacle].advice);
}

/* Names both timetables, and the two ways to make them agree. */
static void write_outdated(const struct acquire_command *acquire, const struct timetable_view *in_force,
                           struct buffer *detail)
{
    const struct timetable_definition *own = &acquire->declaration->definition;
    buffer_printf(detail, "The %s is ",
                  in_force->plan.definition.is_enforced ? "enforced timetable" : "timetable in force");
    timetable_append_times(detail, &in_force->plan.definition);
    buffer_printf(detail, ", but this host has ");
    timetable_append_times(detail, own);
    buffer_printf(detail, ". Correct the job wherever its time is wrong. Under an enforced timetable, a move or "
                          "rollback that is not declared can lose a run. "
                          "If this host is right, declare its time: baton schedule set ");
    shell_append_word(detail, acquire->schedule_id);
    buffer_printf(detail, " --enforced");
    if (own->every_ms != 0) {
        buffer_printf(detail, " --every %s", DURATION_TEXT(own->every_ms));
        return;
    }
    buffer_printf(detail, " --cron ");
    shell_append_word(detail, own->cron);
    buffer_printf(detail, " --timezone ");
    shell_append_word(detail, own->timezone);
}

void refusal_write_detail(const struct api_request *request, const struct outcome *outcome, struct buffer *detail)
{
    const char *special = firing_detail(request, outcome);
    special = special != nullptr ? special : fleet_detail(request, outcome->code);
    if (special != nullptr) {
        buffer_printf(detail, "%s", special);
    } else if (has_obstacle(outcome)) {
        write_obstacle(request, outcome, detail);
    } else if (outcome->code == OUTCOME_DRAINED) {
        struct slice host = request->command.acquire.holder;
        buffer_printf(
            detail,
            "Host %.*s was drained by %.*s, and is granted no lock. To end the drain, run `baton undrain %.*s`.",
            SLICE_PRINT(host), SLICE_PRINT(outcome->freeze.actor), SLICE_PRINT(host));
    } else if (outcome->code == OUTCOME_LOCK_HELD) { /* the API specifies the wording of this detail */
        api_render_skipped(request->schedule_id, outcome, detail);
    } else if (outcome->code == OUTCOME_NO_TIMETABLE && slice_is_present(request->timetable.problem)) {
        buffer_printf(detail, "The request's timetable is invalid: %.*s", SLICE_PRINT(request->timetable.problem));
    } else if (outcome->code == OUTCOME_NO_TIMETABLE && declaration_detail(outcome->notes.declaration) != nullptr) {
        declaration_write_detail(outcome, detail);
    } else if (outcome->code == OUTCOME_TIMETABLE_OUTDATED && request->command.acquire.declaration != nullptr) {
        write_outdated(&request->command.acquire, outcome->timetable, detail);
    } else if (has_run_unreported(outcome)) {
        buffer_printf(detail, "This occurrence has already run, and its result was not reported. No action is needed.");
    } else if (no_ttl_will_do(outcome)) {
        write_no_ttl_will_do(outcome, detail);
    } else if (outcome->code == OUTCOME_INVALID_FIELD) {
        buffer_printf(detail, "%s", field_detail(request->route, outcome->field));
    } else if (outcome->code == OUTCOME_CAPACITY) {
        write_capacity(request, outcome->field, detail);
    } else if (outcome->code == OUTCOME_FORBIDDEN && request->route == API_FLEETLOCK_LOCK) {
        buffer_printf(detail,
                      "Reboots are not enabled for this group. With an admin token, send PUT /schedules/%.*s with "
                      "slots set to the number of concurrent reboots.",
                      SLICE_PRINT(request->schedule_id));
    } else if (outcome->code == OUTCOME_LOCK_LOST && request->route == API_REVOKE) {
        buffer_printf(
            detail,
            "No live grant has this token, so there is nothing to revoke. Check the lock for its current holder.");
    } else if (outcome->code == OUTCOME_UNKNOWN_GROUP && outcome->has_group) {
        struct slice name = outcome->group.name;
        buffer_printf(detail, "There is no group %.*s. Create it first with PUT /groups/%.*s, or omit group.",
                      SLICE_PRINT(name), SLICE_PRINT(name));
    } else if (outcome->code == OUTCOME_FROZEN && outcome->has_freeze) {
        buffer_printf(detail,
                      "A pause is active, and no lock in its scope is granted. Try again after remaining_ms, or lift "
                      "it: DELETE /freezes/%.*s.",
                      SLICE_PRINT(outcome->freeze.scope));
    } else if (outcome->code == OUTCOME_GROUP_IN_USE && outcome->has_group) {
        write_group_in_use(&outcome->group, detail);
    } else {
        buffer_printf(detail, "%s", refusal_row(outcome->code)->detail);
    }
    buffer_append(detail, "", 1);
}

/* The fencing token appears only in `holders`. A grant has it at the top level, where a script that ignores the HTTP
 * status would take another host's token for its own. */
static void put_holders(struct json_writer *json, const struct outcome *outcome)
{
    if (outcome->n_holders > 0) {
        const struct grant_view *first = &outcome->holders[0];
        json_put_text(json, "holder", first->holder);
        json_put_number_or_null(json, "remaining_ms", !grant_is_endless(first), first->remaining_ms);
        json_put_instant(json, "acquired_at", first->acquired_wall_ms);
    }
    render_locks(json, "holders", outcome->holders, outcome->n_holders, LOCK_WITHOUT_METADATA);
}

static void put_group(struct json_writer *json, const struct outcome *outcome)
{
    json_put_text_or_null(json, "group", outcome->has_group ? outcome->group.name : (struct slice){0});
    if (outcome->code == OUTCOME_UNKNOWN_GROUP) {
        return;
    }
    json_put_number(json, "held", outcome->has_group ? outcome->group.held : 0);
    if (outcome->code == OUTCOME_GROUP_IN_USE) {
        json_put_number(json, "schedules", outcome->has_group ? outcome->group.schedules : 0);
    } else {
        render_locks(json, "holders", outcome->holders, outcome->n_holders, LOCK_WITHOUT_METADATA);
    }
}

static void put_freeze(struct json_writer *json, const struct outcome *outcome)
{
    struct freeze_view freeze;
    (void)released_freeze(outcome, &freeze);
    json_put_text_or_null(json, "scope", freeze.scope);
    json_put_text_or_null(json, "reason", freeze.reason);
    json_put_text_or_null(json, "actor", freeze.actor);
    json_put_number(json, "remaining_ms", freeze.remaining_ms);
    if (outcome->has_freeze) {
        json_put_instant(json, "created_at", freeze.created_wall_ms);
    }
    json_put_flag_if_set(json, "drained", freeze.is_drain);
}

/* Writes the additional fields that the API specifies for the outcome's error code. */
static void put_fields(struct json_writer *json, const struct outcome *outcome)
{
    const struct run_view *run = outcome->has_run ? &outcome->run : nullptr;
    switch (released_code(outcome->code)) {
    case OUTCOME_INVALID_FIELD:
        json_put_text_or_null(json, "field", slice_of(outcome->field));
        break;
    case OUTCOME_GRANT_ENDED:
    case OUTCOME_OCCURRENCE_DONE:
    case OUTCOME_ATTEMPTS_EXHAUSTED:
        render_run(json, "run", run);
        break;
    case OUTCOME_LOCK_LOST:
        render_run(json, "run", run);
        json_put_text_or_null(json, "holder", outcome->n_holders > 0 ? outcome->holders[0].holder : (struct slice){0});
        break;
    case OUTCOME_TTL_TOO_SHORT:
        /* The safety margin can push the minimum above the largest integer that JSON readers hold exactly, so it is
         * capped. No TTL can be that long anyway. */
        json_put_number(json, "minimum_ms",
                        outcome->minimum_ms < LIMIT_NUMBER_MAX ? outcome->minimum_ms : LIMIT_NUMBER_MAX);
        json_put_number(json, "estimated_duration_ms", outcome->estimate_ms);
        json_put_number(json, "safety_margin_ms", outcome->margin_ms);
        break;
    case OUTCOME_TTL_TOO_LONG:
        json_put_number(json, "maximum_ms", outcome->maximum_ms);
        break;
    case OUTCOME_LOCK_HELD:
        put_holders(json, outcome);
        break;
    case OUTCOME_GROUP_FULL:
    case OUTCOME_UNKNOWN_GROUP:
    case OUTCOME_GROUP_IN_USE:
        put_group(json, outcome);
        break;
    case OUTCOME_FROZEN:
        put_freeze(json, outcome);
        break;
    case OUTCOME_COOLING_DOWN:
        json_put_number(json, "remaining_ms", outcome->remaining_ms);
        break;
    case OUTCOME_CHANGE_IN_PROGRESS:
        json_put_text_or_null(json, "member", outcome->has_member ? outcome->member.name : (struct slice){0});
        break;
    default:
        break;
    }
}

static unsigned seconds_rounded_up(uint64_t ms)
{
    const uint64_t most_s = LIMIT_FREEZE_MS / 1000; /* the largest Retry-After value */
    uint64_t seconds = ms / 1000 + (ms % 1000 != 0);
    return (unsigned)(seconds == 0 ? 1 : seconds < most_s ? seconds : most_s);
}

void render_refusal_fields(struct json_writer *json, const struct api_request *request, const struct outcome *outcome)
{
    struct buffer detail;
    buffer_init(&detail);
    refusal_write_detail(request, outcome, &detail);
    problem_put_fields(json, code_row_named(released_code_name(outcome->code)), (const char *)detail.base);
    buffer_close(&detail);
    put_fields(json, outcome);
}

/* Renders a refusal in the FleetLock protocol, whose errors have only a code and a message. */
static void render_refusal_alone(const struct api_request *request, const struct outcome *outcome,
                                 struct api_answer *answer)
{
    struct buffer detail;
    buffer_init(&detail);
    enum outcome_code code = released_code(outcome->code);
    if (code == OUTCOME_FROZEN || code == OUTCOME_COOLING_DOWN || code == OUTCOME_GROUP_FULL) {
        /* The usual `detail` texts refer to JSON fields that FleetLock lacks. */
        api_render_skipped(request->schedule_id, outcome, &detail);
        buffer_append(&detail, "", 1);
    } else {
        refusal_write_detail(request, outcome, &detail);
    }
    struct json_writer json =
        problem_begin(answer, code_row_named(released_code_name(outcome->code)), (const char *)detail.base);
    answer_end(&json);
    buffer_close(&detail);
}

static void render_refusal_whole(const struct api_request *request, const struct outcome *outcome,
                                 struct api_answer *answer)
{
    struct json_writer json = answer_begin(answer, code_row_named(released_code_name(outcome->code))->status);
    answer->content_type = "application/problem+json";
    answer->retry_after_s = answer->status == 503 ? 1 : 0;
    render_refusal_fields(&json, request, outcome);
    if (request->route == API_ACQUIRE && answer->status == 409) {
        render_acquire_notes(&json, request, outcome);
    } else {
        render_blocked_by(&json, outcome->code);
    }
    answer_end(&json);
}

void render_refusal(const struct api_request *request, const struct outcome *outcome, struct api_answer *answer)
{
    if (outcome->code == OUTCOME_NOT_FOUND) {
        api_render_missing(request, answer);
        return;
    }
    if (answer->is_fleetlock) {
        render_refusal_alone(request, outcome, answer);
    } else if (answer->is_text) {
        render_text_refusal(request, outcome, answer);
    } else {
        render_refusal_whole(request, outcome, answer);
    }
    if (outcome_is_delay(outcome->code)) {
        answer->retry_after_s = seconds_rounded_up(outcome->remaining_ms);
    } else if (outcome_has_blocker(outcome->code)) {
        answer->retry_after_s = 1; /* the obstacle can disappear at any time */
    } else if (outcome->code == OUTCOME_FROZEN || outcome->code == OUTCOME_DRAINED) {
        answer->retry_after_s = seconds_rounded_up(outcome->has_freeze ? outcome->freeze.remaining_ms : 0);
    }
}

/* ---- 404 responses ---- */

void api_render_missing(const struct api_request *request, struct api_answer *answer)
{
    struct slice id = slice_is_present(request->schedule_id) ? request->schedule_id : slice_of("");
    struct slice name = slice_is_present(request->name) ? request->name : slice_of("");
    if (request->purges || request->route == API_OCCURRENCES_CLEAR) {
        (void)refuse(answer, API_NOT_FOUND, (struct slice){0},
                     "Nothing is stored about job %.*s, so there is nothing to delete. Check the id.", SLICE_PRINT(id));
        return;
    }
    switch (request->route) {
    case API_TIMETABLE_GET:
    case API_TIMETABLE_DELETE:
        (void)refuse(answer, API_NOT_FOUND, (struct slice){0},
                     "Job %.*s has no timetable. Set one with PUT /schedules/%.*s/timetable.", SLICE_PRINT(id),
                     SLICE_PRINT(id));
        return;
    case API_SCHEDULE_GET:
    case API_SCHEDULE_DELETE:
        (void)refuse(answer, API_NOT_FOUND, (struct slice){0},
                     "Job %.*s has no policy, so the defaults apply. Set one with PUT /schedules/%.*s.",
                     SLICE_PRINT(id), SLICE_PRINT(id));
        return;
    case API_GROUP_GET:
    case API_GROUP_DELETE:
        (void)refuse(answer, API_NOT_FOUND, (struct slice){0},
                     "There is no group %.*s. Create it with PUT /groups/%.*s, or list the groups with GET /groups.",
                     SLICE_PRINT(name), SLICE_PRINT(name));
        return;
    case API_FREEZE_GET:
    case API_FREEZE_DELETE:
        if (command_pause_start_s(&request->command) != 0) {
            (void)refuse(answer, API_NOT_FOUND, (struct slice){0},
                         "No pause of %.*s is planned for that time. To end one that has begun, omit starts_at.",
                         SLICE_PRINT(name));
            return;
        }
        (void)refuse(
            answer, API_NOT_FOUND, (struct slice){0},
            "There is no pause with exactly the scope %.*s, or it has expired. GET /freezes lists the active ones.",
            SLICE_PRINT(name));
        return;
    case API_STOP:
    case API_HALT_DELETE:
        (void)refuse(answer, API_NOT_FOUND, (struct slice){0}, "There is no job %.*s. GET /status lists the jobs.",
                     SLICE_PRINT(id));
        return;
    case API_HOST_GET:
    case API_HOST_DELETE:
        (void)refuse(answer, API_NOT_FOUND, (struct slice){0}, "There is no host %.*s. GET /hosts lists the hosts.",
                     SLICE_PRINT(request->host));
        return;
    case API_DRAIN_DELETE:
        (void)refuse(answer, API_NOT_FOUND, (struct slice){0},
                     "Host %.*s is not drained. GET /hosts?state=drained lists those that are.",
                     SLICE_PRINT(request->host));
        return;
    case API_ACK_DELETE:
        (void)refuse(answer, API_NOT_FOUND, (struct slice){0}, "Job %.*s is not acknowledged.", SLICE_PRINT(id));
        return;
    case API_NOTIFIER_GET:
        (void)refuse(answer, API_NOT_FOUND, (struct slice){0},
                     "There is no notifier %.*s. Register it with PUT /notifiers/%.*s.", SLICE_PRINT(id),
                     SLICE_PRINT(id));
        return;
    case API_MEMBER_REMOVE:
    case API_TRANSFER:
        (void)refuse(answer, API_NOT_FOUND, (struct slice){0},
                     "There is no member with this name. GET /cluster lists the members.");
        return;
    default:
        (void)refuse(answer, API_NOT_FOUND, (struct slice){0}, "%s", refusal_row(OUTCOME_NOT_FOUND)->detail);
    }
}
