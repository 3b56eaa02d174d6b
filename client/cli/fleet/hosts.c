/* baton hosts and host rm. One host can have several agents. */
#include <stdlib.h>
#include <sys/param.h>
#include <time.h>

#include "base/format/phrase.h"
#include "cli/fleet/fleet.h"
#include "cli/fleet/lookup.h"
#include "lib/result.h"
#include "shared/system/errors.h"
#include "shared/time/datetime.h"
#include "shared/time/duration.h"

enum { NAMES_SHOWN = 2 }; /* the most names in one table cell on a terminal */
enum { PIPED_COLUMNS = 9 };

/* ---- the list ---- */

static const struct show_field list_fields[] = {
    {"HOST", "name", SHOW_TEXT, false},          {"STATE", "state", SHOW_OUTCOME, false},
    {"DRAINED", "drained", SHOW_FLAG, false},    {"VERSION", "version", SHOW_TEXT, true},
    {"JOBS", "job_count", SHOW_NUMBER, false},   {"LAST SEEN", "last_seen_at", SHOW_INSTANT, false},
    {"RUNNING", "running", SHOW_TEXT, false},    {"CANNOT START", "cannot_start", SHOW_TEXT, false},
    {"AGENTS DOWN", "agents", SHOW_TEXT, false}, {"REBOOT", "reboot", SHOW_TEXT, false},
    {nullptr, nullptr, SHOW_TEXT, false},
};

/* Replaces the host's array `key` by a string with the comma-separated names of its items. If `state` is not NULL, only
 * the items in that state are included. */
static void names_flatten(const struct output *output, json_t *host, const char *key, const char *name_key,
                          const char *state)
{
    char *text = nullptr;
    size_t size = 0;
    FILE *list = open_memstream(&text, &size);
    if (list == nullptr) {
        abort();
    }
    const json_t *items = json_object_get(host, key);
    size_t most = output->is_terminal ? NAMES_SHOWN : SIZE_MAX;
    size_t count = 0;
    for (size_t i = 0; i < json_array_size(items); i++) {
        const json_t *item = json_array_get(items, i);
        if ((state == nullptr || result_has_string(item, "state", state)) && count++ < most) {
            (void)fprintf(list, "%s%s", count > 1 ? "," : "", result_string(item, name_key));
        }
    }
    if (count > most) {
        (void)fprintf(list, " +%zu", count - most);
    }
    (void)fclose(list);
    json_object_set_new(host, key, json_string(text));
    free(text);
}

/* Replaces `last_seen_at` by an age such as "5m ago", which needs a narrower column than a timestamp. For a host that
 * is up, the cell stays empty. */
static void last_seen_shorten(json_t *host)
{
    char age[32] = "";
    int64_t at_s;
    if (!result_has_string(host, "state", "up") && datetime_parse(result_string(host, "last_seen_at"), &at_s)) {
        duration_format(duration_coarse((uint64_t)MAX(time(nullptr) - at_s, 0) * 1000), age, sizeof age);
    }
    json_object_set_new(host, "last_seen_at", age[0] != 0 ? json_sprintf("%s ago", age) : json_null());
}

/* If the host is in a phase of a reboot, adds the field "reboot" with a text such as "rebooting since …" or "verifying
 * since …". */
static void reboot_describe(const struct output *output, json_t *host)
{
    static const struct show_field since_field = {"", "phase_since", SHOW_INSTANT, false};
    char since[64];
    (void)show_value(output, &since_field, host, since, sizeof since);
    if (since[0] != 0) {
        json_object_set_new(host, "reboot", json_sprintf("%s since %s", result_string(host, "phase"), since));
    }
}

static void state_add_rejection(json_t *summary, const json_t *host)
{
    const json_t *agents = json_object_get(host, "agents");
    for (size_t i = 0; i < json_array_size(agents); i++) {
        const json_t *agent = json_array_get(agents, i);
        const char *note = json_object_get(agent, "rejected") != nullptr     ? "file rejected"
                           : json_object_get(agent, "over_limit") != nullptr ? "over limit"
                                                                             : nullptr;
        if (note != nullptr) {
            json_object_set_new(summary, "state", json_sprintf("%s, %s", result_string(host, "state"), note));
            return;
        }
    }
}

static json_t *host_summary(const struct output *output, json_t *host)
{
    json_t *summary = json_object();
    json_object_update(summary, host);
    reboot_describe(output, summary);
    names_flatten(output, summary, "running", "schedule_id", nullptr);
    names_flatten(output, summary, "cannot_start", "id", nullptr);
    names_flatten(output, summary, "agents", "name", "down");
    /* A terminal gets a shorter row: an age instead of a timestamp, and no list of down agents if the whole host is
     * down. Its STATE column also notes an agent that has rejected a file or is over a limit. */
    if (output->is_terminal) {
        last_seen_shorten(summary);
        state_add_rejection(summary, host);
        (void)json_object_del(summary, result_has_string(host, "state", "down") ? "agents" : "");
    }
    return summary;
}

static void list_print(struct pages *pages, const char *prefix)
{
    const struct list_layout layout = {
        .fields = list_fields,
        .none = prefix != nullptr
                    ? "no agent has such a job: start one, or remove the job with baton schedule rm --purge"
                    : "no agent has reported; hosts that only use baton run or a library are not listed",
        .base_columns = PIPED_COLUMNS,
        .summarize = host_summary};
    struct request *request = pages->request;
    if (request->common.json) {
        char *text = output_json_text(&request->output, json_object_get(pages->page, "counts"));
        (void)fprintf(request->output.file, "{\"counts\":%s", text);
        free(text);
        pages_print_json(pages, ",");
        (void)fputs(request->code == 0 ? ",\"next\":null}\n" : "", request->output.file);
        return;
    }
    struct listing listing;
    listing_open(&listing, request, &layout);
    for (json_t *host; (host = pages_peek(pages)) != nullptr; pages_advance(pages)) {
        listing_add(&listing, host);
    }
    listing_close(&listing);
}

/* ---- one host ---- */

static void host_print(const struct output *output, const json_t *host)
{
    static const struct show_field fields[] = {
        {"host", "name", SHOW_TEXT, false},       {"state", "state", SHOW_OUTCOME, false},
        {"since", "since", SHOW_INSTANT, false},  {"last seen", "last_seen_at", SHOW_INSTANT, false},
        {"version", "version", SHOW_TEXT, false}, {"drained", "drained", SHOW_YES, false},
        {"reboot", "reboot", SHOW_TEXT, false},   {nullptr, nullptr, SHOW_TEXT, false},
    };
    static const struct {
        const char *title;
        const char *key; /* the host's field, which holds an object or an array of objects or names */
        struct part parts[7];
    } sections[] = {
        {"drain",
         "drain",
         {{"by ", "actor", SHOW_TEXT, ""},
          {"since ", "created_at", SHOW_INSTANT, ""},
          {"until ", "expires_at", SHOW_INSTANT, ""},
          {"because: ", "reason", SHOW_TEXT, ""}}},
        {"agent",
         "agents",
         {{"", "name", SHOW_TEXT, ""},
          {"", "state", SHOW_TEXT, ""},
          {"since ", "since", SHOW_INSTANT, ""},
          {"version ", "version", SHOW_TEXT, ""},
          {"has rejected ", "rejected", SHOW_TEXT, ""},
          {"is over a limit: ", "over_limit", SHOW_TEXT, ""}}},
        {"running",
         "running",
         {{"", "schedule_id", SHOW_TEXT, ""},
          {"token ", "token", SHOW_NUMBER, ""},
          {"since ", "acquired_at", SHOW_INSTANT, ""},
          {"", "phase", SHOW_TEXT, ""}}},
        {"cannot start", "cannot_start", {{"", "id", SHOW_TEXT, ""}, {"", "message", SHOW_TEXT, ""}}},
        {"job", "jobs", {{0}}},
    };
    struct table *table = show_record_open(output);
    show_record_lines(table, output, fields, host);
    for (size_t i = 0; i < _Countof(sections); i++) {
        const json_t *value = json_object_get(host, sections[i].key);
        for (size_t at = 0; at < (json_is_object(value) ? 1 : json_array_size(value)); at++) {
            const json_t *item = json_is_object(value) ? value : json_array_get(value, at);
            char text[2048];
            phrase(output, sections[i].parts, item, text, sizeof text);
            table_cell(table, TABLE_FAINT, sections[i].title);
            table_cell(table, TABLE_PLAIN, json_is_string(item) ? json_string_value(item) : text);
        }
    }
    table_close(table);
}

static void hosts_show(struct request *request, const char *prefix)
{
    if (request->arguments.count == 0) {
        struct pages pages;
        if (collection_list(&pages, request, &collection_hosts, nullptr, prefix)) {
            list_print(&pages, prefix);
        }
        pages_close(&pages);
        return;
    }
    json_t *host = lookup_call(request, &collection_hosts, "GET", "", nullptr);
    if (host != nullptr && !request->common.json) {
        reboot_describe(&request->output, host);
        host_print(&request->output, host);
    }
    request_print(request, host, nullptr);
}

int fleet_hosts(int argc, char **argv)
{
    struct request request;
    const char *prefix = nullptr;
    const struct option_entry options[] = {
        {"prefix", 0, "PREFIX", "list only the hosts that have a job that begins with PREFIX", .text = &prefix},
        {0},
    };
    const struct usage usage = {
        .name = "hosts",
        .arguments = "[HOST]",
        .about =
            "Lists the hosts that run an agent. A host is up, stopped (its agent exited cleanly) or down (no\n"
            "heartbeat for 30s). With HOST, shows its agents and jobs, and why it cannot start some of them.\n"
            "\n"
            "In a pipe, the list has the columns host, state, drained, version, number of jobs, last seen, running\n"
            "jobs, jobs that it cannot start, and agents that are down. A host that reboots for a job has one more.",
        .example = "baton hosts\nbaton hosts db-1",
        .options = options};
    if (request_open(&request, &usage, argc, argv)) {
        hosts_show(&request, prefix);
    }
    return request_close(&request);
}

/* Warns if the host is still up after `host rm`. The request succeeds if the service forgets any of the host's agents,
 * even while another one is up. For example, changing the agent's user leaves a stopped agent behind. */
static void host_warn_if_up(const struct request *request)
{
    const char *name = request->arguments.list[0];
    json_t *host = request_peek(request->client, request_path(collection_hosts.item_path, name, ""));
    if (result_has_string(host, "state", "up")) {
        command_complain("warning: host %s remains, because one of its agents is up: to remove the host, stop that "
                         "agent and repeat this command. An agent that has died counts as up for 30s",
                         name);
    }
    json_decref(host);
}

int fleet_host_rm(int argc, char **argv)
{
    struct request request;
    const struct usage usage = {
        .name = "host rm",
        .records_actor = true,
        .arguments = "HOST",
        .about = "Forgets the agents of a host that are stopped or down, and their declarations. Held locks are\n"
                 "unaffected. A job that has no other host stays no_host until baton schedule rm --purge removes it.",
        .example = "baton host rm db-1"};
    if (request_open(&request, &usage, argc, argv)) {
        request_print(&request, lookup_call(&request, &collection_hosts, "DELETE", "", nullptr), nullptr);
        if (request.code == 0) {
            host_warn_if_up(&request);
        }
    }
    return request_close(&request);
}
