/* Runs `baton status` once a minute, as a monitoring script would. When its output changes, `--json` adds the causes' codes. */
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "fleet.h"

enum { COLUMNS = 7, FINDINGS_MAX = JOBS_MAX + MACHINES_MAX + 8 };

static struct {
    char *output; /* the output of the newest probe */
    struct status *status;
    const struct status *recorded;
    bool is_repeated;
    int reads_left; /* of single jobs, in this probe */
} probe;

static void probe_spawn(const char *argument, void (*exited)(void *context, int status, const char *output),
                        void *context)
{
    const struct os_program program = {
        .arguments = (const char *[]){"baton", "status", argument, nullptr},
        .environment = (const char *[]){cluster_endpoints(), "BATON_CLIENT_CONFIG=/dev/null", nullptr},
        .captures_output = true,
        .exited = exited,
        .context = context};
    (void)machine_spawn(&fleet.office, &program);
}

static struct status *status_parse(int exit_code, const char *output)
{
    struct finding findings[FINDINGS_MAX] = {{0}};
    struct status status = {.exit_code = exit_code};
    for (char *rest = text_of(output), *line; (line = strsep(&rest, "\n")) != nullptr;) {
        char *cells[COLUMNS];
        for (int i = 0; i < COLUMNS; i++) {
            cells[i] = strsep(&line, "\t");
            cells[i] = cells[i] != nullptr && strcmp(cells[i], "-") == 0 ? cells[i] + 1 : cells[i];
        }
        if (cells[COLUMNS - 1] != nullptr && strcmp(cells[0], "note") != 0) {
            CHECK(status.finding_count < FINDINGS_MAX);
            findings[status.finding_count++] = (struct finding){.kind = cells[0],
                                                                .name = cells[1],
                                                                .state = cells[2],
                                                                .code = text_of(""),
                                                                .cause = cells[4],
                                                                .next = cells[6]};
            if (strcmp(cells[2], "degraded") == 0) { /* the cause begins with "CODE: " */
                char *cause = text_of(cells[4]);
                findings[status.finding_count - 1].code = strsep(&cause, ":");
            }
        }
    }
    status.findings = copy_of(findings, (status.finding_count + 1) * sizeof *findings);
    return copy_of(&status, sizeof status);
}

static void probe_start(void *arg);

static void probe_record(void)
{
    probe.recorded = probe.status;
    probe.is_repeated = false;
    record((struct journal_entry){.kind = ENTRY_STATUS, .status = probe.status});
    after(draw(50 * SECOND_MS, 60 * SECOND_MS), probe_start, nullptr);
}

/* ---- reading on ---- */

/* Returns the job that the finding's advice shows, if that job has no problem. Otherwise returns NULL. */
static const char *finding_find_healthy_job(const struct finding *finding)
{
    static const char verb[] = "baton status ";
    for (const struct finding *job = probe.status->findings; job->kind != nullptr; job++) {
        if (strstr(finding->next, verb) == finding->next && strcmp(job->name, finding->next + strlen(verb)) == 0 &&
            (strcmp(job->state, "ok") == 0 || strcmp(job->state, "new") == 0)) {
            return job->name;
        }
    }
    return nullptr;
}

static void probe_read_on(struct finding *from);

static void job_read(void *context, int status, const char *output)
{
    (void)status;
    static const char label[] = "\nnext command\t";
    struct finding *finding = context;
    char *step = strstr(text_of(output), label);
    if (step != nullptr) {
        step += strlen(label);
        finding->next = strsep(&step, "\n");
    }
    probe_read_on(step != nullptr ? finding : finding + 1);
}

/* If "Next:" shows a job that has a step but no problem, an operator reads on and takes that step. Puts that step into
 * the finding, so that it is the one that is followed and judged, and then records the probe.
 * Excuse: other-job-first. */
static void probe_read_on(struct finding *from)
{
    while (from->kind != nullptr && finding_find_healthy_job(from) == nullptr) {
        from++;
    }
    if (from->kind == nullptr || probe.reads_left-- == 0) {
        probe_record();
        return;
    }
    probe.output[0] = 0; /* that job's step can change while the overview stays the same */
    probe_spawn(finding_find_healthy_job(from), job_read, from);
}

/* ---- the overview ---- */

/* Copies the cause's code from `jobs` into the finding. Returns false if the job is missing there, or has another state
 * or cause. */
static bool finding_add_code(struct finding *finding, const json_t *jobs)
{
    for (size_t i = 0; i < json_array_size(jobs); i++) {
        const json_t *job = json_array_get(jobs, i);
        if (strcmp(json_string_value(json_object_get(job, "id")), finding->name) == 0) {
            const json_t *cause = json_object_get(job, "cause");
            const char *text = json_string_value(json_object_get(cause, "text"));
            finding->code = text_of(json_string_value(json_object_get(cause, "code")));
            return strcmp(json_string_value(json_object_get(job, "state")), finding->state) == 0 &&
                   (text == nullptr || strstr(finding->cause, text) != nullptr);
        }
    }
    return false;
}

/* If the state changed between `baton status` and `baton status --json`, the outputs disagree and the probe starts
 * over. It does so only once, so that a lasting disagreement is still recorded. */
static void codes_read(void *context, int status, const char *output)
{
    (void)context, (void)status;
    json_t *document = json_loads(output, 0, nullptr);
    bool agrees = document != nullptr;
    for (struct finding *finding = probe.status->findings; finding->kind != nullptr; finding++) {
        if (strcmp(finding->kind, "job") == 0) {
            agrees &= finding_add_code(finding, json_object_get(document, "jobs"));
        }
    }
    json_decref(document);
    probe.output[0] = agrees ? probe.output[0] : 0;
    if (agrees || probe.is_repeated) {
        probe.reads_left = 4 * JOBS_MAX;
        probe_read_on(probe.status->findings);
    } else {
        probe.is_repeated = true;
        probe_start(nullptr);
    }
}

static void probe_read(void *context, int status, const char *output)
{
    (void)context;
    CHECK(WIFEXITED(status));
    if (probe.output != nullptr && strcmp(probe.output, output) == 0 &&
        probe.status->exit_code == WEXITSTATUS(status)) {
        probe_record();
        return;
    }
    free(probe.output);
    probe.output = text_of(output);
    probe.status = status_parse(WEXITSTATUS(status), output);
    if (probe.status->finding_count > 0) {
        probe_spawn("--json", codes_read, nullptr);
    } else {
        probe_record();
    }
}

static void probe_start(void *arg)
{
    (void)arg;
    probe_spawn("--all", probe_read, nullptr);
}

void probes_begin(void)
{
    after(MINUTE_MS, probe_start, nullptr);
}

const struct status *probe_newest(void)
{
    return probe.recorded;
}
