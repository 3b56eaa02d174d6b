/* baton logs: prints a run's output from this host's archive (`keep_output`). The service does not store the output. It
 * is queried only to identify the run and the host that ran it. */
#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/api/request.h"
#include "cli/api/round_pages.h"
#include "cli/api/suggest.h"
#include "cli/cmd/command.h"
#include "cli/cmd/logs_remote.h"
#include "cli/cmd/logs_time.h"
#include "cli/fleet/firing_name.h"
#include "cli/fleet/lookup.h"
#include "cli/fleet/period.h"
#include "lib/result.h"
#include "run/output/archive.h"
#include "shared/time/datetime.h"

#define AGENT_DIRECTORY "/var/lib/baton-agent"
#define CRON_DIRECTORY  "/var/lib/baton-cron"

enum { FOLLOW_MS = 100, START_POLL_MS = 250, START_POLLS = 20, DIRECTORIES = 3, HOSTS_NAMED = 20, RUNS_LISTED = 20 };

struct search {
    struct request request;
    const char *job;
    struct logs_time time; /* the value of --firing */
    bool follows;
    /* Whether to ignore the output files of schedules named JOB@NAME. They belong to this job only if it is a rolling
     * job. */
    bool is_exact;
    char own_directory[PATH_MAX];
    const char *kept_in; /* the state directory with the job's newest output; NULL if there is none */
    /* The input and the results of the latest `find_file`. */
    uint64_t token;        /* fencing token of the wanted run; 0 for the newest run planned within `time` */
    const char *visited;   /* the state directory that is being read */
    const char *directory; /* the state directory that contains `run`; NULL if no run was found */
    struct archive_run run;
    const char *denied; /* a state directory that can't be read; NULL if there is none */
};

/* ---- this host's files ---- */

static void consider(void *context, const struct archive_run *run)
{
    struct search *search = context;
    if (search->is_exact && strcmp(run->schedule, search->job) != 0) {
        return;
    }
    bool is_wanted =
        search->token != 0 ? run->token == search->token : logs_time_contains(&search->time, run->planned_s);
    bool is_of_same = search->directory == search->visited && strcmp(run->schedule, search->run.schedule) == 0;
    if (is_wanted && (search->directory == nullptr ||
                      (is_of_same ? run->number > search->run.number : run->token > search->run.token))) {
        search->directory = search->visited;
        search->run = *run;
    }
}

/* Looks for the output of the run with `token`, or if that is 0, of the newest run planned within `search->time`.
 * Searches $STATE_DIRECTORY, and the state directories of the packaged agent and of the agent of `baton adopt`. On
 * success, sets `search->directory` and `search->run`. */
static bool find_file(struct search *search, uint64_t token)
{
    const char *const directories[DIRECTORIES] = {search->own_directory, AGENT_DIRECTORY, CRON_DIRECTORY};
    search->token = token;
    search->directory = nullptr;
    for (size_t i = search->own_directory[0] != 0 ? 0 : 1; i < DIRECTORIES; i++) {
        search->visited = directories[i];
        if (!archive_visit(directories[i], search->job, consider, search)) {
            search->denied = directories[i];
        }
    }
    return search->directory != nullptr;
}

/* Prints the file of `search->run`, and with --follow continues until the run ends. The writer keeps the file locked
 * during the run, but takes the lock only after creating the file. So the run counts as ended only when two polls in a
 * row find the file unlocked. */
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
        (void)poll(nullptr, 0, FOLLOW_MS);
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

/* Whether the newest of `firings` is the wanted one and is about to produce output: it has not started yet, or it runs
 * on this host but has no output file yet. That is normal right after a trigger. */
static bool is_about_to_start(struct search *search, const json_t *firings)
{
    const json_t *newest = json_array_get(firings, 0);
    return logs_time_match(&search->time, newest) != MATCH_NONE &&
           (result_has_string(newest, "state", "open") ||
            (result_has_string(newest, "state", "running") &&
             result_has_string(newest, "holder", baton_holder(search->request.client)) &&
             !find_file(search, logs_token_of(newest))));
}

/* Reads the firings of `schedule`, which is the job itself, or JOB@HOST for this host's part of a rolling job. With
 * --follow, polls for a few seconds while the wanted run is about to start. */
static json_t *read_ledger(struct search *search, const char *schedule, struct baton_result *result)
{
    for (int polls = 1;; polls++) {
        json_t *ledger = nullptr;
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
        (void)poll(nullptr, 0, START_POLL_MS);
    }
}

/* ---- output that is not on this host ---- */

/* Returns `name` if it is safe in a shell command without quotes, and otherwise `placeholder`. Any other name would
 * need two levels of quoting in the printed ssh or kubectl command, and is not a real host's name anyway. */
static const char *as_word(const char *name, const char *placeholder)
{
    return name_is_schedule(name) ? name : placeholder;
}

static void print_location(const struct search *search, const json_t *firing)
{
    const char *host = result_string(firing, "holder");
    if (result_has_string(firing, "state", "running")) {
        command_complain("%s is running on %s:", search->job, host);
    } else {
        command_complain("%s ran on %s (%s):", search->job, host, result_string(firing, "state"));
    }
    /* A planned time also works while the cluster is unreachable. But a trigger may share its second with others. */
    bool is_planned = logs_time_match(&search->time, firing) == MATCH_PLANNED &&
                      !firing_name_is_trigger(result_string(firing, "occurrence"));
    char command[3 * BATON_NAME_MAX];
    (void)snprintf(command, sizeof command, "baton logs %s --firing %s%s", as_word(search->job, "JOB"),
                   as_word(result_string(firing, is_planned ? "planned_at" : "started_at"), "TIME"),
                   search->follows ? " -f" : "");
    logs_remote_print(search->request.client, as_word(host, "HOST"), command);
}

static bool is_elsewhere(const struct search *search, const json_t *firing)
{
    return firing != nullptr && !result_has_string(firing, "holder", baton_holder(search->request.client));
}

static void explain_not_kept(const struct search *search)
{
    bool has_own = search->own_directory[0] != 0;
    if (search->kept_in != nullptr) {
        command_complain(
            "this host has no output of %s for %s: it has not run it, keep_output has deleted it, or the disk was full",
            search->job, search->time.text != nullptr ? search->time.text : "the last firing");
    } else if (search->denied == nullptr) {
        command_complain("this host has kept no output of %s%s%s in %s%s" AGENT_DIRECTORY " or " CRON_DIRECTORY
                         ": the job needs keep_output: N in the agent's file, and this command the agent's "
                         "STATE_DIRECTORY. Nothing is kept while the disk is full (see baton logs --help)",
                         search->job, search->time.text != nullptr ? " for " : "",
                         search->time.text != nullptr ? search->time.text : "", search->own_directory,
                         has_own ? ", " : "");
    }
}

/* Returns a new array of the started turns of a rolling job that match --firing. They come from the newest page of
 * rounds that has a match. Without --firing, they come from the newest round in which a turn has started. */
static json_t *read_turns(struct search *search)
{
    json_t *wanted = json_array();
    struct round_pages pages = {.request = &search->request, .job = search->job};
    for (const json_t *rounds; json_array_size(wanted) == 0 && (rounds = round_pages_next(&pages)) != nullptr;) {
        for (size_t i = 0;
             i < json_array_size(rounds) && (search->time.text != nullptr || json_array_size(wanted) == 0); i++) {
            const json_t *turns = json_object_get(json_array_get(rounds, i), "hosts");
            for (size_t k = 0; k < json_array_size(turns); k++) {
                json_t *turn = json_array_get(turns, k);
                if (json_is_string(json_object_get(turn, "started_at")) &&
                    logs_time_match(&search->time, turn) != MATCH_NONE) {
                    (void)json_array_append(wanted, turn);
                }
            }
        }
    }
    round_pages_close(&pages);
    return wanted;
}

/* For a rolling job: `firings` are the turns that the user asked for. Prints how to read the output on each of their
 * hosts, and returns the number of hosts printed. If this host ran one of the turns, prints nothing and returns 0, so
 * that the caller explains why the output is missing here. */
static size_t print_participants(const struct search *search, const json_t *firings)
{
    bool has_run_here = logs_time_select(&search->time, firings, baton_holder(search->request.client)) != nullptr;
    size_t count = 0;
    for (size_t i = 0; !has_run_here && i < json_array_size(firings) && count < HOSTS_NAMED; i++) {
        const json_t *firing = json_array_get(firings, i);
        if (firing == logs_time_select(&search->time, firings, result_string(firing, "holder"))) {
            print_location(search, firing);
            count++;
        }
    }
    return count;
}

/* Whether the service knows the job. If not, reports an error that suggests similar names. */
static bool job_is_known(struct search *search)
{
    json_decref(lookup_call(&search->request, &collection_jobs, "GET", "", nullptr));
    return search->request.code == 0;
}

/* Explains why this host does not have the wanted output. `firing` is the service's record of the wanted firing, or
 * NULL if none was found, as for a rolling job that ran elsewhere. `has_answer` is false if the job's firings could not
 * be read. The service does not know whether a job keeps its output, so another host may not have it either. */
static void explain_absence(struct search *search, const json_t *firing, bool has_answer)
{
    json_t *turns = firing == nullptr && has_answer ? read_turns(search) : nullptr;
    bool has_trace = firing != nullptr || json_array_size(turns) > 0 || search->kept_in != nullptr;
    if (is_elsewhere(search, firing)) {
        print_location(search, firing);
    }
    if (is_elsewhere(search, firing) || print_participants(search, turns) > 0) {
        command_complain("a host has the output only if the job sets keep_output: N");
    } else if (has_trace || !has_answer || job_is_known(search)) {
        explain_not_kept(search);
    }
    json_decref(turns);
}

/* ---- suggestions of other runs ---- */

static void print_choice(const char *instant, const json_t *record)
{
    char local[32] = "";
    int64_t at_s;
    if (datetime_parse(instant, &at_s)) {
        datetime_format_local(at_s, local, sizeof local);
    }
    (void)fprintf(stderr, "  --firing %s  (%s here, %s)\n", as_word(instant, "TIME"), local,
                  as_word(result_string(record, "state"), "planned"));
}

/* If --firing gave the start time of the run `shown` in local time, lists the other runs that match the same time. That
 * can be a run that started in the same second, or a later attempt at a firing that was planned for that second. */
static void name_other_runs(const struct search *search, const json_t *records, const json_t *shown)
{
    if (logs_time_match(&search->time, shown) != MATCH_COPIED ||
        result_has_string(shown, "started_at", search->time.text)) {
        return;
    }
    for (size_t i = 0; i < json_array_size(records); i++) {
        const json_t *record = json_array_get(records, i);
        if (record != shown && logs_token_of(record) != 0 && logs_time_match(&search->time, record) >= MATCH_PLANNED) {
            command_complain("another run also has this time:");
            print_choice(result_string(record, "started_at"), record);
        }
    }
}

struct kept_runs {
    const char *schedule;
    size_t count;
    struct archive_run newest[RUNS_LISTED + 1]; /* newest first; the extra slot takes a run that drops off the list */
};

static void kept_runs_add(void *context, const struct archive_run *run)
{
    struct kept_runs *kept = context;
    if (strcmp(run->schedule, kept->schedule) != 0) {
        return;
    }
    size_t place = kept->count < RUNS_LISTED ? kept->count : RUNS_LISTED;
    for (; place > 0 && kept->newest[place - 1].number < run->number; place--) {
        kept->newest[place] = kept->newest[place - 1];
    }
    kept->newest[place] = *run;
    kept->count++;
}

/* Lists the runs whose output this host has, each as a --firing option. The option has the run's start time if the
 * service has a record of the run, and otherwise its planned time. */
static void list_kept(const struct search *search, const char *schedule, const json_t *records)
{
    struct kept_runs kept = {.schedule = schedule};
    (void)archive_visit(search->kept_in, schedule, kept_runs_add, &kept);
    command_complain("this host has the output of these runs:");
    for (size_t i = 0; i < kept.count && i < RUNS_LISTED; i++) {
        const json_t *record = logs_find_token(records, kept.newest[i].token);
        json_t *planned = field_instant_new(kept.newest[i].planned_s);
        print_choice(record != nullptr ? result_string(record, "started_at") : json_string_value(planned), record);
        json_decref(planned);
    }
    if (kept.count > RUNS_LISTED) {
        (void)fprintf(stderr, "  and %zu older ones\n", kept.count - RUNS_LISTED);
    }
}

/* ---- the command ---- */

/* Sets `is_exact`, which decides whether the output files of JOB@HOST are ignored. They count only if the job's status
 * says that it is a rolling job. If the status can't be read, they count only if this host has no file of JOB
 * itself. */
static void choose_schedules(struct search *search)
{
    json_t *job = request_peek(search->request.client, request_path("/status/", search->job, ""));
    search->is_exact = true;
    if (json_object_get(job, "id") != nullptr) {
        search->is_exact = !result_has_string(json_object_get(job, "constraints"), "hosts", "each");
    } else if (!find_file(search, 0)) {
        search->is_exact = false;
    }
    json_decref(job);
}

static void show(struct search *search)
{
    char schedule[BATON_NAME_MAX + 1];
    const struct logs_time wanted = search->time;
    search->time = (struct logs_time){0};
    if (find_file(search, 0)) {
        choose_schedules(search);
    }
    bool has_any = find_file(search, 0);
    search->time = wanted;
    search->kept_in = search->directory;
    (void)snprintf(schedule, sizeof schedule, "%s", has_any ? search->run.schedule : search->job);
    struct baton_result result;
    json_t *ledger = read_ledger(search, schedule, &result);
    bool has_answer = (result.status == BATON_OK && json_is_array(json_object_get(ledger, "firings"))) ||
                      request_is_not_found(&result);
    json_t *records = json_object_get(ledger, "firings");
    if (records != nullptr && wanted.text != nullptr) {
        json_t *runs = request_peek(search->request.client, request_path("/schedules/", schedule, "/runs"));
        logs_add_attempts(records, json_object_get(runs, "runs"));
        json_decref(runs);
    }
    const json_t *firing = logs_time_select(&search->time, records, nullptr);
    if (find_file(search, logs_token_of(firing))) {
        if (!has_answer) {
            command_complain("the service did not say which run was the last, so this is the last one on this host");
        }
        print_file(search);
        name_other_runs(search, records, firing);
    } else if (!has_answer && search->denied == nullptr && result.status == BATON_OK) {
        command_complain("the response has no firings: check that the endpoint is a baton node");
        request_fail(&search->request, EXIT_UNAVAILABLE);
    } else if (!has_answer && search->denied == nullptr) {
        request_report_error(&search->request, &result, ledger);
    } else {
        explain_absence(search, firing, has_answer);
        if (search->denied != nullptr) {
            command_complain("only the agent's user and root can read %s/output: use sudo", search->denied);
        }
        request_fail(&search->request, EXIT_REFUSED);
    }
    if (has_any && search->directory == nullptr) {
        list_kept(search, schedule, records);
    }
    json_decref(ledger);
}

static bool read_arguments(struct search *search)
{
    period_warn_of_zone(search->time.text);
    const char *list = getenv("STATE_DIRECTORY");
    if (list != nullptr) {
        (void)snprintf(search->own_directory, sizeof search->own_directory, "%.*s", (int)strcspn(list, ":"), list);
    }
    search->job = search->request.arguments.list[0];
    if (search->time.text == nullptr || firing_name_parse(search->time.text, &search->time.span)) {
        return true;
    }
    request_fail(&search->request, EXIT_USAGE);
    return false;
}

int command_logs(int argc, char **argv)
{
    struct search search = {0};
    const struct option_entry options[] = {
        {"firing", 0, "TIME",
         "the run with this START in baton history, or the last one that was\nplanned for this time or day, or that of "
         "a trigger such as trigger-7",
         .text = &search.time.text},
        {"follow", 'f', nullptr, "go on printing until the run ends", .flag = &search.follows},
        {0},
    };
    const struct usage usage = {
        .name = "logs",
        .arguments = "JOB",
        .about =
            "Prints the output of a job's last run, with that of its verify check. For a rolling job it is this "
            "host's\n"
            "last run. If another host ran it, the command names that host and prints the ssh or kubectl command.\n"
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
