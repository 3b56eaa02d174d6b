#include "contract_show_fleet.h"

#include <string.h>

static void show_lines(struct contract_text *text, const char *name, const char *lines)
{
    for (const char *end; (end = strchr(lines, '\n')) != nullptr; lines = end + 1) {
        text_piece(text, name, (struct contract_piece){lines, (size_t)(end - lines)});
    }
}

static void show_report(struct contract_text *text, const struct contract_agent_report *report)
{
    text_piece(text, "version", piece_of(report->version));
    text_number(text, "forget_after_ms", report->forget_after_ms);
    show_lines(text, "job", report->jobs);
    show_lines(text, "cannot_start", report->cannot_start);
    text_piece(text, "definitions", piece_of(report->definitions));
    text_piece(text, "rejected", piece_of(report->rejection));
    text_number(text, "instance", report->instance);
}

void show_presence(struct contract_text *text, const struct contract_presence *presence)
{
    text_piece(text, "agent", piece_of(presence->agent));
    if (presence->report.forget_after_ms != 0) {
        text_flag(text, "the revision of", presence->is_short);
        show_report(text, &presence->report);
        text_flag(text, "stopping", presence->is_stopping);
        text_flag(text, "displaced", presence->is_displaced);
        text_flag(text, "keeps its report", presence->keeps_report);
        text_piece(text, "prefix", piece_of(presence->prefix));
        text_number(text, "max_agents", presence->max_agents);
        text_number(text, "max_host_agents", presence->max_host_agents);
        text_number(text, "max_listed_jobs", presence->max_listed_jobs);
    }
    text_flag(text, "forgets", presence->forgets);
    if (presence->last_seen_wall_ms != 0) {
        text_instant(text, "last_seen_at", presence->last_seen_wall_ms);
    }
}

void show_fleet_notes(struct contract_text *text, const struct contract_shown_fleet_notes *notes)
{
    if (notes->revision != 0) {
        text_number(text, "revision", notes->revision);
        text_number(text, "declare_epoch", notes->declare_epoch);
    }
    text_flag(text, "drained", notes->is_drained);
    if (notes->n_forgotten != 0) {
        text_number(text, "forgotten", notes->n_forgotten);
    }
    text_flag(text, "has more", notes->has_more);
}

void show_host(struct contract_text *text, struct contract_piece name)
{
    text_piece(text, "host", name);
    text_add(text, "\n");
}

void show_agent(struct contract_text *text, const struct contract_agent *agent)
{
    text_piece(text, " agent", piece_of(agent->name));
    text_piece(text, "of", piece_of(agent->host));
    text_instant(text, agent->state, agent->since_wall_ms);
    text_number(text, "up_index", agent->up_index);
    text_instant(text, "seen_at", agent->seen_wall_ms);
    text_instant(text, "last_down_at", agent->last_down_wall_ms);
    text_instant(text, "rejected_at", agent->rejected_wall_ms);
    text_instant(text, "cloned_at", agent->cloned_wall_ms);
    text_instant(text, "clone_seen_at", agent->clone_seen_wall_ms);
    show_report(text, &agent->report);
    text_add(text, "\n");
}

void show_notifier(struct contract_text *text, struct contract_piece state)
{
    text_piece(text, " notifier", state);
    text_add(text, "\n");
}
