/* The problems and notes of a host and its agents. */
#include "problems/host.h"

#include "core/model/instant.h"
#include "core/model/legacy_text.h"
#include "core/status.h"
#include "problems/text.h"

static void add_down_host(struct problem_list *list, const struct host_facts *host)
{
    const struct agent_image *deciding = nullptr;
    const struct agent_facts *down = nullptr;
    for (const struct agent_facts *agent = host->agents; agent < host->agents + host->n_agents; agent++) {
        deciding = agent_deciding(deciding, agent->image);
        if (agent->image->state == AGENT_DOWN &&
            (down == nullptr || agent_deciding(down->image, agent->image) == agent->image)) {
            down = agent;
        }
    }
    if (down == nullptr || host->is_idle) {
        return;
    }
    bool is_down = deciding->state == AGENT_DOWN;
    struct problem *problem = problem_list_add(list, PROBLEM_OF_HOST, host->name, is_down ? "down" : "agent_down");
    for (const struct agent_facts *agent = host->agents; !is_down && agent < host->agents + host->n_agents; agent++) {
        if (agent->image->state == AGENT_DOWN) {
            buffer_printf(&problem->text, "Agent %.*s is down. ", SLICE_PRINT(agent->image->name));
        }
    }
    char seen[INSTANT_TEXT_BYTES];
    instant_render(down->seen_wall_ms / 1000, seen);
    buffer_printf(&problem->text, "No heartbeat since %s.", seen);
    append_cause_of_silence(&problem->text, down->certificate_expired_s);
    problem->since_wall_ms = down->image->since_wall_ms;
    problem->is_absence = true;
    advice_set(&problem->advice, (struct advised_action){ADVISE_HOSTS, .host = host->name});
    if (is_down) {
        advice_set_alternative(&problem->advice, PURPOSE_OF_DRAIN,
                               (struct advised_action){ADVISE_DRAIN, .host = host->name});
    }
}

/* Adds the problem `file_rejected`. Only a repair on the host ends it, so the text lists the steps instead of advising
 * an action. If a cron line that `baton adopt` moved has changed, the agent's own message already has the steps. */
static void add_rejection(struct problem_list *list, const struct agent_facts *facts)
{
    const struct agent_image *agent = facts->image;
    const struct slice text = facts->rejection;
    const struct rejection rejection = agent_rejection(agent);
    bool is_text_shown = slice_equal(text, rejection.text);
    bool is_about_cron = rejection.kind == REJECTION_CRON_CHANGED && is_text_shown;
    if (is_about_cron && agent->state != AGENT_UP) { /* the outdated cron lines run only while the agent is up */
        return;
    }
    struct problem *problem = problem_list_add(list, PROBLEM_OF_HOST, agent->host, "file_rejected");
    problem->since_wall_ms = agent->rejected_wall_ms;
    if (is_about_cron) {
        buffer_printf(&problem->text, "%.*s", SLICE_PRINT(text));
        return;
    }
    buffer_printf(&problem->text, "Agent %.*s has rejected its file, and %s. %.*s", SLICE_PRINT(agent->name),
                  agent->state == AGENT_UP ? "keeps its previous jobs" : "is not running", SLICE_PRINT(text));
    bool is_sentence = text.len > 0 && strchr(".?", text.base[text.len - 1]) != nullptr;
    buffer_printf(&problem->text, "%s Fix the file, check it with `baton agent --check`, and %s the agent.",
                  is_sentence ? "" : ".", agent->state == AGENT_UP ? "reload" : "start");
    if (agent->state != AGENT_UP) {
        advice_set_alternative(&problem->advice,
                               "If that agent is not to run again, so that rolling jobs go on without it",
                               (struct advised_action){ADVISE_HOST_RM, .host = agent->host});
    }
}

static void add_over_limit(struct problem_list *list, const struct agent_facts *facts)
{
    const struct agent_image *agent = facts->image;
    struct problem *problem = problem_list_add(list, PROBLEM_OF_HOST, agent->host, "over_limit");
    problem->since_wall_ms = agent->rejected_wall_ms;
    buffer_printf(&problem->text,
                  "Agent %.*s is over a limit: its jobs run, but the cluster lacks their full list. %.*s",
                  SLICE_PRINT(agent->name), SLICE_PRINT(facts->rejection));
}

static void add_clone(struct problem_list *list, const struct agent_image *agent)
{
    struct problem *problem = problem_list_add(list, PROBLEM_OF_HOST, agent->host, "cloned");
    advice_set(&problem->advice, (struct advised_action){ADVISE_HOSTS, .host = agent->host});
    problem->since_wall_ms = agent->cloned_wall_ms;
    buffer_printf(&problem->text,
                  "Two live agents share this host name and the agent name %.*s, as on cloned machines, so they count "
                  "as one host. Give each machine its own host name, or set BATON_HOLDER.",
                  SLICE_PRINT(agent->name));
}

static void add_wrong_clock(struct problem_list *list, const struct host_facts *host)
{
    for (const struct agent_facts *agent = host->agents; agent < host->agents + host->n_agents; agent++) {
        if (agent->image->state == AGENT_UP && agent->image->clock_error_ms != 0) {
            struct problem *note = problem_list_add_note(list, PROBLEM_OF_HOST, host->name, "host_clock");
            buffer_printf(&note->text, "Its clock is wrong by ");
            append_duration(&note->text, agent->image->clock_error_ms);
            buffer_printf(&note->text, ", so the cluster refuses to start firings by it. Check NTP on %.*s.",
                          SLICE_PRINT(host->name));
            return;
        }
    }
}

struct job_message {
    struct slice job;
    struct slice text;
};

/* Parses the lines "ID MESSAGE" of an agent's report into `messages`, and returns their number. Skips jobs that the
 * client's API token doesn't cover, and shortens JOB@HOST to JOB. */
static size_t read_job_messages(const struct host_facts *host, struct slice lines,
                                struct job_message messages[LIMIT_CANNOT_START])
{
    size_t n = 0;
    for (struct slice id, text; job_messages_next(&lines, &id, &text);) {
        const struct slice job = {.base = id.base, .len = id.len > host->name.len ? id.len - host->name.len - 1 : 0};
        bool is_participant = slice_equal(participant_host(id, job), host->name);
        if (host->shows_job(host->scope, id)) {
            messages[n++] = (struct job_message){is_participant ? job : id, text};
        }
    }
    return n;
}

static void add_unstartable_jobs(struct problem_list *list, const struct host_facts *host, struct slice lines)
{
    struct job_message messages[LIMIT_CANNOT_START];
    size_t n = read_job_messages(host, lines, messages);
    for (const struct job_message *message = messages; message < messages + n; message++) {
        struct problem *note = problem_list_add_note(list, PROBLEM_OF_HOST, host->name, "cannot_start");
        buffer_printf(&note->jobs, "%.*s\n", SLICE_PRINT(message->job));
        buffer_printf(&note->text, "It cannot start %.*s: %.*s", SLICE_PRINT(message->job), SLICE_PRINT(message->text));
        note->root_kind = PROBLEM_OF_JOB;
        buffer_append_slice(&note->root_name, message->job);
    }
}

/* Adds the notes `agent_warning`. Jobs with the same warning, for example from a default in their file, share one
 * note. */
static void add_warnings(struct problem_list *list, const struct host_facts *host, struct slice lines)
{
    struct job_message messages[LIMIT_CANNOT_START];
    bool is_listed[LIMIT_CANNOT_START] = {false};
    size_t n = read_job_messages(host, lines, messages);
    for (size_t first = 0; first < n; first++) {
        if (is_listed[first]) {
            continue;
        }
        struct problem *note = problem_list_add_note(list, PROBLEM_OF_HOST, host->name, "agent_warning");
        for (size_t i = first; i < n; i++) {
            if (slice_equal(messages[i].text, messages[first].text)) {
                is_listed[i] = true;
                buffer_printf(&note->jobs, "%.*s\n", SLICE_PRINT(messages[i].job));
                buffer_printf(&note->text, "%s%.*s", i == first ? "In " : ", ", SLICE_PRINT(messages[i].job));
            }
        }
        buffer_printf(&note->text, ": %.*s", SLICE_PRINT(messages[first].text));
    }
}

void host_add_problems(const struct host_facts *host, struct problem_list *list)
{
    add_down_host(list, host);
    for (const struct agent_facts *agent = host->agents; agent < host->agents + host->n_agents; agent++) {
        if (agent->is_over_limit && agent->image->state == AGENT_UP) {
            add_over_limit(list, agent);
        } else if (!agent->is_over_limit && slice_is_present(agent->image->rejection)) {
            add_rejection(list, agent);
        }
        if (agent->image->state == AGENT_UP && agent_has_clone(agent->image, host->wall_ms)) {
            add_clone(list, agent->image);
        }
    }
}

void host_add_notes(const struct host_facts *host, struct problem_list *list)
{
    add_wrong_clock(list, host);
    for (const struct agent_facts *agent = host->agents; agent < host->agents + host->n_agents; agent++) {
        if (agent->image->state == AGENT_UP) {
            add_unstartable_jobs(list, host, agent->image->cannot_start);
            add_warnings(list, host, agent->image->warnings);
        }
    }
}
