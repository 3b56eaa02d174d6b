/* Derives which hosts have each job, with which definition, and when the job is paused. */
#include <string.h>

#include "history.h"

static bool share_equals(struct share a, struct share b)
{
    return a.amount == b.amount && a.is_percent == b.is_percent;
}

/* Stages are not compared, because they are meant to differ between hosts. */
static bool spec_equals(const struct job_spec *a, const struct job_spec *b)
{
    bool has_same_times = a->period_ms == b->period_ms && a->offset_ms == b->offset_ms &&
                          a->window_ms == b->window_ms && a->estimate_ms == b->estimate_ms &&
                          a->jitter_ms == b->jitter_ms && a->wait_ms == b->wait_ms &&
                          a->skips_if_blocked == b->skips_if_blocked && a->runs_misfire == b->runs_misfire &&
                          a->expected_every_ms == b->expected_every_ms;
    bool has_same_attempts =
        a->attempts == b->attempts && a->retry_delay_ms == b->retry_delay_ms && a->allows_overlap == b->allows_overlap;
    bool has_same_turns = a->is_rolling == b->is_rolling && share_equals(a->parallel, b->parallel) &&
                          share_equals(a->max_failures, b->max_failures) && a->pause_ms == b->pause_ms &&
                          a->stops_on_error == b->stops_on_error && a->group == b->group;
    bool has_same_conditions = a->has_only_if == b->has_only_if && a->has_skip_if == b->has_skip_if &&
                               a->has_limit == b->has_limit && a->parent_count == b->parent_count &&
                               memcmp(a->parents, b->parents, (size_t)a->parent_count * sizeof *a->parents) == 0;
    return has_same_times && has_same_attempts && has_same_turns && has_same_conditions;
}

static int share_count(struct share share, int undrained)
{
    return share.is_percent ? share.amount * undrained / 100 : share.amount;
}

int spec_count_slots(const struct job_spec *spec, int undrained)
{
    int slots = share_count(spec->parallel, undrained);
    return slots > 0 ? slots : 1;
}

int spec_count_tolerated(const struct job_spec *spec, int undrained)
{
    return share_count(spec->max_failures, undrained);
}

void census_add(struct arena *arena, struct census *census, struct spans spans)
{
    for (int n = MACHINES_MAX; n > 0; n--) {
        struct spans reached = n > 1 ? spans_intersect(arena, spans, census->at_least[n - 1]) : spans;
        census->at_least[n] = spans_unite(arena, census->at_least[n], reached);
    }
}

int census_count(const struct census *census, int64_t at_ms)
{
    int count = 0;
    while (spans_contain(census->at_least[count + 1], at_ms)) {
        count++;
    }
    return count;
}

const struct job_spec *job_find_spec(const struct job *job, int64_t from_ms, int64_t to_ms)
{
    for (size_t i = 0; i < job->version_count; i++) {
        if (spans_cover(job->versions[i].settled, from_ms, to_ms)) {
            return job->versions[i].spec;
        }
    }
    return nullptr;
}

bool job_has_group(const struct job *job, int group)
{
    for (size_t i = 0; i < job->version_count; i++) {
        if (group != 0 && job->versions[i].spec->group == group) {
            return true;
        }
    }
    return false;
}

int history_find_job(const struct history *history, const char *name)
{
    for (int i = 0; i < history->journal->job_count; i++) {
        if (strcmp(history->journal->jobs[i], name) == 0) {
            return i;
        }
    }
    return NONE;
}

static struct version *job_add_version(struct arena *arena, struct job *job, const struct job_spec *spec)
{
    for (size_t i = 0; i < job->version_count; i++) {
        if (spec_equals(job->versions[i].spec, spec)) {
            return &job->versions[i];
        }
    }
    job->versions = arena_grow(arena, job->versions, job->version_count, sizeof *job->versions);
    job->versions[job->version_count] = (struct version){.spec = spec};
    return &job->versions[job->version_count++];
}

/* Returns when the service may be using this job file: until it has surely been told of another one during `heard`, or
 * has forgotten the host. */
static struct spans load_find_claim(const struct history *history, const struct machine *machine,
                                    const struct load *load, struct spans heard)
{
    struct arena *arena = history->arena;
    struct spans in_use =
        spans_intersect(arena, spans_make(arena, load->span.from_ms, load->span.to_ms), machine->alive);
    struct spans replaced = spans_delay(arena, spans_subtract(arena, heard, in_use), NOTICE_MS);
    return spans_latch(arena, in_use, spans_unite(arena, replaced, history->hosts[machine->host].forgotten.surely));
}

/* Returns when the machine's declaration of the job can be withdrawn: while the machine is connected, or a clone that
 * has the job is. A clone without the job has nothing to withdraw. */
static struct spans machine_find_withdrawers(const struct history *history, const struct machine *machine, int job)
{
    struct arena *arena = history->arena;
    struct spans heard = machine->connected;
    for (int i = 0; i < history->journal->machine_count; i++) {
        const struct machine *other = &history->machines[i];
        if (other != machine && other->host == machine->host) {
            heard = spans_unite(arena, heard,
                                spans_intersect(arena, machine_find_listing(arena, other, job), other->connected));
        }
    }
    return heard;
}

static void jobs_add_claims(struct history *history, const struct machine *machine, const struct load *load)
{
    struct arena *arena = history->arena;
    struct spans claim = load_find_claim(history, machine, load, history->hosts[machine->host].connected);
    for (int i = 0; i < history->journal->job_count; i++) {
        if (load->file->jobs[i].is_listed) {
            struct version *version = job_add_version(arena, &history->jobs[i], &load->file->jobs[i]);
            struct fact *listed = &history->jobs[i].members[machine->host].listed;
            struct spans declared =
                load_find_claim(history, machine, load, machine_find_withdrawers(history, machine, i));
            version->claimed = spans_unite(arena, version->claimed, claim);
            listed->possibly = spans_unite(arena, listed->possibly, declared);
        }
    }
}

/* When a machine of this host is running without the job. */
static struct spans host_find_unlisted(const struct history *history, int job, int host)
{
    struct arena *arena = history->arena;
    struct spans unlisted = {0};
    for (int i = 0; i < history->journal->machine_count; i++) {
        const struct machine *machine = &history->machines[i];
        if (machine->host == host) {
            unlisted = spans_unite(arena, unlisted,
                                   spans_subtract(arena, machine->alive, machine_find_listing(arena, machine, job)));
        }
    }
    return unlisted;
}

static struct spans member_find_listing(const struct history *history, int job, int host)
{
    struct arena *arena = history->arena;
    struct spans declared = {0};
    struct spans withdrawn =
        spans_unite(arena, history->hosts[host].forgotten.possibly, host_find_unlisted(history, job, host));
    for (int i = 0; i < history->journal->machine_count; i++) {
        const struct machine *machine = &history->machines[i];
        if (machine->host == host) {
            struct spans listing = machine_find_listing(arena, machine, job);
            declared = spans_unite(arena, declared, spans_intersect(arena, listing, machine->connected));
        }
    }
    return spans_latch(arena, spans_delay(arena, spans_subtract(arena, declared, withdrawn), NOTICE_MS), withdrawn);
}

/* When one host has dropped the job, and those that still have it are away. The operator may mean to remove the job. A
 * clone that keeps the job must run it while it is up, but is not another host. Excuse: being-removed, one-host. */
static struct spans job_find_removals(const struct history *history, int index)
{
    struct arena *arena = history->arena;
    struct spans served = {0};
    struct spans kept = {0}; /* served by a host whose machines all have the job */
    struct spans dropped = {0};
    for (int i = 0; i < history->journal->machine_count; i++) {
        const struct machine *machine = &history->machines[i];
        struct spans listing = machine_find_listing(arena, machine, index);
        struct spans serving = spans_intersect(arena, listing, machine->connected);
        served = spans_unite(arena, served, serving);
        kept =
            spans_unite(arena, kept, spans_subtract(arena, serving, host_find_unlisted(history, index, machine->host)));
        for (size_t k = 0; k < listing.count; k++) {
            int64_t told_ms = spans_find_next(machine->connected, listing.items[k].to_ms);
            spans_add(arena, &dropped, listing.items[k].to_ms, time_add(told_ms, NOTICE_MS));
        }
    }
    return spans_subtract(arena, spans_latch(arena, spans_subtract(arena, dropped, kept), kept), served);
}

/* Excuse: unsettled. */
static void job_derive_settled(struct history *history, int index)
{
    struct arena *arena = history->arena;
    struct job *job = &history->jobs[index];
    struct spans listed = {0};
    for (int host = 0; host < history->journal->machine_count; host++) {
        job->members[host].listed.surely = member_find_listing(history, index, host);
        listed = spans_unite(arena, listed, job->members[host].listed.surely);
    }
    listed = spans_subtract(arena, listed, job_find_removals(history, index));
    for (size_t i = 0; i < job->version_count; i++) {
        struct version *version = &job->versions[i];
        version->settled = spans_intersect(arena, version->claimed, listed);
        for (size_t other = 0; other < job->version_count; other++) {
            if (other != i) {
                version->settled = spans_subtract(arena, version->settled, job->versions[other].claimed);
            }
        }
        job->settled = spans_unite(arena, job->settled, version->settled);
    }
}

static void job_count_undrained(struct history *history, struct job *job)
{
    struct arena *arena = history->arena;
    for (int host = 0; host < history->journal->machine_count; host++) {
        const struct fact *listed = &job->members[host].listed;
        const struct fact *drained = &history->hosts[host].drained;
        census_add(arena, &job->fewest_undrained, spans_subtract(arena, listed->surely, drained->possibly));
        census_add(arena, &job->most_undrained, spans_subtract(arena, listed->possibly, drained->surely));
    }
}

static struct fact *action_find_paused(struct history *history, const struct action *action)
{
    struct job *job = &history->jobs[action->job];
    return action->machine == NONE ? &job->paused : &job->members[history->machines[action->machine].host].paused;
}

static void job_apply_action(struct history *history, const struct journal_entry *entry)
{
    const struct action *action = entry->action;
    struct job *job = &history->jobs[action->job];
    struct fact *paused = action_find_paused(history, action);
    if (entry_find_action(entry, VERB_PAUSE) != nullptr) {
        fact_begin(history, paused, entry);
    } else if (entry_find_action(entry, VERB_ACK) != nullptr) {
        fact_begin(history, &job->acknowledged, entry);
    } else if (action->verb == VERB_UNACK) {
        /* The exit code is ignored, because unack fails if the acknowledgement has already ended. */
        fact_end(&job->acknowledged, entry);
    } else if (entry_find_action(entry, VERB_RESUME) != nullptr) {
        fact_end(paused, entry);
        for (int host = 0; action->machine == NONE && host < MACHINES_MAX; host++) {
            fact_end(&job->members[host].paused, entry);
        }
    }
}

static void fact_include(struct arena *arena, struct fact *fact, const struct fact *wider)
{
    fact->surely = spans_unite(arena, fact->surely, wider->surely);
    fact->possibly = spans_unite(arena, fact->possibly, wider->possibly);
}

/* Before a planned pause begins, only a command with the same --from changes it. Afterwards, a resume ends it and a new
 * pause replaces it. */
static void job_add_planned_pause(struct history *history, const struct journal_entry *plan)
{
    const struct journal *journal = history->journal;
    struct fact *paused = action_find_paused(history, plan->action);
    struct action pause = *plan->action;
    struct fact fact = {0};
    pause.began_ms = time_max(pause.began_ms, pause.from_ms);
    fact_begin(history, &fact,
               &(struct journal_entry){.at_ms = time_max(plan->at_ms, pause.from_ms), .action = &pause});
    for (const struct journal_entry *entry = plan + 1; entry < journal->entries + journal->entry_count; entry++) {
        if (entry->kind != ENTRY_ACTION || entry->action->exit_code != 0 || entry->action->job != pause.job) {
            continue;
        }
        const struct action *action = entry->action;
        bool has_same_scope = action_find_paused(history, action) == paused;
        bool may_be_before = action->began_ms - EDGE_MS < pause.from_ms;
        bool may_be_after = entry->at_ms + EDGE_MS >= pause.from_ms;
        bool cancels = has_same_scope && action->from_ms == pause.from_ms && may_be_before;
        bool ends = (action->verb == VERB_RESUME && (has_same_scope || action->machine == NONE)) ||
                    (action->verb == VERB_PAUSE && has_same_scope);
        if ((cancels || ends) && may_be_before && may_be_after) {
            fact.surely = (struct spans){0};
        } else if (cancels || (ends && may_be_after)) {
            fact_end(&fact, entry);
        }
    }
    fact_include(history->arena, paused, &fact);
}

static void jobs_derive_pauses(struct history *history)
{
    const struct journal *journal = history->journal;
    struct fact frozen = {0};
    for (size_t i = 0; i < journal->entry_count; i++) {
        const struct journal_entry *entry = &journal->entries[i];
        if (entry_find_action(entry, VERB_FREEZE) != nullptr) {
            fact_begin(history, &frozen, entry);
        } else if (entry_find_action(entry, VERB_UNFREEZE) != nullptr) {
            fact_end(&frozen, entry);
        } else if (entry->kind == ENTRY_ACTION && entry->action->job != NONE) {
            job_apply_action(history, entry);
        }
    }
    for (size_t i = 0; i < journal->entry_count; i++) {
        if (entry_find_action(&journal->entries[i], VERB_PLAN_PAUSE) != nullptr) {
            job_add_planned_pause(history, &journal->entries[i]);
        }
    }
    for (int i = 0; i < journal->job_count; i++) {
        struct job *job = &history->jobs[i];
        fact_include(history->arena, &job->paused, &frozen);
        for (int host = 0; host < journal->machine_count; host++) {
            fact_include(history->arena, &job->members[host].paused, &job->paused);
        }
    }
}

void jobs_derive(struct history *history)
{
    for (int i = 0; i < history->journal->machine_count; i++) {
        const struct machine *machine = &history->machines[i];
        for (size_t load = 0; load < machine->load_count; load++) {
            jobs_add_claims(history, machine, &machine->loads[load]);
        }
    }
    for (int i = 0; i < history->journal->job_count; i++) {
        job_derive_settled(history, i);
        job_count_undrained(history, &history->jobs[i]);
    }
    jobs_derive_pauses(history);
}
