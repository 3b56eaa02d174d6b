/* rounds: renders the rounds of a rolling job, as JSON and as one-line texts. */
#include "api/status/rounds.h"

#include "api/render.h"

const char *const round_result_names[ROUND_RESULTS] = {"succeeded", "skipped", "waiting",
                                                       "running",   "missed",  "failed"};

static struct reboot_obstacle obstacle_of(const struct round_note *note)
{
    return (struct reboot_obstacle){note->obstacle, name_copy_get(&note->awaited)};
}

/* Appends a text such as "waiting to reboot since 01:12 UTC: job backup is still running". */
static void describe_phase(const struct round_note *note, const char *phase, struct buffer *text)
{
    int minute = (int)(note->step_wall_ms % 86400000 / 60000);
    buffer_printf(text, "%s since %02d:%02d UTC", phase, minute / 60, minute % 60);
    if (note->obstacle != REBOOT_AWAITS_NOTHING) {
        buffer_printf(text, ": ");
        describe_reboot_obstacle(obstacle_of(note), text);
    }
}

static void describe_step(const struct round_note *note, struct buffer *text)
{
    switch (note->step) {
    case TURN_VERIFYING:
        describe_phase(note, "verifying", text);
        break;
    case TURN_WAITING_TO_REBOOT:
        describe_phase(note, "waiting to reboot", text);
        break;
    case TURN_REBOOTING:
        describe_phase(note, "rebooting", text);
        break;
    case TURN_UNRETURNED:
        buffer_printf(text, "did not return from its reboot");
        break;
    case TURN_UNKNOWN:
        buffer_printf(text, "may have succeeded before the restore");
        break;
    case TURN_OWES_REPORT:
        buffer_printf(text, "has yet to report its stage");
        break;
    case TURN_AWAITS_STAGE:
        buffer_printf(text, "waits for stage %u", note->awaited_stage);
        break;
    case TURN_AWAITS_REPORT:
        buffer_printf(text, "waits for %.*s to report its stage", SLICE_PRINT(name_copy_get(&note->awaited)));
        break;
    case TURN_AWAITS_REBOOT:
        if (slice_equal(name_copy_get(&note->awaited), name_copy_get(&note->host))) {
            buffer_printf(text, "waits for its own reboot");
        } else {
            buffer_printf(text, "waits for the reboot of %.*s", SLICE_PRINT(name_copy_get(&note->awaited)));
        }
        break;
    case TURN_PLAIN:
        break;
    }
}

void render_turn_progress(struct json_writer *json, const struct round_note *note)
{
    if (note->step != TURN_PLAIN) {
        struct buffer text = {0};
        describe_step(note, &text);
        json_put_text(json, "progress", buffer_slice(&text));
        buffer_close(&text);
    }
}

static const char *const reason_words[FIRING_REASONS] = {[FIRING_REASON_GROUP_FULL] = "window closed",
                                                         [FIRING_REASON_FROZEN] = "paused",
                                                         [FIRING_REASON_UNVERIFIED] = "not verified",
                                                         [FIRING_REASON_STAGE] = "earlier stage unfinished"};

/* Appends a text about one host's turn, such as "db-3 missed: window closed". */
static void describe_note(const struct round_note *note, struct buffer *text)
{
    const struct slice host = name_copy_get(&note->host);
    const char *reason = reason_words[note->reason] != nullptr ? reason_words[note->reason]
                                                               : firing_shown_reason(note->reason, note->ttl_refusal);
    buffer_printf(text, "%.*s ", SLICE_PRINT(host));
    if (note->step != TURN_PLAIN) {
        describe_step(note, text);
        return;
    }
    buffer_printf(text, "%s", note->result == ROUND_SKIPPED ? reason : round_result_names[note->result]);
    if (note->reason == FIRING_REASON_EXIT_CODE) {
        if (note->has_exit_code) {
            buffer_printf(text, ": exit code %d", (int)note->exit_code);
        }
    } else if (note->result != ROUND_SKIPPED && note->reason != FIRING_REASON_NONE) {
        buffer_printf(text, ": ");
        for (; *reason != 0; reason++) {
            buffer_printf(text, "%c", *reason == '_' ? ' ' : *reason);
        }
    }
}

/* Returns the number of hosts that joined the job after the round began, and have no part in it. Returns 0 for a round
 * that an admin started for only one host, or for the hosts that have yet to succeed, because it is not meant to run on
 * all hosts. */
static size_t count_latecomers(const struct round *round)
{
    return round->is_whole ? round->n_late : 0;
}

static void describe_latecomers(const struct round *round, struct buffer *text)
{
    for (size_t i = 0; i < round->n_late && i < ROUND_NOTES; i++) {
        buffer_printf(text, "%s %.*s", i == 0 ? ";" : ",", SLICE_PRINT(name_copy_get(&round->late[i])));
    }
    if (round->n_late > ROUND_NOTES) {
        buffer_printf(text, " and %zu more", round->n_late - ROUND_NOTES);
    }
    buffer_printf(text, " got the job too late");
}

void render_round_text(struct json_writer *json, const char *key, const struct round *round)
{
    if (round->n_hosts == 0) {
        json_put_null(json, key);
        return;
    }
    struct buffer text = {0};
    buffer_printf(&text, "%zu of %zu", round->counts[ROUND_SUCCEEDED], round->n_hosts);
    for (size_t i = 0; i < round->n_notable && i < ROUND_NOTES; i++) {
        buffer_printf(&text, "; ");
        describe_note(&round->notes[i], &text);
        buffer_printf(&text, "%s", round->notes[i].has_left ? " (no longer a host of the job)" : "");
    }
    if (round->n_notable > ROUND_NOTES) {
        buffer_printf(&text, "; and %zu more", round->n_notable - ROUND_NOTES);
    }
    if (round->n_without_result > 0) {
        buffer_printf(&text, "; result not reported by %zu", round->n_without_result);
    }
    if (round->n_rebooted > 0) {
        buffer_printf(&text, "; %zu rebooted", round->n_rebooted);
    }
    if (count_latecomers(round) > 0) {
        describe_latecomers(round, &text);
    }
    json_put_text(json, key, buffer_slice(&text));
    buffer_close(&text);
}

static bool names_paused_host(const struct round *round)
{
    for (size_t i = 0; i < round->n_notable && i < ROUND_NOTES; i++) {
        const struct round_note *note = &round->notes[i];
        if (note->result == ROUND_WAITING && note->reason == FIRING_REASON_FROZEN && note->step == TURN_PLAIN) {
            return true;
        }
    }
    return false;
}

static void put_round_fields(struct json_writer *json, const struct round *round)
{
    const struct firing_image record = {.planned_s = round->key.planned_s, .trigger = round->key.trigger};
    char name[FIRING_NAME_BYTES];
    json_put_text(json, "occurrence", firing_name(&record, name));
    json_put_instant(json, "planned_at", record.planned_s * 1000);
    json_put_instant_or_null(json, "rerun_of", round->rerun_of_s != 0, round->rerun_of_s * 1000);
    json_put_word(json, "state", firing_state_name(round_state(round)));
    render_unreported(json, false, round_state(round) == FIRING_SUCCEEDED && round->n_without_result > 0);
    json_put_number(json, "total", round->n_hosts);
    for (size_t result = 0; result < ROUND_RESULTS; result++) {
        json_put_number(json, round_result_names[result], round->counts[result]);
    }
    if (round->n_rebooted > 0) {
        json_put_number(json, "rebooted", round->n_rebooted);
    }
    if (round->n_retried > 0) {
        json_put_number(json, "retried", round->n_retried);
    }
    if (count_latecomers(round) > 0) {
        json_put_number(json, "late", round->n_late);
    }
    json_put_flag_if_set(json, "paused", names_paused_host(round));
    render_round_text(json, "text", round);
}

void render_round(struct json_writer *json, const char *key, const struct round *round)
{
    if (round->n_hosts == 0) {
        json_put_null(json, key);
        return;
    }
    json_begin(json, key, '{');
    put_round_fields(json, round);
    json_end(json, '}');
}

/* ---- the list of rounds ---- */

void api_render_rounds_begin(struct api_answer *answer)
{
    struct json_writer json = answer_begin(answer, 200);
    json_begin(&json, "rounds", '[');
}

void api_render_rounds_host(const struct round *round, struct slice host, const struct firing_view *firing,
                            struct api_answer *answer)
{
    struct json_writer json = {.text = &answer->body, .follows = answer->body.base[answer->body.len - 1] != '['};
    if (round->n_hosts == 1) {
        json_begin(&json, nullptr, '{');
        json_begin(&json, "hosts", '[');
    }
    json_begin(&json, nullptr, '{');
    json_put_text(&json, "host", host);
    render_firing_fields(&json, firing);
    if (round->latest.has_stage) {
        json_put_number(&json, "stage", round->latest.stage);
    }
    if (!firing->is_result_unknown) { /* otherwise the message says the same */
        render_turn_progress(&json, &round->latest);
    }
    if (round->latest.obstacle != REBOOT_AWAITS_NOTHING) {
        render_reboot_obstacle(&json, obstacle_of(&round->latest));
    }
    json_end(&json, '}');
}

void api_render_rounds_item(const struct round *round, struct api_answer *answer)
{
    struct json_writer json = {.text = &answer->body};
    json_end(&json, ']');
    put_round_fields(&json, round);
    json_end(&json, '}');
}

void api_render_rounds_end(bool has_more, struct api_answer *answer)
{
    struct json_writer json = {.text = &answer->body};
    json_end(&json, ']');
    json_put_flag(&json, "more", has_more);
    answer_end(&json);
}
