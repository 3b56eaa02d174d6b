/* Declarers: which hosts have a timetable, which of them conflict, and when none is left. */
#include "contract_model_private.h"

#include <stdlib.h>
#include <string.h>

#define DAY_MS ((int64_t)CONTRACT_DAY_MS)

static bool is_stale(const struct contract_timetable *timetable, int64_t seen_wall_ms)
{
    return seen_wall_ms < timetable->last_closed_s * 1000 - 2 * DAY_MS;
}

static bool is_unlisted_stale(const struct contract_timetable *timetable, const struct contract_unlisted *unlisted)
{
    return is_stale(timetable, (unlisted->day + 1) * DAY_MS);
}

bool model_is_agent(const struct contract_model *model, const char *schedule, const char *holder)
{
    return model_count_agents(model, (struct agent_filter){.job = schedule, .host = holder, .state = "up"}) > 0;
}

static bool is_active(const struct contract_model *model, const struct contract_schedule *schedule,
                      const struct contract_declarer *declarer)
{
    return declarer->is_agent ? model_is_agent(model, schedule->id, declarer->name)
                              : !is_stale(&schedule->timetable, declarer->seen_wall_ms);
}

static bool is_in_force(const struct contract_timetable *timetable, const struct contract_declarer *declarer)
{
    return model_say_the_same(&declarer->definition, &timetable->definition);
}

/* Whether the declarer has the definition in force, ignoring CONTRACT_DST_MARKER. */
static bool agrees(const struct contract_timetable *timetable, const struct contract_declarer *declarer)
{
    return is_in_force(timetable, declarer) ||
           model_differ_only_in_marker(&declarer->definition, &timetable->definition);
}

static size_t count_agreeing(const struct contract_timetable *timetable)
{
    size_t n = 0;
    for (size_t i = 0; i < timetable->n_declarers; i++) {
        n += agrees(timetable, &timetable->declarers[i]);
    }
    return n;
}

bool model_is_orphaned(const struct contract_timetable *timetable)
{
    return !timetable->definition.is_enforced && count_agreeing(timetable) == 0;
}

static bool is_conflict(const struct contract_model *model, const struct contract_schedule *schedule,
                        const struct contract_declarer *declarer)
{
    const struct model_statement stored = model_statement_of(&schedule->rolling.constraints);
    bool states_otherwise = declarer->name[0] != '\0' && !model_text_equal(declarer->statement.text, stored.text);
    return !declarer->is_superseded && (states_otherwise || !agrees(&schedule->timetable, declarer)) &&
           is_active(model, schedule, declarer);
}

bool model_has_mismatch(const struct contract_model *model, const struct contract_schedule *schedule)
{
    for (size_t i = 0; i < schedule->timetable.n_declarers; i++) {
        const struct contract_declarer *declarer = &schedule->timetable.declarers[i];
        if (is_conflict(model, schedule, declarer) && !agrees(&schedule->timetable, declarer)) {
            return true;
        }
    }
    return false;
}

bool model_keeps_marker(const struct contract_timetable *timetable, const char *holder)
{
    size_t n_own = 0;
    size_t n_others = 0;
    for (size_t i = 0; i < timetable->n_declarers; i++) {
        const struct contract_declarer *declarer = &timetable->declarers[i];
        bool is_own = model_text_equal(declarer->name, holder);
        if (is_in_force(timetable, declarer)) {
            n_own += is_own;
            n_others += !is_own && !is_stale(timetable, declarer->seen_wall_ms);
        }
    }
    return n_others > 0 || (n_own == 0 && timetable->n_declarers == CONTRACT_DECLARERS);
}

static struct contract_declarer *find_declarer(struct contract_timetable *timetable, const char *name)
{
    for (size_t i = 0; i < timetable->n_declarers; i++) {
        if (model_text_equal(timetable->declarers[i].name, name)) {
            return &timetable->declarers[i];
        }
    }
    return nullptr;
}

static void remove_declarer(struct contract_timetable *timetable, struct contract_declarer *declarer)
{
    size_t behind = (size_t)(&timetable->declarers[--timetable->n_declarers] - declarer);
    memmove(declarer, declarer + 1, behind * sizeof *declarer);
}

/* ---- outdated hosts ---- */

static bool has_definition(const struct contract_declarer *declarer, const struct contract_definition *definition)
{
    return model_say_the_same(&declarer->definition, definition) ||
           model_differ_only_in_marker(&declarer->definition, definition);
}

bool model_is_outdated(const struct contract_model *model, const struct contract_command *command)
{
    return contract_model_verdict(model, command) == CONTRACT_REFUSED;
}

static int64_t stray_of(const struct contract_model *model, const struct contract_schedule *schedule,
                        const struct contract_command *command)
{
    bool applies = model_is_outdated(model, command) && command->facts.rule == schedule->timetable.definition.rule;
    return applies ? command->facts.stray_s : 0;
}

/* ---- unlisted declarers ---- */

static struct contract_unlisted *find_unlisted(struct contract_timetable *timetable, const char *name)
{
    for (size_t i = 0; i < timetable->n_unlisted; i++) {
        if (model_text_equal(timetable->unlisted[i].name, name)) {
            return &timetable->unlisted[i];
        }
    }
    return nullptr;
}

/* Removes the unlisted declarer `name`, and all stale ones. */
static void drop_unlisted(struct contract_timetable *timetable, const char *name)
{
    for (size_t i = timetable->n_unlisted; i > 0; i--) {
        struct contract_unlisted *unlisted = &timetable->unlisted[i - 1];
        if (model_text_equal(unlisted->name, name) || is_unlisted_stale(timetable, unlisted)) {
            *unlisted = timetable->unlisted[--timetable->n_unlisted];
        }
    }
}

/* Records a declarer as unlisted. Returns whether anything changed. */
static bool unlist(struct contract_model *model, struct contract_timetable *timetable,
                   const struct contract_declarer *declarer)
{
    const struct contract_unlisted *known = find_unlisted(timetable, declarer->name);
    int64_t day = declarer->seen_wall_ms / DAY_MS;
    if (declarer->is_agent || (known != nullptr && known->day >= day)) {
        return false;
    }
    drop_unlisted(timetable, declarer->name);
    REQUIRE(timetable->n_unlisted < MODEL_UNLISTED);
    timetable->unlisted[timetable->n_unlisted].day = day;
    model_text(timetable->unlisted[timetable->n_unlisted++].name, declarer->name);
    model->counts.unlisted++;
    return true;
}

/* ---- recording ---- */

static bool was_unseen_for_a_day(const struct contract_model *model, const struct contract_declarer *declarer)
{
    return llabs(model->wall_ms - declarer->seen_wall_ms) >= DAY_MS;
}

static struct contract_declarer *longest_unseen(struct contract_timetable *timetable,
                                                const struct contract_declarer *comer)
{
    bool spares_last = !agrees(timetable, comer) && count_agreeing(timetable) == 1;
    struct contract_declarer *oldest = nullptr;
    for (size_t i = 0; i < timetable->n_declarers; i++) {
        struct contract_declarer *declarer = &timetable->declarers[i];
        if (!(spares_last && agrees(timetable, declarer)) &&
            (oldest == nullptr || declarer->seen_wall_ms < oldest->seen_wall_ms)) {
            oldest = declarer;
        }
    }
    return oldest;
}

/* Returns an entry for a new declarer, evicting the longest unseen one if that is allowed. Otherwise returns NULL. */
static struct contract_declarer *make_place(struct contract_model *model, struct contract_timetable *timetable,
                                            const struct contract_declarer *comer, bool is_author)
{
    if (timetable->n_declarers < CONTRACT_DECLARERS) {
        return &timetable->declarers[timetable->n_declarers++];
    }
    struct contract_declarer *oldest = longest_unseen(timetable, comer);
    if (!is_author && !comer->is_outdated && !was_unseen_for_a_day(model, oldest)) {
        return nullptr;
    }
    if (!oldest->is_former && !is_stale(timetable, oldest->seen_wall_ms)) {
        (void)unlist(model, timetable, oldest);
    }
    return oldest;
}

static void supersede_others(struct contract_model *model, struct contract_timetable *timetable)
{
    for (size_t i = 0; i < timetable->n_declarers; i++) {
        struct contract_declarer *other = &timetable->declarers[i];
        model->counts.declarers_superseded += !other->is_agent && !other->is_superseded;
        other->is_superseded = !other->is_agent;
    }
}

size_t model_bytes_of_declarers(const struct contract_timetable *timetable)
{
    size_t bytes = 8 * timetable->n_unlisted;
    for (size_t i = 0; i < timetable->n_declarers; i++) {
        bytes += 24 + strlen(timetable->declarers[i].name);
    }
    return bytes;
}

static enum model_news write_declarer(struct contract_model *model, struct contract_timetable *timetable,
                                      const struct contract_declarer *comer, bool is_author)
{
    struct contract_declarer *entry = find_declarer(timetable, comer->name);
    bool is_known =
        entry != nullptr && model_say_the_same(&entry->definition, &comer->definition) && !entry->is_superseded;
    if (is_known && !entry->is_former && !was_unseen_for_a_day(model, entry) && entry->is_agent == comer->is_agent &&
        entry->is_outdated == comer->is_outdated && !is_author) {
        return NEWS_NONE;
    }
    entry = entry != nullptr ? entry : make_place(model, timetable, comer, is_author);
    if (entry == nullptr && comer->is_agent && find_unlisted(timetable, comer->name) != nullptr) {
        drop_unlisted(timetable, comer->name);
        return NEWS_SEEN;
    }
    if (entry == nullptr) {
        return unlist(model, timetable, comer) ? NEWS_SEEN : NEWS_NONE;
    }
    *entry = *comer;
    if (find_unlisted(timetable, comer->name) != nullptr) {
        drop_unlisted(timetable, comer->name);
    }
    return is_known ? NEWS_SEEN : NEWS_DEFINITION;
}

/* The first agent has come. If scripts have declared the timetable, and no agent has, all declarers become former. */
static void meet_first_agent(struct contract_timetable *timetable)
{
    size_t n_named = timetable->n_unlisted;
    size_t n_agents = 0;
    for (size_t i = 0; i < timetable->n_declarers; i++) {
        n_named += timetable->declarers[i].name[0] != '\0';
        n_agents += timetable->declarers[i].is_agent;
    }
    timetable->has_had_agent = true;
    if (n_named > 0 && n_agents == 0) {
        timetable->n_unlisted = 0;
        for (size_t i = 0; i < timetable->n_declarers; i++) {
            timetable->declarers[i].is_former = true;
        }
    }
}

enum model_news model_record_declarer(struct contract_model *model, struct contract_schedule *schedule,
                                      const struct contract_command *command, struct model_declared declared)
{
    struct contract_timetable *timetable = &schedule->timetable;
    struct contract_declarer comer = {.definition = command->declaration.definition,
                                      .seen_wall_ms = model->wall_ms,
                                      .is_agent = model_is_agent(model, schedule->id, command->body.holder)};
    model_text(comer.name, command->body.holder);
    const struct contract_declarer *entry = find_declarer(timetable, comer.name);
    if (entry != nullptr) {
        comer.statement = entry->statement;
    }
    if (declared.is_kept_out) {
        comer.is_outdated = stray_of(model, schedule, command) != 0 ||
                            (entry != nullptr && entry->is_outdated && has_definition(entry, &comer.definition));
    }
    bool is_author = declared.is_in_force;
    if (is_author && (entry == nullptr || !model_say_the_same(&entry->definition, &comer.definition))) {
        supersede_others(model, timetable);
    }
    size_t most_bytes = model_bytes_of_declarers(timetable) + declared.freed_bytes;
    enum model_news least_news = NEWS_NONE;
    if (comer.is_agent && !timetable->has_had_agent) {
        meet_first_agent(timetable);
        least_news = NEWS_SEEN;
    }
    const struct contract_timetable before = *timetable;
    const struct contract_definition old = entry != nullptr ? entry->definition : comer.definition;
    enum model_news news = write_declarer(model, timetable, &comer, is_author);
    if (model->no_growth && model_bytes_of_declarers(timetable) > most_bytes) {
        *timetable = before;
        return least_news;
    }
    if (!model_say_the_same(&old, &comer.definition)) {
        model_leave_side(model, timetable, &old, &comer.definition);
    }
    timetable->hostless_wall_ms = news == NEWS_NONE || comer.is_agent ? timetable->hostless_wall_ms : 0;
    return news == NEWS_NONE ? least_news : news;
}

bool model_record_statement(struct contract_model *model, const struct contract_command *command)
{
    struct contract_schedule *schedule = command->has_constraints ? model_schedule(model, command->name) : nullptr;
    struct contract_declarer *entry =
        schedule == nullptr ? nullptr : find_declarer(&schedule->timetable, command->body.holder);
    const struct model_statement statement = model_statement_of(&command->constraints);
    if (entry == nullptr || model_text_equal(entry->statement.text, statement.text) ||
        model_is_private(model, command)) {
        return false;
    }
    entry->statement = statement;
    return true;
}

bool model_others_state_otherwise(const struct contract_model *model, const struct contract_schedule *schedule,
                                  const struct contract_command *command)
{
    const struct model_statement own = model_statement_of(&command->constraints);
    bool only_agents = model_is_agent(model, schedule->id, command->body.holder);
    for (size_t i = 0; i < schedule->timetable.n_declarers; i++) {
        const struct contract_declarer *other = &schedule->timetable.declarers[i];
        if (!model_text_equal(other->name, command->body.holder) && other->statement.text[0] != '\0' &&
            !model_text_equal(other->statement.text, own.text) && (other->is_agent || !only_agents) &&
            is_active(model, schedule, other)) {
            return true;
        }
    }
    return false;
}

/* ---- withdrawing ---- */

static bool is_abandoned(const struct contract_model *model, const struct contract_schedule *schedule,
                         const char *holder)
{
    const struct contract_timetable *timetable = &schedule->timetable;
    struct agent_filter up = {.job = schedule->id, .state = "up"};
    size_t n_left = model_count_agents(model, up);
    up.host = holder;
    n_left -= model_count_agents(model, up);
    for (size_t i = 0; i < timetable->n_declarers; i++) {
        n_left += !timetable->declarers[i].is_former && is_active(model, schedule, &timetable->declarers[i]);
    }
    for (size_t i = 0; i < timetable->n_unlisted; i++) {
        n_left += !is_unlisted_stale(timetable, &timetable->unlisted[i]);
    }
    return n_left == 0 && (!timetable->definition.is_enforced || schedule->rolling.is_member);
}

void model_recall_if_orphaned(struct contract_model *model, const struct contract_schedule *schedule)
{
    if (model_is_orphaned(&schedule->timetable)) {
        model_recall_agents(model, schedule->id);
    }
}

/* Removes a declarer. If it was the last active one with the definition in force, and an active agent has another,
 * the inactive declarers of that definition are removed too, so that they don't keep it in force. */
static void withdraw_declarer(const struct contract_model *model, struct contract_schedule *schedule,
                              struct contract_declarer *declarer)
{
    struct contract_timetable *timetable = &schedule->timetable;
    bool was_in_force = agrees(timetable, declarer) && !timetable->definition.is_enforced;
    size_t n_for = 0;
    size_t n_against = 0;
    const struct contract_definition old = declarer->definition;
    remove_declarer(timetable, declarer);
    for (size_t i = 0; i < timetable->n_declarers; i++) {
        const struct contract_declarer *other = &timetable->declarers[i];
        n_for += is_active(model, schedule, other) && agrees(timetable, other);
        n_against += is_active(model, schedule, other) && !agrees(timetable, other) && other->is_agent;
    }
    for (size_t i = timetable->n_declarers; was_in_force && n_for == 0 && n_against > 0 && i > 0; i--) {
        if (agrees(timetable, &timetable->declarers[i - 1])) {
            remove_declarer(timetable, &timetable->declarers[i - 1]);
        }
    }
    model_leave_side(model, timetable, &old, nullptr);
}

void model_withdraw(struct contract_model *model, struct contract_schedule *schedule,
                    const struct contract_command *command, struct contract_answer *answer)
{
    const char *holder = command->body.holder;
    const char *agent = command->presence.agent;
    const struct agent_filter others = {.job = schedule->id, .host = holder, .state = "up", .except = agent};
    if (agent[0] != '\0' && model_count_agents(model, others) > 0) {
        answer->repeated = true;
        return;
    }
    struct contract_declarer *declarer = find_declarer(&schedule->timetable, holder);
    bool is_unlisted = find_unlisted(&schedule->timetable, holder) != nullptr;
    if (declarer != nullptr) {
        withdraw_declarer(model, schedule, declarer);
    }
    if (is_unlisted) {
        drop_unlisted(&schedule->timetable, holder);
    }
    bool was_known = declarer != nullptr || is_unlisted;
    answer->is_timetable_gone = (was_known || agent[0] != '\0') && is_abandoned(model, schedule, holder);
    answer->repeated = !was_known && !answer->is_timetable_gone;
    if (was_known && !answer->is_timetable_gone) {
        model_recall_if_orphaned(model, schedule);
    }
}

void model_forget_declarer(struct contract_model *model, struct contract_schedule *schedule, const char *host)
{
    struct contract_declarer *declarer = find_declarer(&schedule->timetable, host);
    if (declarer != nullptr && declarer->is_agent) {
        withdraw_declarer(model, schedule, declarer);
        model_recall_if_orphaned(model, schedule);
    }
}

/* ---- reading ---- */

void model_note_conflicts(const struct contract_model *model, const struct contract_schedule *schedule,
                          struct contract_notes *notes)
{
    notes->n_conflicts = 0;
    for (size_t i = 0; schedule != nullptr && i < schedule->timetable.n_declarers; i++) {
        if (is_conflict(model, schedule, &schedule->timetable.declarers[i])) {
            notes->conflicts[notes->n_conflicts++] = schedule->timetable.declarers[i].name;
        }
    }
}

/* Whether all current declarers of the schedule are agents. The admin who enforced the timetable is not counted. */
bool model_has_only_agents(const struct contract_model *model, const struct contract_schedule *schedule)
{
    const struct contract_timetable *timetable = &schedule->timetable;
    size_t n_agents = model_count_agents(model, (struct agent_filter){.job = schedule->id});
    size_t n_others = 0;
    for (size_t i = 0; i < timetable->n_declarers; i++) {
        const struct contract_declarer *declarer = &timetable->declarers[i];
        bool is_admin = declarer->name[0] == '\0' && timetable->definition.is_enforced;
        n_agents += declarer->is_agent;
        n_others += !declarer->is_agent && !is_admin && !is_stale(timetable, declarer->seen_wall_ms);
    }
    for (size_t i = 0; i < timetable->n_unlisted; i++) {
        n_others += !is_unlisted_stale(timetable, &timetable->unlisted[i]);
    }
    return n_others == 0 && (n_agents > 0 || timetable->hostless_wall_ms != 0);
}

void model_show_declarers(const struct contract_model *model, const struct contract_schedule *schedule,
                          struct contract_timetable_answer *answer)
{
    for (size_t i = 0; i < schedule->timetable.n_declarers; i++) {
        const struct contract_declarer *declarer = &schedule->timetable.declarers[i];
        if (!is_stale(&schedule->timetable, declarer->seen_wall_ms) || is_active(model, schedule, declarer)) {
            model_text(answer->declarers[answer->n_declarers], declarer->name);
            answer->is_conflict[answer->n_declarers++] = is_conflict(model, schedule, declarer);
        }
    }
}
