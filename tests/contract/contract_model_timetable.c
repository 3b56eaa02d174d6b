/* Timetables: declaring, withdrawing, and what is shown of them. */
#include "contract_model_private.h"

#include <string.h>
#include <strings.h>

#define LONGEST_WINDOW_MS (3660 * CONTRACT_DAY_MS)

static const char *field_out_of_range(const struct contract_definition *definition)
{
    if ((definition->cron[0] == '\0') == (definition->every_ms == 0)) {
        return "cron";
    }
    if (definition->every_ms % 1000 != 0 || definition->every_ms > LONGEST_WINDOW_MS) {
        return "every_ms";
    }
    if (definition->window_ms > LONGEST_WINDOW_MS) {
        return "window_ms";
    }
    if (definition->max_attempts < 1) {
        return "max_attempts";
    }
    return definition->retry_delay_ms > LONGEST_WINDOW_MS ? "retry_delay_ms" : nullptr;
}

bool model_say_the_same(const struct contract_definition *a, const struct contract_definition *b)
{
    return a->rule == b->rule && a->window_ms == b->window_ms && a->retry_delay_ms == b->retry_delay_ms &&
           a->max_attempts == b->max_attempts;
}

static const char *fields_of(const struct contract_definition *definition)
{
    size_t len = strlen(CONTRACT_DST_MARKER);
    return definition->cron + (strncmp(definition->cron, CONTRACT_DST_MARKER, len) == 0 ? len : 0);
}

static bool has_marker(const struct contract_definition *definition)
{
    return fields_of(definition) != definition->cron;
}

static bool is_same_but_marker(const struct contract_definition *a, const struct contract_definition *b)
{
    return has_marker(a) != has_marker(b) && model_text_equal(fields_of(a), fields_of(b)) &&
           model_text_equal(a->timezone, b->timezone) && a->every_ms == b->every_ms;
}

bool model_have_same_times(const struct contract_definition *a, const struct contract_definition *b)
{
    return a->rule == b->rule || is_same_but_marker(a, b);
}

bool model_differ_only_in_marker(const struct contract_definition *a, const struct contract_definition *b)
{
    struct contract_definition other = *b;
    other.rule = a->rule;
    return is_same_but_marker(a, b) && model_say_the_same(a, &other);
}

/* ---- declaring ---- */

static size_t length_of_texts(const struct contract_definition *definition)
{
    return strlen(definition->cron) + strlen(definition->timezone);
}

/* Returns the bytes that a declaration can free, as the server counts them. */
static size_t bytes_of_timetable(const struct contract_schedule *schedule)
{
    return length_of_texts(&schedule->timetable.definition) + 48 * schedule->n_firings;
}

static const char *judge(const struct contract_model *model, const struct contract_schedule *schedule,
                         const struct contract_command *command)
{
    const struct contract_declaration *declaration = &command->declaration;
    const struct contract_definition *wanted = &declaration->definition;
    if (field_out_of_range(wanted) != nullptr || command->facts.declared_rule != wanted->rule) {
        return "invalid";
    }
    if (schedule == nullptr || !schedule->has_timetable) {
        return model->no_growth ? "capacity" : "declared";
    }
    const struct contract_definition *in_force = &schedule->timetable.definition;
    if (model_say_the_same(wanted, in_force) &&
        (!declaration->is_admin || wanted->is_enforced == in_force->is_enforced)) {
        return "unchanged";
    }
    bool is_about_marker = !declaration->is_admin && model_differ_only_in_marker(wanted, in_force);
    if (is_about_marker && (in_force->is_enforced ||
                            (has_marker(in_force) && model_keeps_marker(&schedule->timetable, command->body.holder)))) {
        return "unchanged";
    }
    if (in_force->is_enforced && !declaration->is_admin) {
        return "enforced";
    }
    bool adopts = model_is_orphaned(&schedule->timetable) && model_is_agent(model, schedule->id, command->body.holder);
    bool wins = contract_model_verdict(model, command) == CONTRACT_WINS;
    if ((declaration->keeps_existing && !is_about_marker && !adopts && !wins) || model_is_outdated(model, command)) {
        return "differs";
    }
    return model->no_growth && length_of_texts(wanted) > length_of_texts(in_force) ? "capacity" : "declared";
}

static void install(struct contract_model *model, struct contract_schedule *schedule,
                    const struct contract_command *command)
{
    struct contract_timetable *timetable = &schedule->timetable;
    const struct contract_definition *wanted = &command->declaration.definition;
    bool moves_cursor = !schedule->has_timetable || timetable->definition.rule != wanted->rule;
    bool keeps_times = !moves_cursor || (schedule->has_timetable && is_same_but_marker(&timetable->definition, wanted));
    for (size_t i = 0; !keeps_times && i < schedule->n_firings; i++) {
        schedule->firings[i].local_s = 0;
    }
    if (!schedule->has_timetable) {
        memset(timetable, 0, sizeof *timetable);
        timetable->changed_wall_ms = schedule->n_firings > 0 ? model->wall_ms : 0;
    } else if (is_same_but_marker(&timetable->definition, wanted)) {
        timetable->next_s = 0;
    } else if (moves_cursor) {
        timetable->next_s = 0;
        timetable->has_changed = true;
        timetable->changed_ms = model->now_ms;
        timetable->changed_wall_ms = model->wall_ms;
        model_text(timetable->unplanned_occurrence, "");
        model_text(timetable->unplanned_holder, "");
        const struct contract_facts *facts = &command->facts;
        int64_t window_ms = model->rules >= 13 ? (int64_t)command->declaration.definition.window_ms : 0;
        int64_t late_ms = window_ms > MODEL_LATE_CHANGE_MS ? window_ms : MODEL_LATE_CHANGE_MS;
        for (size_t i = 0; i < schedule->n_firings; i++) {
            if (schedule->firings[i].planned_s > facts->instant_s && model_firing_is_granted(&schedule->firings[i])) {
                late_ms = MODEL_CHANGE_MS;
            }
        }
        bool is_due =
            facts->rule == wanted->rule && facts->is_planned && facts->instant_s * 1000 + late_ms >= model->wall_ms;
        timetable->changed_firing_s = is_due ? facts->instant_s : 0;
        for (size_t i = 0; i < timetable->n_declarers; i++) {
            timetable->declarers[i].is_outdated = false;
        }
        model_ledger_drop_unasked(model, schedule);
    }
    schedule->has_timetable = true;
    (void)model_drop_removal(model, model_job_of(model, schedule->id));
    timetable->definition = *wanted;
    timetable->definition.is_enforced = wanted->is_enforced && command->declaration.is_admin;
    if (moves_cursor && command->facts.declared_next_s != 0) {
        model_ledger_place_cursor(model, schedule, command->facts.declared_next_s);
        model_ledger_tidy(model, schedule);
    }
    (void)model_tell(model, CONTRACT_EVENT_TIMETABLE, schedule->id);
}

bool model_follow(struct contract_model *model, struct contract_schedule *member)
{
    const struct contract_schedule *job = model_schedule(model, member->rolling.constraints.job);
    const struct contract_definition *own = &member->timetable.definition;
    if (job == nullptr || !job->timetable.definition.is_enforced ||
        (own->is_enforced && model_say_the_same(own, &job->timetable.definition))) {
        return false;
    }
    install(model, member,
            &(struct contract_command){.declaration = {.definition = job->timetable.definition, .is_admin = true},
                                       .facts = {.declared_next_s = job->timetable.next_s}});
    model->counts.followed++;
    return true;
}

/* Updates the members' copies of the job's timetable, after that has changed or was deleted. */
static void update_copies(struct contract_model *model, const char *id, bool was_enforced)
{
    const struct contract_schedule *job = model_schedule(model, id);
    const struct model_schedules members = model_members(model, id);
    for (size_t i = 0; i < members.n; i++) {
        struct contract_definition *copy = &members.at[i]->timetable.definition;
        if (job != nullptr && job->timetable.definition.is_enforced) {
            (void)model_follow(model, members.at[i]);
        } else if (was_enforced && copy->is_enforced) {
            copy->is_enforced = false;
            model_recall_if_orphaned(model, members.at[i]);
            (void)model_tell(model, CONTRACT_EVENT_TIMETABLE, members.at[i]->id);
        }
    }
}

/* Returns a copy of the command whose zone is spelled as in the timetable in force, if the two differ only in case. */
static struct contract_command respell(struct contract_model *model, const struct contract_command *command)
{
    const struct contract_schedule *schedule = model_schedule(model, command->name);
    struct contract_command spelled = *command;
    struct contract_definition *definition = &spelled.declaration.definition;
    const char *zone = schedule != nullptr && schedule->has_timetable ? schedule->timetable.definition.timezone : "";
    if (strcasecmp(zone, definition->timezone) == 0 && !model_text_equal(zone, definition->timezone)) {
        bool is_resolved = spelled.facts.declared_rule == definition->rule;
        model_text(definition->timezone, zone);
        definition->rule = model->rule_of(definition);
        spelled.facts.declared_rule = is_resolved ? definition->rule : 0;
        model->counts.respelled++;
    }
    return spelled;
}

bool model_acquire_is_outdated(struct contract_model *model, const struct contract_command *command)
{
    if (!command->has_declaration) {
        return false;
    }
    const struct contract_command spelled = respell(model, command);
    const struct contract_schedule *schedule = model_schedule(model, command->name);
    return strstr("differs enforced", judge(model, schedule, &spelled)) != nullptr &&
           model_is_outdated(model, &spelled);
}

bool model_declare(struct contract_model *model, const struct contract_command *command, struct contract_notes *notes)
{
    const struct contract_command spelled = respell(model, command);
    command = &spelled;
    struct contract_schedule *schedule = model_schedule(model, command->name);
    notes->declaration = judge(model, schedule, command);
    if (model_text_equal(notes->declaration, "invalid") || model_text_equal(notes->declaration, "capacity")) {
        model_note_conflicts(model, schedule, notes);
        return false;
    }
    schedule = model_schedule_make(model, command->name);
    struct contract_timetable *timetable = &schedule->timetable;
    bool differs =
        !schedule->has_timetable || !model_say_the_same(&timetable->definition, &command->declaration.definition);
    bool is_declared = model_text_equal(notes->declaration, "declared");
    bool was_enforced = timetable->definition.is_enforced;
    size_t bytes = bytes_of_timetable(schedule);
    size_t all_bytes = bytes + model_bytes_of_declarers(timetable) + model_bytes_of_sides(timetable);
    if (is_declared) {
        bool wins = contract_model_verdict(model, command) == CONTRACT_WINS;
        model->counts.wins += wins && command->declaration.keeps_existing;
        model->counts.orphans_replaced +=
            !wins && schedule->has_timetable && command->declaration.keeps_existing &&
            !model_differ_only_in_marker(&timetable->definition, &command->declaration.definition);
        install(model, schedule, command);
    }
    enum model_news news = model_record_declarer(
        model, schedule, command,
        (struct model_declared){.is_in_force = is_declared,
                                .is_kept_out = model_text_equal(notes->declaration, "differs"),
                                .freed_bytes = model->no_growth ? bytes - bytes_of_timetable(schedule) : 0});
    model_record_side(model, schedule, command,
                      all_bytes - bytes_of_timetable(schedule) - model_bytes_of_declarers(timetable));
    model_note_conflicts(model, schedule, notes);
    if (((is_declared && differs) || news == NEWS_DEFINITION) && model_has_mismatch(model, schedule)) {
        model_text(model_tell(model, CONTRACT_EVENT_CONFLICT, schedule->id)->holder, command->body.holder);
    }
    if (is_declared || news != NEWS_NONE) {
        timetable->idle_since_s = 0;
    }
    if (is_declared) {
        update_copies(model, schedule->id, was_enforced);
    }
    return is_declared || news != NEWS_NONE;
}

bool model_inform(struct contract_model *model, const struct contract_command *command, const char *status)
{
    const struct contract_declaration *declaration = &command->declaration;
    if (model_text_equal(status, "invalid") || model_text_equal(status, "capacity")) {
        return false;
    }
    struct contract_job_info *stored = &model_schedule(model, command->name)->timetable.info;
    struct contract_job_info info = {.estimate_ms =
                                         (declaration->has_estimate ? &declaration->info : stored)->estimate_ms};
    info.expected_every_ms = (declaration->has_expected_every ? &declaration->info : stored)->expected_every_ms;
    model_text(info.description, (declaration->has_description ? &declaration->info : stored)->description);
    model_text(info.source, (declaration->has_source ? &declaration->info : stored)->source);
    bool grows = strlen(info.description) + strlen(info.source) > strlen(stored->description) + strlen(stored->source);
    if (memcmp(&info, stored, sizeof info) == 0 || (grows && model->no_growth)) {
        return false;
    }
    *stored = info;
    return true;
}

static bool enforces_without_right(const struct contract_schedule *schedule,
                                   const struct contract_declaration *declaration)
{
    bool is_so_already = schedule != nullptr && schedule->has_timetable && schedule->timetable.definition.is_enforced &&
                         (model_say_the_same(&schedule->timetable.definition, &declaration->definition) ||
                          model_differ_only_in_marker(&schedule->timetable.definition, &declaration->definition));
    return declaration->definition.is_enforced && !declaration->is_admin && !is_so_already;
}

void model_put_timetable(struct contract_model *model, const struct contract_command *command,
                         struct contract_answer *answer)
{
    answer->field = field_out_of_range(&command->declaration.definition);
    if (answer->field != nullptr) {
        answer->code = "invalid_field";
        return;
    }
    const struct contract_command spelled = respell(model, command);
    if (enforces_without_right(model_schedule(model, command->name), &spelled.declaration)) {
        answer->code = "forbidden";
        return;
    }
    bool is_resolved = command->facts.declared_rule == command->declaration.definition.rule;
    bool has_changed = is_resolved && model_state_constraints(model, command, answer);
    if (!model_text_equal(answer->code, "done")) {
        return;
    }
    has_changed = model_declare(model, command, &answer->notes) || has_changed;
    has_changed = (is_resolved && model_record_statement(model, command)) || has_changed;
    model_note_conflicts(model, model_schedule(model, command->name), &answer->notes);
    const char *status = answer->notes.declaration;
    has_changed = model_inform(model, command, status) || has_changed;
    if (model_text_equal(status, "invalid")) {
        answer->code = "invalid_field";
        answer->field = "timezone"; /* the leader doesn't know the zone */
    } else if (model_text_equal(status, "capacity")) {
        answer->code = "capacity";
    } else if (model_text_equal(status, "enforced")) {
        answer->code = "forbidden";
    } else {
        if (has_changed) {
            model_join_triggers(model, command->name);
        }
        answer->repeated = !has_changed;
        answer->has_timetable = contract_model_timetable(model, command->name, &answer->timetable);
    }
}

/* ---- deleting ---- */

void model_remove_timetable(struct contract_model *model, struct contract_schedule *schedule)
{
    bool was_enforced = schedule->timetable.definition.is_enforced;
    schedule->rolling.is_member = schedule->rolling.is_placeholder = false;
    schedule->has_timetable = false;
    memset(&schedule->timetable, 0, sizeof schedule->timetable);
    schedule->unused_since_ms = model->now_ms;
    model_tell(model, CONTRACT_EVENT_TIMETABLE, schedule->id)->is_gone = true;
    model_ledger_drop_unasked(model, schedule);
    model_ledger_close_all(model, schedule);
    update_copies(model, schedule->id, was_enforced);
    model_forget_if_empty(schedule);
}

bool model_drop_removal(struct contract_model *model, const char *job)
{
    for (size_t i = 0; i < model->n_removals; i++) {
        if (model_text_equal(model->removals[i], job)) {
            memmove(model->removals[i], model->removals[--model->n_removals], CONTRACT_TEXT);
            return true;
        }
    }
    return false;
}

/* Records that an agent has withdrawn the job's last timetable. The server exempts generated ids and `@at`; the
 * model doesn't, because no test draws them. */
static void record_removal(struct contract_model *model, const struct contract_command *command, const char *job)
{
    const struct contract_schedule *plain = model_schedule(model, job);
    bool remains = (plain != nullptr && plain->has_timetable) || model_members(model, job).n > 0;
    if (command->body.holder[0] != '\0' && command->presence.agent[0] != '\0' && !remains) {
        (void)model_drop_removal(model, job);
        model_text(model->removals[model->n_removals++], job);
    }
}

void model_delete_timetable(struct contract_model *model, const struct contract_command *command,
                            struct contract_answer *answer)
{
    struct contract_schedule *schedule = model_schedule(model, command->name);
    if (schedule == nullptr || !schedule->has_timetable) {
        answer->code = "not_found";
        return;
    }
    struct contract_timetable *timetable = &schedule->timetable;
    if (command->body.holder[0] != '\0') {
        model_withdraw(model, schedule, command, answer);
    } else if (timetable->definition.is_enforced && !command->declaration.is_admin) {
        answer->code = "forbidden";
        return;
    } else {
        answer->is_timetable_gone = true;
    }
    answer->has_timetable = contract_model_timetable(model, command->name, &answer->timetable);
    if (answer->is_timetable_gone) {
        char job[CONTRACT_TEXT];
        model_text(job, model_job_of(model, schedule->id));
        model_remove_timetable(model, schedule);
        record_removal(model, command, job);
    }
}

void model_purge(struct contract_model *model, struct contract_schedule *schedule)
{
    if (schedule->has_policy) {
        model_tell(model, CONTRACT_EVENT_POLICY, schedule->id)->is_gone = true;
    }
    if (schedule->has_timetable) {
        model_tell(model, CONTRACT_EVENT_TIMETABLE, schedule->id)->is_gone = true;
    }
    if (schedule->rolling.halt.token != 0) {
        model_end_halt(model, schedule);
    }
    memset(schedule, 0, sizeof *schedule);
}

void model_purge_schedule(struct contract_model *model, const struct contract_command *command,
                          struct contract_answer *answer)
{
    struct contract_schedule *schedule = model_schedule(model, command->name);
    const struct model_schedules all = model_schedules_of(model, command->name);
    for (size_t i = 0; i < all.n; i++) {
        if (model_live(all.at[i]) > 0) {
            answer->code = "lock_held";
            answer->n_holders = contract_model_holders(model, all.at[i]->id, answer->holders);
            return;
        }
    }
    for (size_t i = 0; i < all.n; i++) {
        if (all.at[i] != schedule) {
            model_purge(model, all.at[i]);
            answer->n_affected++;
        }
    }
    if (schedule == nullptr) {
        bool is_found = model_drop_removal(model, command->name) || answer->n_affected > 0;
        answer->code = is_found || model_drop_placeholder(model, command->name) ? "done" : "not_found";
    } else if (model_live(schedule) > 0) {
        answer->code = "lock_held";
        answer->n_holders = contract_model_holders(model, command->name, answer->holders);
    } else {
        bool was_enforced = schedule->timetable.definition.is_enforced;
        model_purge(model, schedule);
        (void)model_drop_removal(model, command->name);
        (void)model_drop_placeholder(model, command->name);
        update_copies(model, command->name, was_enforced);
    }
}

/* ---- reading ---- */

static void show_ledger(const struct contract_model *model, const struct contract_schedule *schedule,
                        struct contract_timetable_answer *answer)
{
    for (size_t i = 0; i < schedule->n_firings; i++) {
        const struct contract_firing *firing = &schedule->firings[i];
        bool is_problem = (model_firing_is(firing, "missed") && !model_text_equal(firing->reason, "skipped") &&
                           !firing->is_excused) ||
                          model_firing_is(firing, "failed");
        if (!firing->is_ahead && !answer->has_last_firing) {
            answer->has_last_firing = true;
            answer->last_firing = model_ledger_read(model, schedule, firing);
        }
        if (!firing->is_ahead && is_problem && !answer->has_last_problem) {
            answer->has_last_problem = true;
            answer->last_problem = model_ledger_read(model, schedule, firing);
        }
        if (firing->trigger != 0 && !model_firing_is_closed(firing) && answer->n_triggers < CONTRACT_TRIGGERS) {
            answer->triggers[answer->n_triggers++] = model_ledger_answer(schedule, firing);
        }
        int64_t closes_s =
            firing->is_in_doubt ? firing->planned_s : (firing->window_end_ms + MODEL_GRACE_MS + 999) / 1000;
        if (model_firing_is(firing, "open") && !firing->is_claimed && closes_s < answer->due_s) {
            answer->due_s = closes_s;
        }
    }
}

bool contract_model_timetable(const struct contract_model *model, const char *id,
                              struct contract_timetable_answer *answer)
{
    const struct contract_schedule *schedule = model_schedule((struct contract_model *)model, id);
    if (schedule == nullptr || !schedule->has_timetable) {
        return false;
    }
    const struct contract_timetable *timetable = &schedule->timetable;
    *answer = (struct contract_timetable_answer){.definition = timetable->definition,
                                                 .info = timetable->info,
                                                 .next_s = timetable->next_s,
                                                 .due_s = timetable->next_s,
                                                 .has_changed = timetable->has_changed};
    if (timetable->has_changed) {
        answer->changed_ms =
            (int64_t)timetable->changed_ms - (int64_t)model_downtime_since(model, timetable->changed_ms);
    }
    model_show_declarers(model, schedule, answer);
    model_text(answer->unplanned_occurrence, timetable->unplanned_occurrence);
    model_text(answer->unplanned_holder, timetable->unplanned_holder);
    show_ledger(model, schedule, answer);
    return true;
}
