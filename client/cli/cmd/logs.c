/* baton logs: prints a run's output from this host's archive. The service only says which run is meant, and where it ran. */
#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "cli/api/request.h"
#include "cli/api/suggest.h"
#include "cli/cmd/command.h"
#include "cli/fleet/lookup.h"
#include "lib/result.h"
#include "run/output/archive.h"
#include "shared/time/datetime.h"

#define AGENT_DIRECTORY "/var/lib/baton-agent"
#define CRON_DIRECTORY  "/var/lib/baton-cron"

enum { FOLLOW_MS = 100, START_POLL_MS = 250, START_POLLS = 20, DIRECTORIES = 3, HOSTS_NAMED = 20 };

struct search {
    struct request request;
    const char *job;
    const char *firing; /* the value of --firing; NULL: none */
    struct datetime_span span;
    bool follows;
    bool is_exact; /* a schedule JOB@NAME is another job, not a member of this one */
    char own_directory[PATH_MAX];
    /* Of the last look at the archives. */
    uint64_t token;        /* the run that is wanted; 0: the newest within the span */
    const char *visited;   /* the state directory that is being read */
    const char *directory; /* that of `run`; NULL: none was found */
    struct archive_run run;
    const char *denied; /* a state directory that can't be read; NULL: none */
};

/* ---- this host's files ---- */

static bool is_within(const struct search *search, int64_t at_s)
{
    return at_s >= search->span.first_s && at_s <= search->span.last_s;
}

static void consider(void *context, const struct archive_run *run)
{
    struct search *search = context;
    if (search->is_exact && strcmp(run->schedule, search->job) != 0) {
        return;
    }
    bool is_wanted = search->token != 0 ? run->token == search->token : is_within(search, run->planned_s);
    bool is_of_same = search->directory == search->visited && strcmp(run->schedule, search->run.schedule) == 0;
    if (is_wanted && (search->directory == NULL ||
                      (is_of_same ? run->number > search->run.number : run->token > search->run.token))) {
        search->directory = search->visited;
        search->run = *run;
    }
}

/* Looks where the environment says, and where the packaged unit and that of `baton adopt` keep their state. */
static bool find_file(struct search *search, uint64_t token)
{
    const char *const directories[DIRECTORIES] = {search->own_directory, AGENT_DIRECTORY, CRON_DIRECTORY};
    search->token = token;
    search->directory = NULL;
    for (size_t i = search->own_directory[0] != 0 ? 0 : 1; i < DIRECTORIES; i++) {
        search->visited = directories[i];
        if (!archive_visit(directories[i], search->job, consider, search)) {
            search->denied = directories[i];
        }
    }
    return search->directory != NULL;
}

/* The lock follows the file's creation, so a run has ended only if it was unlocked twice in a row. */
static void print_file(struct search *search)
{
    struct output *output = &search->request.output;
    int fd = archive_open(search->directory, &search->run);
    ssize_t len = fd >= 0 ? 0 : -1;
    bool is_within_line = false;
    for (int idle = 0; len == 0;) {
        char bytes[1 << 16];
        idle = archive_is_running(fd) ? 0 : idle + 1;
        while ((len = read(fd, bytes, sizeof bytes)) > 0) {
            (void)fwrite(bytes, 1, (size_t)len, output->file);
            is_within_line = bytes[len - 1] != '\n';
        }
        if (!search->follows || idle == 2 || !output_flush(output) || !output_is_read(output)) {
            break;
        }
        (void)poll(NULL, 0, FOLLOW_MS);
    }
    if (len < 0) {
        command_complain("can't read the output in %s/output: %s", search->directory, strerror(errno));
        request_fail(&search->request, EXIT_OUTPUT);
    } else if (archive_is_incomplete(fd) && output_flush(output)) {
        (void)fputs(is_within_line ? "\n" : "", stderr);
        command_complain(
            "this output is incomplete, because the disk of %s was full or failed during the run: see the agent's log",
            search->directory);
    }
    if (fd >= 0) {
        (void)close(fd);
    }
}

/* ---- the service's records ---- */

/* A rerun also counts as the firing that it repeats. */
static bool firing_is_wanted(const struct search *search, const json_t *firing)
{
    int64_t at_s;
    return (datetime_parse(result_string(firing, "planned_at"), &at_s) && is_within(search, at_s)) ||
           (datetime_parse(result_string(firing, "rerun_of"), &at_s) && is_within(search, at_s));
}

static uint64_t token_of(const json_t *firing)
{
    return (uint64_t)json_integer_value(json_object_get(firing, "token"));
}

/* The wanted firing that started last, on `host` unless that is NULL. NULL: none. */
static const json_t *last_started(const struct search *search, const json_t *firings, const char *host)
{
    const json_t *last = NULL;
    for (size_t i = 0; i < json_array_size(firings); i++) {
        const json_t *firing = json_array_get(firings, i);
        if (firing_is_wanted(search, firing) && json_is_string(json_object_get(firing, "started_at")) &&
            token_of(firing) > token_of(last) && (host == NULL || result_has_string(firing, "holder", host))) {
            last = firing;
        }
    }
    return last;
}

/* Right after a trigger, the run to follow has yet to start, or to create its file. */
static bool is_about_to_start(struct search *search, const json_t *firings)
{
    const json_t *newest = json_array_get(firings, 0);
    return firing_is_wanted(search, newest) &&
           (result_has_string(newest, "state", "open") ||
            (result_has_string(newest, "state", "running") &&
             result_has_string(newest, "holder", baton_holder(search->request.client)) &&
             !find_file(search, token_of(newest))));
}

/* The ledger of the job, or of this host's part in a rolling one. */
static json_t *read_ledger(struct search *search, const char *schedule, struct baton_result *result)
{
    for (int polls = 1;; polls++) {
        json_t *ledger = NULL;
        char *path = request_path("/schedules/", schedule, "/firings");
        uint64_t timeout_ms = search->request.common.timeout_ms;
        struct baton_call call = {.method = "GET",
                                  .path = path,
                                  .timeout_ms = timeout_ms != 0 ? timeout_ms : REQUEST_PEEK_MS,
                                  .may_repeat = true};
        (void)baton_call(search->request.client, &call, &ledger, result);
        free(path);
        if (!search->follows || polls == START_POLLS ||
            !is_about_to_start(search, json_object_get(ledger, "firings"))) {
            return ledger;
        }
        json_decref(ledger);
        (void)poll(NULL, 0, START_POLL_MS);
    }
}

/* ---- elsewhere ---- */

/* A name that needs quotes would need them twice, and is no host's. */
static const char *as_word(const char *name, const char *placeholder)
{
    return name_is_schedule(name) ? name : placeholder;
}

static void print_ssh(const struct search *search, const json_t *firing)
{
    const char *host = result_string(firing, "holder");
    if (result_has_string(firing, "state", "running")) {
        command_complain("%s is running on %s:", search->job, host);
    } else {
        command_complain("%s ran on %s (%s):", search->job, host, result_string(firing, "state"));
    }
    /* Not wrapped, so that it can be copied. */
    (void)fprintf(stderr, "  ssh %s %sbaton logs %s --firing %s%s\n", as_word(host, "HOST"),
                  geteuid() != 0 ? "sudo " : "", as_word(search->job, "JOB"),
                  as_word(result_string(firing, "planned_at"), "TIME"), search->follows ? " -f" : "");
}

static bool is_elsewhere(const struct search *search, const json_t *firing)
{
    return firing != NULL && !result_has_string(firing, "holder", baton_holder(search->request.client));
}

static void explain_not_kept(const struct search *search)
{
    bool has_own = search->own_directory[0] != 0;
    if (search->denied == NULL) {
        command_complain("this host has kept no output of %s%s%s in %s%s" AGENT_DIRECTORY " or " CRON_DIRECTORY
                         ": the job needs keep_output: N in the agent's file, and this command the agent's "
                         "STATE_DIRECTORY. Nothing is kept while the disk is full (see baton logs --help)",
                         search->job, search->firing != NULL ? " for " : "",
                         search->firing != NULL ? search->firing : "", search->own_directory, has_own ? ", " : "");
    }
}

/* Names the other hosts of a rolling job that have run a wanted firing, and returns their number. Without --firing, those are the
 * hosts that have started in the current round, if any has. None is named if this host has run one, since it then has the same job. */
static size_t print_members(const struct search *search)
{
    json_t *job = request_peek(search->request.client, request_path("/status/", search->job, ""));
    const json_t *firings = json_object_get(job, "recent");
    const char *since = result_string(json_object_get(job, "round"), "planned_at");
    if (search->firing != NULL || strcmp(result_string(last_started(search, firings, NULL), "planned_at"), since) < 0) {
        since = "";
    }
    bool has_run_here = last_started(search, firings, baton_holder(search->request.client)) != NULL;
    size_t count = 0;
    for (size_t i = 0; !has_run_here && i < json_array_size(firings) && count < HOSTS_NAMED; i++) {
        const json_t *firing = json_array_get(firings, i);
        if (firing == last_started(search, firings, result_string(firing, "holder")) &&
            strcmp(result_string(firing, "planned_at"), since) >= 0) {
            print_ssh(search, firing);
            count++;
        }
    }
    json_decref(job);
    return count;
}

/* `firing` is the wanted one in the job's own ledger, or NULL. The service does not know whether a job keeps its output. */
static void explain_absence(const struct search *search, const json_t *firing)
{
    if (is_elsewhere(search, firing)) {
        print_ssh(search, firing);
    } else if (firing != NULL || print_members(search) == 0) {
        explain_not_kept(search);
        return;
    }
    command_complain("a host has the output only if the job sets keep_output: N");
}

/* ---- the command ---- */

/* Only a rolling job has members. If the service doesn't say what the job is, its own files go first. */
static void choose_schedules(struct search *search)
{
    json_t *job = request_peek(search->request.client, request_path("/status/", search->job, ""));
    search->is_exact = true;
    if (json_object_get(job, "id") != NULL) {
        search->is_exact = !result_has_string(json_object_get(job, "constraints"), "hosts", "each");
    } else if (!find_file(search, 0)) {
        search->is_exact = false;
    }
    json_decref(job);
}

/* False: that was reported, with similar names. */
static bool job_is_known(struct search *search)
{
    json_decref(lookup_call(&search->request, &collection_jobs, "GET", "", NULL));
    return search->request.code == 0;
}

static void show(struct search *search)
{
    char schedule[BATON_NAME_MAX + 1];
    const struct datetime_span span = search->span;
    search->span = (struct datetime_span){INT64_MIN, INT64_MAX};
    if (find_file(search, 0)) {
        choose_schedules(search);
    }
    bool has_any = find_file(search, 0);
    search->span = span;
    (void)snprintf(schedule, sizeof schedule, "%s", has_any ? search->run.schedule : search->job);
    struct baton_result result;
    json_t *ledger = read_ledger(search, schedule, &result);
    bool has_answer = (result.status == BATON_OK && json_is_array(json_object_get(ledger, "firings"))) ||
                      request_is_not_found(&result);
    const json_t *firing = last_started(search, json_object_get(ledger, "firings"), NULL);
    if (find_file(search, token_of(firing))) {
        if (!has_answer) {
            command_complain("the service did not say which run was the last, so this is the last one on this host");
        }
        print_file(search);
    } else if (!has_answer && search->denied == NULL && result.status == BATON_OK) {
        command_complain("the response has no firings: check that the endpoint is a baton node");
        request_fail(&search->request, EXIT_UNAVAILABLE);
    } else if (!has_answer && search->denied == NULL) {
        request_report_error(&search->request, &result, ledger);
    } else if (firing != NULL || !has_answer || job_is_known(search)) {
        explain_absence(search, firing);
        if (search->denied != NULL) {
            command_complain("only the agent's user and root can read %s/output: use sudo", search->denied);
        }
        request_fail(&search->request, EXIT_REFUSED);
    }
    json_decref(ledger);
}

static bool read_arguments(struct search *search)
{
    const char *list = getenv("STATE_DIRECTORY");
    if (list != NULL) {
        (void)snprintf(search->own_directory, sizeof search->own_directory, "%.*s", (int)strcspn(list, ":"), list);
    }
    search->job = search->request.arguments.list[0];
    if (search->firing == NULL || datetime_parse_past(search->firing, time(NULL), &search->span)) {
        return true;
    }
    command_complain("--firing: \"%.100s\" is not a day or time such as tuesday, " DATETIME_FORMS, search->firing);
    request_fail(&search->request, EXIT_USAGE);
    return false;
}

int command_logs(int argc, char **argv)
{
    struct search search = {.span = {INT64_MIN, INT64_MAX}};
    const struct option_entry options[] = {
        {"firing", 0, "TIME", "the last run of the firing at this time, or on this day", .text = &search.firing},
        {"follow", 'f', NULL, "go on printing until the run ends", .flag = &search.follows},
        {0},
    };
    const struct usage usage = {
        .name = "logs",
        .arguments = "JOB",
        .about = "Prints the output of a job's last run, with that of its verify check. For a rolling job it is this "
                 "host's\n"
                 "last run. If another host ran it, the command names that host and prints the ssh command.\n"
                 "\n"
                 "The job needs keep_output: N in the agent's file. The files are in the agent's state directory, "
                 "where only\n"
                 "its user and root can read them: $STATE_DIRECTORY, /var/lib/baton-agent or /var/lib/baton-cron.",
        .example = "baton logs backup -f\nbaton logs backup --firing tuesday",
        .exits = "1    the output is on another host, or was not kept",
        .options = options};
    if (request_open(&search.request, &usage, argc, argv) && read_arguments(&search)) {
        show(&search);
    }
    return request_close(&search.request);
}
