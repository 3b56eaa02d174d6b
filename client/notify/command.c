/* Parses the command line of `baton notify`, and then runs the notifier, which sends alerts about jobs, hosts and the
 * cluster. With --test, it sends a sample message instead. */
#include "notify/command.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/global_options.h"
#include "lib/client.h"
#include "lib/result.h"
#include "notify/notifier.h"
#include "shared/system/errors.h"

enum {
    SETTLE_MS = 300000,
    WEBHOOK_TIMEOUT_MS = 10000,
    COMMAND_TIMEOUT_MS = 30000,
    SEND_TIMEOUT_MAX_MS = 600000,
    SERVICE_TIMEOUT_MS = 5000,
};

struct notify_options {
    struct common common;
    const char *webhook_file;
    const char *format;
    const char *command;
    const char *heartbeat_file;
    const char *name;
    const char *prefix;
    const char *dashboard;
    uint64_t after;
    uint64_t settle_ms;
    uint64_t remind_ms;
    uint64_t send_timeout_ms;
    bool is_test;
};

static int notify_parse(struct notify_options *given, int argc, char **argv)
{
    *given = (struct notify_options){.after = 1, .settle_ms = SETTLE_MS, .send_timeout_ms = OPTION_ABSENT};
    const struct option_entry options[] = {
        {"webhook-file", 0, "FILE", "post to the URL in this file", .text = &given->webhook_file,
         .variable = "BATON_NOTIFY_WEBHOOK_FILE"},
        {"format", 0, "NAME",
         "of the webhook: slack, discord, teams, google-chat or text\n(default: by the URL, else slack)",
         .text = &given->format, .variable = "BATON_NOTIFY_FORMAT"},
        {"command", 0, "LINE",
         "run this shell command with the text as its input,\nand the first line in BATON_SUBJECT",
         .text = &given->command, .variable = "BATON_NOTIFY_COMMAND"},
        {"heartbeat-file", 0, "FILE", "request the URL in this file each minute\nwhile alerts can be delivered",
         .text = &given->heartbeat_file, .variable = "BATON_NOTIFY_HEARTBEAT_FILE"},
        {"prefix", 0, "PREFIX", "only jobs whose ids begin with this, and their hosts", .text = &given->prefix,
         .variable = "BATON_NOTIFY_PREFIX"},
        {"name", 0, "NAME", "the lock that elects one notifier\n(default: the prefix and baton.notify)",
         .text = &given->name, .variable = "BATON_NOTIFY_NAME"},
        {"after", 0, "N", "report a failing job after N problems in a row (default: 1)", .number = &given->after,
         .variable = "BATON_NOTIFY_AFTER"},
        {"settle", 0, "DUR",
         "report a job's recovery after this long without a problem\n(default: 5m; less than 5s counts as 5s)",
         .duration_ms = &given->settle_ms, .variable = "BATON_NOTIFY_SETTLE"},
        {"remind", 0, "DUR", "repeat what is still broken at this interval (default: never)",
         .duration_ms = &given->remind_ms, .variable = "BATON_NOTIFY_REMIND"},
        {"dashboard-url", 0, "URL", "where links lead (default: an endpoint that responds)", .text = &given->dashboard,
         .variable = "BATON_NOTIFY_DASHBOARD_URL"},
        {"send-timeout", 0, "DUR", "for one attempt (default: 10s for a URL, 30s for the command)",
         .duration_ms = &given->send_timeout_ms, .variable = "BATON_NOTIFY_SEND_TIMEOUT"},
        {"test", 0, nullptr, "send a sample to each receiver, and exit", .flag = &given->is_test},
        {0},
    };
    const struct usage usage = {
        .name = "notify",
        .arguments = "",
        .about = "Sends a message when a job, a host or the cluster breaks or recovers. Run it on several hosts:\n"
                 "they elect one by a lock. It needs a token with the role lock, and runs until SIGTERM or SIGINT.\n"
                 "For this command, --timeout defaults to 5s and --log-level to info.",
        .example = "baton notify --webhook-file /etc/baton/webhook --remind 24h\n"
                   "baton notify --command 'mail -s \"$BATON_SUBJECT\" ops@example.org' --test",
        .exits = "1    with --test: a receiver did not accept the sample\n"
                 "64   usage error, or a file with a URL is missing or invalid",
        .options = options,
        .common = &given->common,
    };
    struct arguments arguments;
    return options_parse(&usage, argc, argv, &arguments);
}

static bool is_dashboard_url(const char *url)
{
    return (strncmp(url, "http://", 7) == 0 || strncmp(url, "https://", 8) == 0) &&
           name_is_printable(url, BATON_NAME_MAX) && strpbrk(url, "@<>&?#|`") == nullptr;
}

/* Validates the options. Returns an error message, or NULL if they are valid. */
static const char *notify_fault(const struct notify_options *given, const char *name)
{
    if (given->webhook_file == nullptr && given->command == nullptr) {
        return "there is no receiver: give --webhook-file, --command or both";
    }
    if ((given->webhook_file != nullptr && strstr(given->webhook_file, "://") != nullptr) ||
        (given->heartbeat_file != nullptr && strstr(given->heartbeat_file, "://") != nullptr)) {
        return "the URL is a secret: write it into a file, and give that file's name";
    }
    enum body_format format;
    if (given->format != nullptr && !body_format_parse(given->format, &format)) {
        return "--format is slack, discord, teams, google-chat or text";
    }
    if (given->prefix != nullptr && !name_is_schedule(given->prefix)) {
        return "--prefix is the beginning of job ids, such as billing. (without *)";
    }
    if (!name_is_schedule(name)) {
        return "--name must be like a job id: a letter or digit, then up to 255 of A-Z a-z 0-9 . _ : @ ~ -";
    }
    if (given->after == 0) {
        return "--after must be at least 1";
    }
    if (given->send_timeout_ms != OPTION_ABSENT &&
        (given->send_timeout_ms == 0 || given->send_timeout_ms > SEND_TIMEOUT_MAX_MS)) {
        return "--send-timeout must be between 1ms and 10m";
    }
    if (given->dashboard != nullptr && !is_dashboard_url(given->dashboard)) {
        return "--dashboard-url is a URL without credentials or a query, such as https://baton.example.org";
    }
    return nullptr;
}

static void notify_set_up(struct notifier_setup *setup, const struct notify_options *given, const char *dashboard)
{
    static const enum log_level levels[] = {
        [BATON_DEBUG] = LOG_DEBUG, [BATON_INFO] = LOG_INFO, [BATON_WARNING] = LOG_WARNING, [BATON_ERROR] = LOG_ERROR};
    bool has_level = given->common.log_level_text != nullptr || given->common.verbose;
    setup->log.level = has_level ? levels[given->common.log_level] : LOG_INFO;
    setup->prefix = given->prefix;
    setup->has_dashboard_url = given->dashboard != nullptr;
    setup->rules = (struct rules){given->after,
                                  (int64_t)given->settle_ms,
                                  (int64_t)given->remind_ms,
                                  {given->webhook_file != nullptr, given->command != nullptr}};
    bool has_timeout = given->send_timeout_ms != OPTION_ABSENT;
    uint64_t timeout_ms = has_timeout ? given->send_timeout_ms : WEBHOOK_TIMEOUT_MS;
    setup->receivers[RECEIVER_WEBHOOK] = (struct receiver){.name = "webhook",
                                                           .url_file = given->webhook_file,
                                                           .timeout_ms = timeout_ms,
                                                           .format = {.dashboard = dashboard, .body = BODY_SLACK}};
    struct receiver *webhook = &setup->receivers[RECEIVER_WEBHOOK];
    webhook->has_format = given->format != nullptr && body_format_parse(given->format, &webhook->format.body);
    setup->receivers[RECEIVER_COMMAND] = (struct receiver){.name = "command",
                                                           .command = given->command,
                                                           .timeout_ms = has_timeout ? timeout_ms : COMMAND_TIMEOUT_MS,
                                                           .format = {.dashboard = dashboard}};
    setup->heartbeat =
        (struct receiver){.name = "heartbeat", .url_file = given->heartbeat_file, .timeout_ms = timeout_ms};
}

static bool receiver_check(struct receiver *receiver)
{
    char url[SECRET_BYTES_MAX + 1];
    bool is_usable = receiver->url_file == nullptr || webhook_read_url(receiver, url);
    explicit_bzero(url, sizeof url);
    if (!is_usable) {
        command_complain("%s", receiver->attempt.error);
    }
    return is_usable;
}

static int notify_test(struct notifier_setup *setup)
{
    struct receiver *receivers[] = {&setup->receivers[RECEIVER_WEBHOOK], &setup->receivers[RECEIVER_COMMAND],
                                    &setup->heartbeat};
    int code = EXIT_DONE;
    for (size_t i = 0; i < _Countof(receivers); i++) {
        struct receiver *receiver = receivers[i];
        if (!receiver_is_configured(receiver)) {
            continue;
        }
        receiver_start(receiver,
                       receiver != &setup->heartbeat ? message_sample(receiver_format(receiver)) : (struct message){0},
                       -1);
        if (receiver_finish(receiver)) {
            printf("%s: sent\n", receiver->name);
        } else {
            command_complain("the %s failed: %s", receiver->name, receiver->attempt.error);
            code = EXIT_REFUSED;
        }
    }
    return code;
}

/* Opens the client for the service. libbaton's own log messages repeat at each retry, so they are shown only at the log
 * level `debug`. */
static int notify_connect(struct notify_options *given, struct baton **client)
{
    struct common *common = &given->common;
    common->timeout_ms = common->timeout_ms != 0 ? common->timeout_ms : SERVICE_TIMEOUT_MS;
    int code = common_open(common, client);
    if (code == OPTIONS_GO_ON && common->log_level != BATON_DEBUG) {
        (*client)->log = nullptr;
    }
    return code;
}

int command_notify(int argc, char **argv)
{
    struct notify_options given;
    int code = notify_parse(&given, argc, argv);
    if (code != OPTIONS_GO_ON) {
        return code;
    }
    char name[BATON_NAME_MAX + 2];
    (void)snprintf(name, sizeof name, "%sbaton.notify", given.prefix != nullptr ? given.prefix : "");
    struct notifier_setup setup = {.name = given.name != nullptr ? given.name : name};
    const char *fault = notify_fault(&given, setup.name);
    if (fault != nullptr) {
        command_complain("%s", fault);
        return EXIT_USAGE;
    }
    code = notify_connect(&given, &setup.client);
    if (code != OPTIONS_GO_ON) {
        return code;
    }
    char dashboard[CLIENT_URL_MAX + 1];
    (void)snprintf(dashboard, sizeof dashboard, "%s",
                   given.dashboard != nullptr ? given.dashboard : setup.client->endpoints[0].url);
    for (size_t len = strlen(dashboard); len > 0 && dashboard[len - 1] == '/'; len--) {
        dashboard[len - 1] = 0;
    }
    notify_set_up(&setup, &given, dashboard);
    (void)signal(SIGPIPE, SIG_IGN);
    (void)signal(SIGCHLD, SIG_DFL);
    if (!receiver_check(&setup.receivers[RECEIVER_WEBHOOK]) || !receiver_check(&setup.heartbeat)) {
        code = EXIT_USAGE;
    } else {
        code = given.is_test ? notify_test(&setup) : notifier_run(&setup);
    }
    baton_close(setup.client);
    return code;
}
