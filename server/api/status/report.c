#include "api/status/report.h"

#include "api/render.h"
#include "api/status/rounds.h"

static int64_t turn_wall_ms(const struct firing_image *turn)
{
    if (turn->token == 0) {
        return turn->planned_s * 1000;
    }
    return turn->ended_wall_ms != 0 ? turn->ended_wall_ms : turn->started_wall_ms;
}

static const char *agent_word(const struct report_row *row)
{
    if (row->host.has_agent) {
        return agent_state_name(row->host.state);
    }
    return row->has_vanished ? "forgotten" : nullptr;
}

static void put_last_result(struct json_writer *json, const struct report_row *row)
{
    const struct round_note *note = &row->note;
    if (!row->has_turn) {
        json_put_null(json, "last_result");
        return;
    }
    bool has_reason = note->reason != FIRING_REASON_NONE && note->result != ROUND_RUNNING;
    json_begin(json, "last_result", '{');
    json_put_word(json, "state", round_result_names[note->result]);
    json_put_instant(json, "at", turn_wall_ms(&row->turn));
    json_put_text_or_null(json, "reason",
                          slice_of(has_reason ? firing_shown_reason(note->reason, note->ttl_refusal) : nullptr));
    if (note->has_exit_code) {
        json_put_signed(json, "exit_code", note->exit_code);
    }
    json_put_flag_if_set(json, "rebooted", row->turn.has_rebooted);
    render_unreported(json, row->turn.is_unreported, row->turn.lacks_result);
    render_outlived_lock(json, &row->turn);
    render_turn_progress(json, note);
    json_end(json, '}');
}

void api_render_report_begin(int64_t wall_ms, struct api_answer *answer)
{
    struct json_writer json = answer_begin(answer, 200);
    json_put_instant(&json, "now", wall_ms);
    json_begin(&json, "rows", '[');
}

void api_render_report_row(const struct report_row *row, struct api_answer *answer)
{
    struct json_writer json = {.text = &answer->body, .follows = answer->body.base[answer->body.len - 1] != '['};
    json_begin(&json, nullptr, '{');
    json_put_text(&json, "job", row->job);
    json_put_text(&json, "host", row->host.name);
    json_put_instant_or_null(&json, "last_success_at", row->success_wall_ms != 0, row->success_wall_ms);
    put_last_result(&json, row);
    json_put_instant_or_null(&json, "last_reboot_at", row->reboot_wall_ms != 0, row->reboot_wall_ms);
    json_put_text_or_null(&json, "agent", slice_of(agent_word(row)));
    json_put_flag(&json, "rebooting", row->host.is_rebooting);
    json_put_flag(&json, "drained", row->host.is_drained);
    json_put_flag(&json, "paused", row->is_paused);
    json_put_flag(&json, "halts", row->halts_job);
    json_put_number_or_null(&json, "stage", row->stage != STAGE_LAST, row->stage);
    json_put_number(&json, "rank", row->rank);
    json_end(&json, '}');
}

void api_render_report_end(const struct report_reader *reader, struct api_answer *answer)
{
    struct json_writer json = {.text = &answer->body};
    json_end(&json, ']');
    json_put_text_or_null(&json, "next", reader->has_more ? name_copy_get(&reader->last) : slice_of(nullptr));
    answer_end(&json);
}
