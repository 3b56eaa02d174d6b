/* Finds the jobs that this host cannot start, and what is likely to fail in the other jobs. The heartbeat reports them
 * as `cannot_start` and `warnings`.
 *
 * A check looks for each job's user, environment file, directory and program, after a load and then periodically. It
 * runs as a task on another thread, since a network file system or a directory service can hang. A problem that the
 * check cannot see, such as a missing interpreter, is reported once a start has failed. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "agent/agent.h"
#include "agent/config/program.h"
#include "agent/config/reboot.h"
#include "agent/warnings/commands.h"
#include "lib/result.h"
#include "run/spec/environment_file.h"
#include "shared/system/text.h"

enum {
    CHECK_MS = 10000,
    CHECK_PER_JOB_MS = 10,
    REPORTED_MAX = 16,       /* the service's limit on the entries of each list */
    MESSAGE_BYTES_MAX = 256, /* the service's limit on a message */
};

/* What is known about the jobs' problems on this host. `found` and `failed` are JSON objects that map a schedule id to
 * a message. */
struct obstacles {
    json_t *found;    /* the obstacles that the last check found */
    json_t *failed;   /* the jobs whose last start on this host failed */
    json_t *warnings; /* from the last check: an array of messages for each schedule id that has any */
    uint64_t due_ms;
    struct task *task; /* the running check, whose data is a `struct inspection`; or NULL */
};

struct inspection {
    struct config *config; /* retained */
    json_t *found;
    json_t *warnings;
};

static json_t *message_of(const char *text)
{
    char message[MESSAGE_BYTES_MAX + 1];
    result_clean(message, sizeof message, text);
    result_make_utf8(message);
    return json_string(message);
}

/* ---- the check, on its task's thread ---- */

static bool check_files(const struct config_job *job, const struct user *user, const struct words *file_variables,
                        char why[PROGRAM_WHY_BYTES])
{
    struct stat file;
    if (job->spec.directory != nullptr && !job->is_directory_optional &&
        (stat(job->spec.directory, &file) != 0 || !S_ISDIR(file.st_mode))) {
        (void)snprintf(why, PROGRAM_WHY_BYTES, "there is no such directory as \"%.200s\"", job->spec.directory);
        return false;
    }
    if (job->spec.reboot_if != nullptr && !reboot_can_store(why)) {
        return false;
    }
    const struct program program = program_with_variables(job, file_variables);
    return program_check_for_service(&program, user, why);
}

static bool share_environment_file(const struct config_job *a, const struct config_job *b)
{
    return a->file == b->file && text_is_same(a->spec.environment_file, b->spec.environment_file) &&
           text_is_same(a->spec.user, b->spec.user);
}

static void check_jobs(void *data)
{
    struct inspection *inspection = data;
    const struct config *config = inspection->config;
    struct user *user = nullptr;
    struct environment_file file = {0};
    bool is_file_read = false;
    for (int i = 0; i < config->job_count; i++) {
        const struct config_job *job = &config->jobs[i];
        char why[PROGRAM_WHY_BYTES];
        if (user == nullptr || !text_is_same(job->spec.user, job[-1].spec.user)) {
            user_close(user);
            user = job->spec.user != nullptr ? user_open(job->spec.user, why, sizeof why) : nullptr;
        }
        if (i == 0 || !share_environment_file(job, job - 1)) {
            is_file_read = environment_file_read(&file, job->spec.environment_file, config_job_owner(job), user);
        }
        if (!is_file_read || !config_job_accepts_file(job, &file)) {
            (void)json_object_set_new(inspection->found, job->schedule, message_of(file.message));
        } else if ((job->spec.user != nullptr && user == nullptr) ||
                   (job->checks_expiry && user_has_expired(user, why, sizeof why)) ||
                   !check_files(job, user, &file.variables, why)) {
            (void)json_object_set_new(inspection->found, job->schedule, message_of(why));
        } else if (job->problem == nullptr) {
            json_t *warnings = commands_find_warnings(config, job, user);
            if (json_array_size(warnings) > 0) {
                (void)json_object_set(inspection->warnings, job->schedule, warnings);
            }
            json_decref(warnings);
        }
    }
    user_close(user);
    environment_file_close(&file);
}

/* ---- functions for the loop's thread ---- */

struct obstacles *obstacles_open(void)
{
    struct obstacles *obstacles = calloc(1, sizeof *obstacles);
    if (obstacles == nullptr) {
        return nullptr;
    }
    obstacles->failed = json_object();
    return obstacles;
}

static void inspection_free(void *data)
{
    struct inspection *inspection = data;
    config_close(inspection->config);
    json_decref(inspection->found);
    json_decref(inspection->warnings);
    free(inspection);
}

void obstacles_close(struct obstacles *obstacles)
{
    if (obstacles == nullptr) {
        return;
    }
    task_close(&obstacles->task);
    json_decref(obstacles->found);
    json_decref(obstacles->failed);
    json_decref(obstacles->warnings);
    free(obstacles);
}

void obstacles_reset(struct obstacles *obstacles)
{
    (void)json_object_clear(obstacles->failed);
    obstacles->due_ms = 0;
}

static void list_add_id(const char *id, const char *message, json_t *list)
{
    if (json_array_size(list) < REPORTED_MAX) {
        (void)json_array_append_new(list, json_pack("{s:s, s:o}", "id", id, "message", message_of(message)));
    }
}

/* Adds a message about a job to `list`. Does nothing if `message` is NULL, or if the job did not fit into the
 * heartbeat's list of jobs, since the service accepts messages only about listed jobs. */
static void list_add(const struct agent *agent, int job_index, const char *message, json_t *list)
{
    if (message != nullptr && !agent->job_states[job_index]->is_unlisted) {
        list_add_id(agent->config->jobs[job_index].schedule, message, list);
    }
}

/* Appends the jobs that cannot start to `list`. With `wants_errors`, these are the jobs with an error in their
 * definition, and otherwise those with an obstacle on this host. */
static void list_append(const struct agent *agent, bool wants_errors, json_t *list)
{
    for (int i = 0; i < agent->config->job_count && json_array_size(list) < REPORTED_MAX; i++) {
        const struct config_job *job = &agent->config->jobs[i];
        if (wants_errors) {
            list_add(agent, i, job->problem, list);
        } else if (job->problem == nullptr) {
            const json_t *found = json_object_get(agent->obstacles->found, job->schedule);
            found = found != nullptr ? found : json_object_get(agent->obstacles->failed, job->schedule);
            list_add(agent, i, json_string_value(found), list);
        }
    }
}

static json_t *warnings_list(const struct agent *agent)
{
    json_t *list = json_array();
    size_t most = json_object_size(agent->obstacles->warnings) > 0 ? REPORTED_MAX : 0;
    for (int i = 0; i < agent->config->job_count && json_array_size(list) < most; i++) {
        const json_t *warnings = json_object_get(agent->obstacles->warnings, agent->config->jobs[i].schedule);
        for (size_t k = 0; k < json_array_size(warnings); k++) {
            list_add(agent, i, json_string_value(json_array_get(warnings, k)), list);
        }
    }
    return list;
}

json_t *obstacles_report(const struct agent *agent)
{
    json_t *list = json_array();
    list_append(agent, true, list);
    list_append(agent, false, list);
    json_t *kept = agent->kept_jobs;
    for (void *at = json_object_iter(kept); at != nullptr; at = json_object_iter_next(kept, at)) {
        list_add_id(json_object_iter_key(at), result_string(json_object_iter_value(at), "problem"), list);
    }
    return json_pack("{s:o, s:o}", "cannot_start", list, "warnings", warnings_list(agent));
}

void obstacles_record_attempt(struct agent *agent, const char *schedule, const struct outcome *attempt)
{
    struct obstacles *obstacles = agent->obstacles;
    bool was_failed = json_object_del(obstacles->failed, schedule) == 0;
    if (attempt->run == RUN_ABANDONED) {
        (void)json_object_set_new(obstacles->failed, schedule, message_of(attempt->text));
        /* After the job's first failed start, run the check at once. If that check finds the cause, a later check can
         * notice that the cause is gone, and end the report. */
        obstacles->due_ms = was_failed ? obstacles->due_ms : 0;
    } else if (!was_failed) {
        return;
    }
    sync_amend_heartbeat(agent->sync, obstacles_report(agent));
}

/* Stores the result of a check, and updates the heartbeat. If the previous check found an obstacle for a job, that
 * obstacle is taken to explain the job's failed start, and the entry in `failed` is deleted. The job is then reported
 * only for as long as the checks find an obstacle. */
static void apply_result(struct agent *agent, const struct inspection *inspection)
{
    struct obstacles *obstacles = agent->obstacles;
    for (int i = 0; i < agent->config->job_count; i++) {
        const char *schedule = agent->config->jobs[i].schedule;
        agent_find_job_state(agent, schedule)->cannot_start = json_object_get(inspection->found, schedule) != nullptr;
        if (json_object_get(obstacles->found, schedule) != nullptr) {
            (void)json_object_del(obstacles->failed, schedule);
        }
    }
    visits_touch_all(&agent->visits);
    json_decref(obstacles->found);
    obstacles->found = json_incref(inspection->found);
    json_decref(obstacles->warnings);
    obstacles->warnings = json_incref(inspection->warnings);
    sync_amend_heartbeat(agent->sync, obstacles_report(agent));
}

uint64_t obstacles_work(struct agent *agent)
{
    struct obstacles *obstacles = agent->obstacles;
    uint64_t now_ms = agent->now.boot_ms;
    struct inspection *inspection = task_result(obstacles->task);
    if (inspection != nullptr) {
        if (inspection->config == agent->config) {
            apply_result(agent, inspection);
        }
        task_close(&obstacles->task);
    }
    if (obstacles->task == nullptr && now_ms >= obstacles->due_ms) {
        obstacles->due_ms = now_ms + CHECK_MS + (uint64_t)agent->config->job_count * CHECK_PER_JOB_MS;
        inspection = malloc(sizeof *inspection);
        if (inspection != nullptr) {
            *inspection = (struct inspection){config_retain(agent->config), json_object(), json_object()};
        }
        obstacles->task = task_start(agent->tasks, (struct task_work){"the users, directories and programs of the jobs",
                                                                      check_jobs, inspection_free, inspection});
    }
    return obstacles->task != nullptr ? UINT64_MAX : obstacles->due_ms - now_ms;
}
