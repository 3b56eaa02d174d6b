#include "run/spec/keys.h"

#include <string.h>

#include "run/spec/spec.h"
#include "shared/system/text.h"

#define AT(field) offsetof(struct spec, field)

enum { HOUR_MS = 3600000, WEEK_MS = 7 * 24 * HOUR_MS };

const struct key spec_keys[] = {
    {"job", KEY_ID, AT(id), "the job's id, which names its lock", KEY_NO_DEFAULTS, .alias = "schedule",
     .preset_help = "required"},
    {"description", KEY_TEXT, AT(description), "what the job is for; baton status and the dashboard show it",
     KEY_NO_DEFAULTS, .file_most = 1024},
    {"command", KEY_WORDS, AT(command), "the program and its arguments, run without a shell", KEY_NO_DEFAULTS,
     .file_most = SPEC_WORDS_MAX},
    {"shell", KEY_TEXT, AT(line), "a line for a shell, in place of the command", KEY_ONCE, .option = "command",
     .letter = 'c', .placeholder = "LINE"},

    /* the timetable */
    {"cron", KEY_TEXT, AT(cron), "when the job fires, as a cron expression, or up to 8 separated by semicolons",
     KEY_NO_DEFAULTS | KEY_ONCE, .option = "cron", .placeholder = "EXPR", .variable = "BATON_CRON"},
    {"every", KEY_TEXT, AT(every),
     "the job's period, such as 15m, counted from 1970 in UTC, or 2w from 2027-01-03 01:00", KEY_NO_DEFAULTS | KEY_ONCE,
     .option = "every", .placeholder = "DUR", .variable = "BATON_EVERY"},
    {"timezone", KEY_TEXT, AT(timezone), "the IANA time zone of the cron expression", .option = "timezone",
     .placeholder = "ZONE", .variable = "BATON_TIMEZONE", .preset_help = "UTC in a job file, else the host's"},
    {"window", KEY_DURATION, AT(window_ms), "how late a run may start, less its estimate and margin", KEY_IN_REQUEST,
     .given = AT(has_window), .option = "window", .variable = "BATON_WINDOW", .file_most = WEEK_MS,
     .preset_help = "until the next firing; 1h for @at and triggers"},
    {"misfire", KEY_SWITCH, AT(makes_up),
     "run catches up on the latest firing that this host missed; it needs an explicit window",
     .words = {"skip", "run"}},
    {"either_day", KEY_SWITCH, AT(means_either_day),
     "silences a warning about two restricted day fields: true if either may match, false if both must",
     .words = {"false", "true"}},
    {"jitter", KEY_DURATION, AT(jitter_ms), "the longest random delay before the lock request", .file_most = WEEK_MS},

    /* the lock */
    {"estimate", KEY_DURATION, AT(estimate_ms), "how long the command takes", KEY_IN_REQUEST, .option = "estimate",
     .variable = "BATON_ESTIMATE", .file_most = WEEK_MS, .preset_help = "the policy's"},
    {"margin", KEY_DURATION, AT(margin_ms), "spare time, added to the estimate", KEY_IN_REQUEST,
     .given = AT(has_margin), .option = "margin", .variable = "BATON_MARGIN", .file_most = WEEK_MS, .preset = "30s",
     .preset_help = "30s; baton run prefers the policy's"},
    {"ttl", KEY_DURATION, AT(ttl_ms), "how long the lock lasts without renewal", KEY_IN_REQUEST, .option = "ttl",
     .variable = "BATON_TTL", .file_most = WEEK_MS, .preset_help = "depends on the job"},
    {"wait", KEY_DURATION, AT(wait_ms), "how long to wait for a held lock or a full group", KEY_IN_REQUEST,
     .option = "wait", .variable = "BATON_WAIT", .most = HOUR_MS, .too_long = "the service limits waiting to 1h"},
    {"if_blocked", KEY_SWITCH, AT(skips_if_blocked), "skip treats a blocked firing as if it had no window",
     .words = {"wait", "skip"}},
    {"overlap", KEY_MODE, AT(overlap), "while an earlier run goes on, allow starts a firing, and skip skips it",
     KEY_IN_REQUEST, .option = "overlap",
     .words = {[OVERLAP_FORBID] = "forbid", [OVERLAP_ALLOW] = "allow", [OVERLAP_SKIP] = "skip"}},

    /* failures */
    {"attempts", KEY_NUMBER, AT(attempts), "how often one firing may start, on any host; the other hosts stand by",
     KEY_IN_REQUEST | KEY_IN_RUN, .given = AT(has_attempts), .option = "attempts", .variable = "BATON_ATTEMPTS",
     .least = 1, .most = 1000000, .file_most = 100, .preset = "1"},
    {"retry", KEY_NUMBER, AT(retry), "reruns of a failed command on the same host, under the same lock", KEY_IN_RUN,
     .option = "retry", .variable = "BATON_RETRY", .file_most = 100},
    {"retry_delay", KEY_DURATION, AT(retry_delay_ms), "the least time between two starts", KEY_IN_REQUEST | KEY_IN_RUN,
     .option = "retry-delay", .variable = "BATON_RETRY_DELAY", .file_most = WEEK_MS},
    {"success_codes", KEY_EXIT_CODES, AT(success_codes), "the exit codes that count as success, as in 0,1",
     KEY_NULLABLE | KEY_IN_RUN, .option = "success-codes", .placeholder = "CODES", .least = 1, .most = 256,
     .preset = "0"},
    {"expected_every", KEY_DURATION, AT(expected_every_ms),
     "no success for this long is a problem, even in a pause; 0s: no limit", .given = AT(has_expected_every),
     .option = "expected-every", .most = 1000ULL * WEEK_MS, .too_long = "the limit is 7000 days"},
    {"on_failure", KEY_COMMAND, AT(on_failure), "runs on the host whose attempt has failed", .flags = KEY_NULLABLE},

    /* rolling jobs and groups */
    {"hosts", KEY_SWITCH, AT(is_rolling), "run each firing on every host, in turn", KEY_BARE_OPTION,
     .option = "each-host", .words = {"one", "each"}},
    {"parallel", KEY_HOST_COUNT, AT(constraints.parallel), "how many hosts run at a time, as in 2, 25% or all",
     KEY_NEEDS_EACH | KEY_IN_REQUEST, .option = "parallel", .least = 1, .most = 10000, .preset = "1"},
    {"pause", KEY_DURATION, AT(constraints.pause_ms), "the time from the end of one host's turn to the next turn",
     KEY_NEEDS_EACH | KEY_IN_REQUEST, .option = "pause", .most = WEEK_MS, .too_long = "a pause is at most 7 days"},
    {"on_error", KEY_CHOICE, AT(constraints.on_error), "stop halts the other hosts after a failure",
     KEY_NEEDS_EACH | KEY_IN_REQUEST, .option = "on-error", .words = {"stop", "continue"},
     .preset_help = "stop; with parallel all, continue unless you set stage, max_failures or reboot_if"},
    {"max_failures", KEY_HOST_COUNT, AT(constraints.max_failures),
     "how many hosts may fail or be absent without a halt, as in 2 or 10%", KEY_NEEDS_EACH | KEY_IN_REQUEST,
     .given = AT(has_max_failures), .option = "max-failures", .most = 10000, .preset = "0"},
    {"stage", KEY_COMMAND, AT(stage), "a number, or a command that prints one; hosts with a lower stage go first",
     KEY_NEEDS_EACH | KEY_NULLABLE | KEY_OR_NUMBER | KEY_IN_CONDITION | KEY_IN_RUN | KEY_ONCE, .option = "stage",
     .placeholder = "STAGE"},
    {"group", KEY_ID, AT(constraints.group), "share slots, pause and halt with the group's other jobs",
     KEY_NULLABLE | KEY_IN_REQUEST, .option = "group", .placeholder = "NAME"},

    /* conditions */
    {"only_if", KEY_COMMAND, AT(only_if), "ask for the lock only if this check exits with 0",
     KEY_NULLABLE | KEY_IN_CONDITION | KEY_IN_RUN | KEY_ONCE, .option = "only-if"},
    {"skip_if", KEY_COMMAND, AT(skip_if), "skip the firing if this check exits with 0; exit code 1 runs the job",
     KEY_NULLABLE | KEY_IN_CONDITION | KEY_IN_RUN | KEY_ONCE, .option = "skip-if"},
    {"after", KEY_IDS, AT(constraints.after), "wait until these jobs have succeeded, as in backup,dump",
     KEY_NULLABLE | KEY_IN_REQUEST, .option = "after", .placeholder = "JOBS", .most = 8},
    {"limit", KEY_TEXT, AT(limit_name), "wait for a slot of this entry of the top-level limits", .flags = KEY_NULLABLE},

    /* the steps after the command has succeeded */
    {"verify", KEY_COMMAND, AT(verify), "after the command has succeeded, hold the lock until this check exits with 0",
     KEY_NULLABLE | KEY_IN_RUN | KEY_ONCE, .option = "verify"},
    {"verify_timeout", KEY_DURATION, AT(verify_timeout_ms), "how long verify may take to pass, including a reboot",
     KEY_IN_RUN, .option = "verify-timeout", .least = 1000, .most = WEEK_MS, .too_long = "give at most 7d",
     .preset = "15m"},
    {"reboot_if", KEY_COMMAND, AT(reboot_if), "reboot the host after the command if this check exits with 0",
     .flags = KEY_NEEDS_EACH | KEY_NULLABLE | KEY_IN_REQUEST | KEY_IN_RUN | KEY_ONCE},
    {"reboot_command", KEY_COMMAND, AT(reboot_command), "what reboots the host",
     KEY_NEEDS_EACH | KEY_NULLABLE | KEY_IN_RUN | KEY_ONCE, .preset_help = "systemctl reboot"},

    /* the command's process */
    {"user", KEY_TEXT, AT(user), "run as this user, with its groups, HOME, USER and LOGNAME; needs root", KEY_IN_RUN,
     .option = "user", .letter = 'u', .placeholder = "USER"},
    {"directory", KEY_TEXT, AT(directory), "the command's working directory", KEY_IN_RUN, .option = "directory",
     .placeholder = "DIR"},
    {"environment", KEY_CUSTOM,
     .help = "variables for the command, its checks and on_failure, never for the lock request"},
    {"environment_file", KEY_TEXT, AT(environment_file), "a file with more variables, such as secrets",
     KEY_NULLABLE | KEY_IN_CONDITION | KEY_IN_RUN, .file_most = 4095},
    {"max_runtime", KEY_DURATION, AT(max_runtime_ms), "stop the command after this time; 0s: no limit", KEY_IN_RUN,
     .option = "max-runtime", .variable = "BATON_MAX_RUNTIME"},
    {"kill_after", KEY_DURATION, AT(kill_after_ms), "the time from the stop signal to SIGKILL",
     KEY_IN_REQUEST | KEY_IN_RUN, .given = AT(has_kill_after), .option = "kill-after", .letter = 'k',
     .variable = "BATON_KILL_AFTER", .file_most = WEEK_MS, .preset_help = "10s, or a quarter of the TTL if less"},
    {"drain", KEY_DURATION, AT(drain_ms), "how long a running command may continue after the agent gets SIGTERM",
     .given = AT(has_drain), .file_most = WEEK_MS, .crontab_preset = "7d"},
    {"children", KEY_MODE, AT(children), "what happens to background processes that outlive the command", KEY_IN_RUN,
     .option = "children", .words = {[CHILDREN_WAIT] = "wait", [CHILDREN_STOP] = "stop", [CHILDREN_KEEP] = "keep"},
     .crontab_preset = "keep"},
    {"output", KEY_SWITCH, AT(is_labelled), "labelled makes each line of output a log record on standard error",
     KEY_IN_RUN, .option = "output", .variable = "BATON_OUTPUT", .words = {"raw", "labelled"}},
    {"report_output", KEY_SWITCH, AT(reports_output), "send the last lines of a failed attempt to the cluster",
     KEY_BARE_OPTION | KEY_IN_RUN, .option = "report-output", .variable = "BATON_REPORT_OUTPUT",
     .words = {"false", "true"}},
    {"keep_output", KEY_NUMBER, AT(keep_output), "keep the output of this many runs on the host, for baton logs",
     KEY_IN_RUN, .most = 1000, .preset_help = "0"},
    {0},
};
static_assert(_Countof(spec_keys) <= SPEC_KEYS_MAX, "raise SPEC_KEYS_MAX");

bool key_is_named(const struct key *key, const char *name)
{
    return strcmp(key->name, name) == 0 || text_is_same(key->alias, name);
}

const struct key *key_find(const struct key *table, const char *name)
{
    while (table->name != nullptr && !key_is_named(table, name)) {
        table++;
    }
    return table->name != nullptr ? table : nullptr;
}

const char *key_describe_default(const struct key *key)
{
    const char *preset = key->type == KEY_SWITCH || key->type == KEY_MODE ? key->words[0] : key->preset;
    return key->preset_help != nullptr ? key->preset_help : preset;
}
