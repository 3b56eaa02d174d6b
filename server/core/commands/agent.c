/* Applies agents' heartbeats and time-outs, and forgets agents and hosts. An EVENT_HOST is emitted when an agent is
 * new, changes its state or is forgotten.
 *
 * A full heartbeat carries the agent's report, and a short one only the report's revision (model/fleet.h). */
#include "core/commands/apply.h"
#include "core/ledger/declarers.h"
#include "core/model/feature_version.h"
#include "core/rolling/participants.h"
#include "core/store/draft.h"
#include "core/store/event.h"
#include "core/store/fleet.h"
#include "core/store/index.h"
#include "core/store/pools.h"
#include "core/store/retention.h"
#include "core/store/view.h"

static void tell_agent(struct lock_table *table, const struct table_agent *agent, bool is_gone)
{
    struct host_event event = {.host = agent->image.host, .agent = agent->image.name, .state = agent->image.state};
    if (agent->list->n_jobs > 0) {
        event.job = job_list_at(agent->list, 0);
    }
    event_tell_host(table, &event, is_gone);
}

/* ---- heartbeats ---- */

struct heartbeat {
    const struct heartbeat_command *command;
    struct table_agent *agent; /* NULL: the agent is new */
    enum agent_state state;
    uint64_t jobs_hash; /* the hash of the reported job list; not set for a short heartbeat */
    bool has_new_report;
    bool is_failed_start; /* an agent that is not up has failed to start, so its stored state stays */
};

/* True if agents with this job list count towards the quota of the heartbeat's API token. Agents without jobs fall
 * under none of the token's prefixes. They are limited too, but counted separately, so that they never displace an
 * agent with jobs. */
static bool quota_counts(const struct job_list *list, const struct heartbeat_command *command)
{
    if (command->report.jobs.len == 0) {
        return list->n_jobs == 0;
    }
    return slice_is_present(command->prefixes) ? job_list_meets(list, command->prefixes) : list->n_jobs > 0;
}

static bool quota_is_reached(const struct lock_table *table, const struct heartbeat_command *command)
{
    uint64_t n = 0;
    if (command->max_agents == 0 || table->fleet.agents.count < command->max_agents) {
        return false;
    }
    struct ordered_cursor at = ordered_first(&table->fleet.lists);
    for (const struct job_list *list; n < command->max_agents && (list = job_lists_next_of_all(&at)) != nullptr;) {
        n += quota_counts(list, command) ? list->agents.n : 0;
    }
    return n >= command->max_agents;
}

/* Returns the name of the API token's quota that one more agent would exceed, or NULL. */
static const char *exceeded_quota(const struct lock_table *table, const struct heartbeat_command *command)
{
    if (quota_is_reached(table, command)) {
        return "max_agents";
    }
    uint64_t n = 0;
    struct ordered_cursor at = agents_seek(table, command->host);
    for (const struct table_agent *agent; (agent = agents_next_of(&at, command->host)) != nullptr;) {
        n += quota_counts(agent->list, command);
    }
    return command->max_host_agents != 0 && n >= command->max_host_agents ? "max_host_agents" : nullptr;
}

/* Returns the name of the limit or quota that a new agent would exceed, or NULL. */
static const char *exceeded_limit(const struct lock_table *table, const struct heartbeat_command *command)
{
    if (table->fleet.agents.count >= LIMIT_AGENTS) {
        return "agents";
    }
    if (agents_count_of(table, command->host) >= LIMIT_HOST_AGENTS) {
        return "host_agents";
    }
    return exceeded_quota(table, command);
}

/* Returns the command with its full report. With `keeps_report`, that is the agent's stored report, in which only the
 * rejection is replaced. */
static struct heartbeat_command heartbeat_expand(const struct lock_table *table, const struct heartbeat_command *given)
{
    struct heartbeat_command command = *given;
    const struct table_agent *agent = given->keeps_report ? agents_find(table, given->host, given->agent) : nullptr;
    if (agent != nullptr) {
        command.report = agent_report_of(&agent->image);
        command.report.jobs = agent->list->image.jobs;
        command.report.definitions = agent->list->image.definitions;
        command.report.rejection = given->report.rejection;
        command.report.rejection_kind = given->report.rejection_kind;
        command.report.rejection_prefixes = given->report.rejection_prefixes;
        /* An agent process that has failed to start reports that it is stopping. But it may be a second process beside
         * an agent that is up, so it must not mark that agent as stopped. If that agent has in fact died, it will time
         * out. */
        command.is_stopping = given->is_stopping && agent->image.state != AGENT_UP;
    }
    return command;
}

/* Validates the heartbeat, and fills the rest of `heartbeat`. Returns false, with the refusal in `outcome`, if the
 * heartbeat is refused. Changes nothing in the table. */
static bool heartbeat_admit(const struct lock_table *table, struct heartbeat *heartbeat, struct outcome *outcome)
{
    const struct heartbeat_command *command = heartbeat->command;
    const char *field = agent_names_bad_field(command->host, command->agent);
    field = field != nullptr || command->revision != 0 ? field : agent_report_field_out_of_range(&command->report);
    if (field != nullptr) {
        outcome_refuse_field(outcome, field);
        return false;
    }
    const struct table_agent *agent = heartbeat->agent = agents_find(table, command->host, command->agent);
    heartbeat->state = command->is_stopping ? AGENT_STOPPED : AGENT_UP;
    if (agent != nullptr && command->keeps_report && command->is_stopping &&
        table->numbers.rules_version >= RULES_VERSION_FAILED_START) {
        heartbeat->is_failed_start = true;
        heartbeat->state = agent->image.state;
    }
    if (agent != nullptr && slice_is_present(command->prefixes) &&
        !job_list_is_covered(agent->list, command->prefixes)) {
        outcome->code = OUTCOME_FORBIDDEN;
    } else if (command->revision != 0) {
        /* A short heartbeat does not bring a stopped agent back up, since it may have been sent before the stop and
         * delayed. */
        bool is_known = agent != nullptr && agent->revision == command->revision &&
                        (agent->image.state != AGENT_STOPPED || command->is_stopping);
        outcome->code = is_known ? OUTCOME_DONE : OUTCOME_UNKNOWN_REVISION;
    } else {
        heartbeat->jobs_hash = job_lines_hash(command->report.jobs, command->report.definitions);
        heartbeat->has_new_report =
            agent == nullptr || agent->revision != agent_revision(&command->report, heartbeat->jobs_hash);
        outcome->field = agent == nullptr ? exceeded_limit(table, command) : nullptr;
        outcome->code = outcome->field == nullptr ? OUTCOME_DONE : OUTCOME_CAPACITY;
    }
    return outcome->code == OUTCOME_DONE;
}

static bool heartbeat_is_repeat(const struct heartbeat *heartbeat)
{
    return !heartbeat->has_new_report && heartbeat->agent->image.state == heartbeat->state;
}

static void show_agent(const struct lock_table *table, const struct table_agent *agent, struct outcome *outcome)
{
    uint64_t orphan_index = agent->list->image.orphan_index;
    outcome->fleet = (struct fleet_notes){.revision = agent->revision,
                                          .declare_epoch = orphan_index > agent->image.up_index ? orphan_index
                                                                                                : agent->image.up_index,
                                          .is_drained = drains_find(table, agent->image.host) != nullptr};
}

bool lock_table_heartbeat_is_unchanged(const struct lock_table *table, const struct heartbeat_command *command,
                                       struct outcome *outcome)
{
    const struct heartbeat_command expanded = heartbeat_expand(table, command);
    struct heartbeat heartbeat = {.command = &expanded};
    *outcome = (struct outcome){0};
    if (!heartbeat_admit(table, &heartbeat, outcome)) {
        return true;
    }
    outcome->repeated = heartbeat_is_repeat(&heartbeat);
    if (outcome->repeated) {
        show_agent(table, heartbeat.agent, outcome);
    }
    return outcome->repeated;
}

/* Returns the name of the quota or limit that `growth` more listed jobs would exceed, or NULL. The agent's old and new
 * lists both lie within the API token's prefixes, so the whole growth counts towards its quota. */
static const char *exceeded_listings(const struct lock_table *table, const struct heartbeat_command *command,
                                     size_t growth)
{
    const struct ordered *listings = &table->fleet.listings;
    if (command->max_listed_jobs != 0 &&
        ids_count_under(listings, command->prefixes) + growth > command->max_listed_jobs) {
        return "max_listed_jobs";
    }
    return listings->count + growth > LIMIT_LISTED_JOBS ? "jobs" : nullptr;
}

/* True if the limits and quotas allow storing `image` as the agent. The memory that this would free is credited: the
 * agent's old report, and its old job list if no other agent shares that. */
static bool report_fits(const struct lock_table *table, bool no_growth, const struct heartbeat *heartbeat,
                        const struct agent_image *image, struct outcome *outcome)
{
    const struct slice jobs = heartbeat->command->report.jobs;
    const struct job_list_image reported = {.jobs = jobs, .definitions = heartbeat->command->report.definitions};
    const struct job_list *list = job_lists_find(table, image->jobs_hash);
    const struct table_agent *before = heartbeat->agent;
    bool joins_count = before != nullptr && !quota_counts(before->list, heartbeat->command);
    outcome->field = joins_count ? exceeded_quota(table, heartbeat->command) : nullptr;
    if (outcome->field != nullptr) {
        return false;
    }
    size_t n_added = 0;
    CHECK(list != nullptr || job_lines_are_sound(jobs, &n_added));
    uint64_t added = agent_count_bytes(image) + (list == nullptr ? job_list_count_bytes(&reported, n_added) : 0);
    uint64_t freed = before == nullptr ? 0 : agent_count_bytes(&before->image);
    size_t n_freed = 0;
    if (before != nullptr && before->list != list && before->list->agents.n == 1) {
        freed += job_list_count_bytes(&before->list->image, before->list->n_jobs);
        n_freed = before->list->n_jobs;
    }
    bool collides = list != nullptr && !(slice_equal(list->image.jobs, jobs) &&
                                         slice_equal(list->image.definitions, reported.definitions));
    if (collides) {
        outcome->field = "jobs";
    } else if (n_added > n_freed) {
        outcome->field = exceeded_listings(table, heartbeat->command, n_added - n_freed);
    }
    return outcome->field == nullptr &&
           (added <= freed || (!no_growth && table_has_room(table, (struct table_growth){.bytes = added - freed})));
}

/* True if the heartbeat shows that two processes run as the same agent. Such clones keep replacing each other's report,
 * so the older process also replaces the newer. After a restart or a restore, only a newer process replaces an older
 * one. */
static bool heartbeat_reveals_clone(const struct heartbeat *heartbeat)
{
    const struct heartbeat_command *command = heartbeat->command;
    return command->is_displaced && !command->is_stopping && heartbeat->agent != nullptr &&
           heartbeat->agent->image.state == AGENT_UP && command->report.instance != 0 &&
           command->report.instance < heartbeat->agent->image.instance;
}

/* Copies the heartbeat's report into `image`, and stores its job list if that is new. Returns false, with `image`
 * unchanged, if there is no room for the report. */
static bool adopt_report(struct lock_table *table, bool no_growth, const struct heartbeat *heartbeat,
                         struct agent_image *image, struct outcome *outcome)
{
    const struct agent_report *report = &heartbeat->command->report;
    struct agent_image reported = *image;
    reported.version = report->version;
    reported.cannot_start = report->cannot_start;
    reported.forget_after_ms = report->forget_after_ms;
    reported.jobs_hash = heartbeat->jobs_hash;
    reported.instance = report->instance;
    reported.rejection = report->rejection;
    reported.rejection_kind = report->rejection_kind;
    reported.rejection_prefixes = report->rejection_prefixes;
    reported.clock_error_ms = report->clock_error_ms;
    reported.boot_id = report->boot_id;
    reported.warnings = report->warnings;
    if (slice_is_present(report->rejection) != slice_is_present(image->rejection)) {
        reported.rejected_wall_ms = slice_is_present(report->rejection) ? table->numbers.wall_ms : 0;
    }
    if (heartbeat_reveals_clone(heartbeat)) {
        reported.cloned_wall_ms =
            agent_has_clone(image, table->numbers.wall_ms) ? image->cloned_wall_ms : table->numbers.wall_ms;
        reported.clone_seen_wall_ms = table->numbers.wall_ms;
    }
    if (!report_fits(table, no_growth, heartbeat, &reported, outcome)) {
        return false;
    }
    if (job_lists_find(table, reported.jobs_hash) == nullptr) {
        (void)job_lists_add(table, &(struct job_list_image){.jobs = report->jobs, .definitions = report->definitions});
    }
    *image = reported;
    return true;
}

/* If there is no room for the new report of a known agent, the outcome is CAPACITY and the old report stays. The agent
 * is still marked as up or stopped. */
void apply_heartbeat(struct lock_table *table, bool no_growth, const struct heartbeat_command *command,
                     struct outcome *outcome)
{
    const struct heartbeat_command expanded = heartbeat_expand(table, command);
    struct heartbeat heartbeat = {.command = &expanded};
    if (!heartbeat_admit(table, &heartbeat, outcome)) {
        return;
    }
    struct table_agent *agent = heartbeat.agent;
    struct agent_image image =
        agent != nullptr ? agent->image : (struct agent_image){.host = command->host, .name = command->agent};
    bool moves = agent == nullptr || image.state != heartbeat.state;
    bool is_adopted = heartbeat.has_new_report && adopt_report(table, no_growth, &heartbeat, &image, outcome);
    if (is_adopted || (moves && agent != nullptr)) {
        image.seen_wall_ms = heartbeat.is_failed_start ? image.seen_wall_ms : table->numbers.wall_ms;
        image.since_wall_ms = moves ? table->numbers.wall_ms : image.since_wall_ms;
        image.up_index = agent == nullptr || (moves && !expanded.is_stopping) ? table->numbers.index : image.up_index;
        image.state = heartbeat.state;
        bool has_new_boot_id = agent == nullptr || !slice_equal(agent->image.boot_id, image.boot_id);
        agent = agents_put(table, &image, agent);
        if (has_new_boot_id) {
            nodes_follow_boot_id(table, agent->image.boot_id);
        }
        if (moves) {
            tell_agent(table, agent, false);
        }
    }
    if (agent == nullptr || (heartbeat.has_new_report && !is_adopted)) {
        outcome->code = OUTCOME_CAPACITY;
        return;
    }
    outcome->repeated = !moves && !is_adopted;
    show_agent(table, agent, outcome);
}

/* ---- forgetting agents and hosts ---- */

/* A host can have 640,000 jobs, and applying one entry must not stall the nodes. So from feature version 6 on, one
 * command forgets at most one agent, or a portion of this many participants. */
#define PORTION_PARTICIPANTS 500u /* part of feature version 6, so it must not change */

static bool forgets_in_portions(const struct lock_table *table)
{
    return table->numbers.rules_version >= RULES_VERSION_HOST_PORTIONS;
}

/* Withdraws the agent's host as a declarer of the job, unless another agent of that host lists the job (`is_shared`).
 * This never deletes the timetable, so a job that has lost all its hosts still shows as a problem. */
static void withdraw_job(struct lock_table *table, const struct table_agent *agent, struct slice id, bool is_shared)
{
    if (is_shared && agent->list->agents.n > 1) {
        return;
    }
    struct timetable_image *timetable = &table->draft.image.timetable;
    struct table_handle *handle = table_open_draft(table, id);
    if (!table->draft.image.has_timetable) {
        return;
    }
    const struct declarer_image *declarer = declarers_find(timetable, agent->image.host);
    bool withdraws = declarer != nullptr && declarer->is_agent && !is_shared;
    bool dates = agent->list->agents.n == 1 && agent->list->image.lost_wall_ms > timetable->hostless_wall_ms;
    if (withdraws) {
        (void)declarers_withdraw(table, agent->image.host);
        declarers_recall(table);
    }
    if (dates) {
        timetable->hostless_wall_ms = agent->list->image.lost_wall_ms;
    }
    if (withdraws || dates) {
        table_keep(table, handle, &table->draft);
    }
}

/* A batch of up to PORTION_PARTICIPANTS participants that the agent lists and no other agent of its host does. */
struct own_participants {
    struct slice ids[PORTION_PARTICIPANTS];
    size_t n;
    size_t next; /* the position in the job list at which the next batch begins; the list's size if there is none */
};

static void own_participants_advance(const struct lock_table *table, const struct table_agent *agent,
                                     const struct job_sharers *sharers, struct own_participants *participants)
{
    for (participants->n = 0; participants->next < agent->list->n_jobs; participants->next++) {
        const struct slice id = job_list_at(agent->list, participants->next);
        const struct pool_entry *entry = sharers->states[participants->next] == 0 ? pools_find(table, id) : nullptr;
        if (entry == nullptr || entry->rolling.participation != PARTICIPATION_ACTIVE ||
            !slice_equal(entry->host, agent->image.host)) {
            continue;
        }
        if (participants->n == PORTION_PARTICIPANTS) {
            return;
        }
        participants->ids[participants->n++] = id;
    }
}

/* Removes the agent, and takes its host out of the jobs that only this agent lists there. Returns false if only a
 * portion of its participants was forgotten, and the agent is still stored. */
static bool forget_agent(struct lock_table *table, struct table_agent *agent, bool has_vanished)
{
    struct job_sharers sharers;
    struct own_participants participants = {0};
    agents_find_sharers(table, agent, &sharers);
    own_participants_advance(table, agent, &sharers, &participants);
    if (forgets_in_portions(table) && participants.next < agent->list->n_jobs) {
        for (size_t i = 0; i < participants.n; i++) {
            participant_forget(table, participants.ids[i], has_vanished);
            /* The job's last participant stays as a placeholder with its timetable, so withdraw the host there. */
            withdraw_job(table, agent, participants.ids[i], false);
        }
        return false;
    }
    for (size_t i = 0; i < agent->list->n_jobs; i++) {
        withdraw_job(table, agent, job_list_at(agent->list, i), sharers.states[i] != 0);
    }
    for (; participants.n > 0; own_participants_advance(table, agent, &sharers, &participants)) {
        for (size_t i = 0; i < participants.n; i++) {
            participant_forget(table, participants.ids[i], has_vanished);
        }
    }
    tell_agent(table, agent, true);
    nodes_follow_removal(table, &agent->image);
    agents_remove(table, agent, &sharers);
    return true;
}

/* Takes a host that has no agent out of its rolling jobs, or out of one portion of them. Returns the number of
 * participants that were forgotten. */
static uint32_t forget_participants(struct lock_table *table, struct slice host, struct outcome *outcome)
{
    uint32_t n = 0;
    struct pool_walk walk = {.pool = pool_of(POOL_HOST, host)};
    for (const struct pool_entry *participant; (participant = pool_walk_next(table, &walk)) != nullptr;) {
        if (participant->rolling.participation != PARTICIPATION_ACTIVE) {
            continue;
        }
        if (n == PORTION_PARTICIPANTS && forgets_in_portions(table)) {
            outcome->fleet.has_more = true;
            break;
        }
        participant_forget(table, participant->id, false);
        n++;
    }
    return n;
}

/* A host whose agents were forgotten after a time-out has *vanished*, and stays in the report on rolling jobs
 * (core/report.h). This removes the host from that report, one portion at a time, and returns the number of its jobs
 * that were changed. */
static uint32_t retire_vanished(struct lock_table *table, struct slice host, struct outcome *outcome)
{
    uint32_t n = 0;
    struct pool_walk walk = {.pool = pool_of(POOL_HOST_VANISHED, host)};
    for (const struct pool_entry *participant; (participant = pool_walk_next(table, &walk)) != nullptr; n++) {
        if (n == PORTION_PARTICIPANTS) {
            outcome->fleet.has_more = true;
            break;
        }
        struct table_handle *handle = table_open_draft(table, participant->id);
        table->draft.image.rolling.has_vanished = false;
        table_keep(table, handle, &table->draft);
    }
    return n;
}

/* A host counts as vanished only if its agent's `forget_after` is at least this long. A shorter one is for hosts that
 * are meant to come and go, such as containers. */
#define PERMANENT_HOST_MS (24ull * 3600 * 1000)

void apply_agent_timeout(struct lock_table *table, const struct agent_timeout_command *command, struct outcome *outcome)
{
    struct table_agent *agent = agents_find(table, command->host, command->agent);
    int64_t wall_ms = table->numbers.wall_ms;
    if (agent != nullptr && command->forgets && agent_may_be_forgotten(&agent->image, wall_ms)) {
        bool has_vanished = agent->image.forget_after_ms >= PERMANENT_HOST_MS;
        (void)forget_agent(table, agent, has_vanished); /* the leader's next pass forgets any remainder */
    } else if (agent != nullptr && !command->forgets && agent->image.state == AGENT_UP) {
        struct agent_image image = agent->image;
        image.state = AGENT_DOWN;
        image.since_wall_ms = wall_ms;
        /* A planned reboot does not update `last_down_at`, because notifiers report each new value, even after the host
         * has returned. */
        image.last_down_wall_ms = host_is_rebooting(table, image.host) ? image.last_down_wall_ms : wall_ms;
        if (command->last_seen_wall_ms != 0 && table_wall_is_sound(command->last_seen_wall_ms)) {
            image.seen_wall_ms = command->last_seen_wall_ms;
        }
        tell_agent(table, agents_put(table, &image, agent), false);
    } else {
        outcome->repeated = true;
    }
}

static struct table_agent *first_absent_agent(const struct lock_table *table, struct slice host)
{
    struct ordered_cursor at = agents_seek(table, host);
    struct table_agent *agent = agents_next_of(&at, host);
    while (agent != nullptr && agent->image.state == AGENT_UP) {
        agent = agents_next_of(&at, host);
    }
    return agent;
}

/* Forgets the host's agents that are not up. If none is left, its participants leave their jobs and its drain ends. */
void apply_forget_host(struct lock_table *table, struct slice host, struct outcome *outcome)
{
    for (struct table_agent *agent; (agent = first_absent_agent(table, host)) != nullptr;) {
        if ((forgets_in_portions(table) && outcome->fleet.n_forgotten > 0) || !forget_agent(table, agent, false)) {
            outcome->fleet.has_more = true;
            return;
        }
        outcome->fleet.n_forgotten++;
    }
    struct table_drain *drain = drains_find(table, host);
    bool is_up = agents_count_of(table, host) > 0;
    uint32_t n_participants = is_up ? 0 : forget_participants(table, host, outcome);
    n_participants += is_up ? 0 : retire_vanished(table, host, outcome);
    if (drain != nullptr && !is_up && !outcome->fleet.has_more) {
        drains_end(table, drain);
    } else if (outcome->fleet.n_forgotten == 0 && n_participants == 0) {
        outcome->code = is_up ? OUTCOME_HOST_IS_UP : OUTCOME_NOT_FOUND;
    }
}
