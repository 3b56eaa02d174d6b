/* Preparations before the first request: computes how much of the window the command needs, and warns of likely
 * mistakes on the command line. Also has the helpers that read from the service. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/run_defaults.h"
#include "lib/call.h"
#include "lib/result.h"
#include "run/firing/times.h"
#include "run/run.h"
#include "shared/system/errors.h"
#include "shared/time/duration.h"

enum {
    GET_TIMEOUT_MS = 3000,
    GET_WITH_GRANT_MS = 1500, /* the timeout under a grant, which leaves time to confirm or keep it */
    SPREAD_WITHIN_MS = 2000,  /* only a start this close to the planned instant gets a random delay */
};

static enum baton_status get(struct run *run, const char *collection, const char *schedule, const char *rest,
                             json_t **response)
{
    char path[sizeof "/schedules/" + BATON_NAME_MAX + 32];
    *response = nullptr;
    if (!name_is_schedule(schedule)) {
        return BATON_INVALID; /* the acquire will report what is wrong with the id */
    }
    (void)snprintf(path, sizeof path, "/%s/%s%s", collection, schedule, rest);
    struct baton_call call = {.method = "GET", .path = path, .may_repeat = true};
    call.timeout_ms = run->common.timeout_ms != 0 ? run->common.timeout_ms : GET_TIMEOUT_MS;
    if (run->firing.state == FIRING_STARTING || run->firing.state == FIRING_RUNNING) {
        call.timeout_ms = GET_WITH_GRANT_MS;
    }
    control_cancel_calls(&run->control, run->client, 0);
    enum baton_status status = baton_call(run->client, &call, response, nullptr);
    if (status != BATON_OK) {
        json_decref(*response);
        *response = nullptr;
    }
    return status;
}

enum baton_status run_get(struct run *run, const char *rest, json_t **response)
{
    return get(run, "schedules", run->options.schedule, rest, response);
}

json_t *run_get_halt(struct run *run)
{
    json_t *status;
    (void)get(run, "status", run->options.schedule, "", &status);
    json_t *halt = json_incref(json_object_get(status, "halt"));
    json_decref(status);
    return halt;
}

/* Returns the job's estimate plus the margin of its policy. The policy's estimate applies if it is larger. While the
 * service is unavailable, the default margin is used. */
static uint64_t policy_length_ms(struct run *run)
{
    const struct spec *spec = &run->options.spec;
    uint64_t estimate_ms = 0;
    uint64_t margin_ms = RUN_MARGIN_MS;
    json_t *policy;
    (void)get(run, "schedules", spec->is_rolling ? spec->id : run->options.schedule, "", &policy);
    if (policy != nullptr) {
        (void)result_number(policy, "estimated_duration_ms", &estimate_ms);
        (void)result_number(policy, "safety_margin_ms", &margin_ms);
    }
    json_decref(policy);
    return MAX(spec->estimate_ms, estimate_ms) + margin_ms;
}

/* Returns how much of the window the command needs: its estimate plus the margin, and at least the shortest usable TTL.
 * The policy's values are read from the service, unless --margin shows that the caller has supplied them. */
static uint64_t needs_ms(struct run *run)
{
    const struct spec *spec = &run->options.spec;
    uint64_t sum_ms = spec->has_margin ? spec->estimate_ms + spec->margin_ms : policy_length_ms(run);
    return MAX(sum_ms, spec_least_ttl_ms(spec));
}

static bool fit_window(struct run *run)
{
    uint64_t ms = needs_ms(run);
    if (ms > run->options.spec.window_ms) {
        command_complain("--window %s is too short: estimate, margin and the time to stop the command take %s. Give a "
                         "longer window, or a smaller --estimate or --margin",
                         DURATION_TEXT(run->options.spec.window_ms), DURATION_TEXT(ms));
        return false;
    }
    run->firing.last_start_ms = firing_times_last_start_ms(run->firing.window_end_ms, ms);
    return true;
}

void run_refit_window(struct run *run)
{
    if (run->options.spec.window_ms != 0) {
        int64_t last_start_ms = firing_times_last_start_ms(run->firing.window_end_ms, needs_ms(run));
        run->firing.last_start_ms = MIN(run->firing.last_start_ms, last_start_ms);
    }
}

/* Returns the first argument that looks like a redirection, or NULL. In systemd's ExecStart and Kubernetes' args, no
 * shell interprets these. */
static const char *find_redirection(char *const *command)
{
    static const char *const words[] = {"2>&1", ">/dev/null", "2>/dev/null"};
    for (; *command != nullptr; command++) {
        for (size_t i = 0; i < _Countof(words); i++) {
            if (strcmp(*command, words[i]) == 0) {
                return words[i];
            }
        }
    }
    return nullptr;
}

static void warn_of_mistakes(struct run *run)
{
    const struct run_options *options = &run->options;
    if (find_redirection(options->spec.command) != nullptr) {
        run_warn(run, "%s gets \"%s\" as an argument, since no shell reads the command: use -c 'LINE'",
                 options->spec.command[0], find_redirection(options->spec.command));
    }
    if (run->naming.declaration.cron != nullptr && run->naming.timetable.cron.may_be_quartz) {
        run_warn(run, "--cron \"%.200s\": Sunday is 0 or 7 here, but 1 in Quartz. Use weekday names",
                 options->spec.cron);
    }
    if (options->spec.retry_delay_ms > 0 && options->spec.retry == 0 && !options->standby &&
        !run->firing.rules.has_timetable) {
        run_warn(run, "--retry-delay has no effect without --attempts or --retry");
    }
}

/* Returns a short random delay for a host that starts on time, so that the host with the fastest clock doesn't win
 * every firing. */
static uint64_t spread_ms(struct run *run)
{
    if (!run->naming.is_by_clock || llabs((int64_t)clock_wall_ms() - run->firing.planned_ms) > SPREAD_WITHIN_MS) {
        return 0;
    }
    uint64_t most_ms = MIN(run_left_ms(run) / 4, FIRING_SPREAD_MS);
    return firing_times_draw_ms(baton_holder(run->client), run->options.schedule, run->firing.name, most_ms);
}

bool run_prepare(struct run *run)
{
    if (run->options.spec.window_ms != 0 && !fit_window(run)) {
        return false;
    }
    /* With --progress-fd, a supervising program has already checked the job, and spreads its starts. */
    if (run->options.progress_fd == OPTION_ABSENT) {
        warn_of_mistakes(run);
        run->firing.ask_ms = clock_boot_ms() + spread_ms(run);
    }
    return true;
}
