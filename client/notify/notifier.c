/* The main loop of `baton notify`. The *active* notifier holds a lock, and the others stand by. It repeatedly reads an
 * observation, and sends each receiver a *digest* of what has changed. It stores two things in the service: the record
 * (record.h), and a *report* that shows that it works (report.h). */
#include "notify/notifier.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/param.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "base/clock.h"
#include "lib/call.h"
#include "lib/client.h"
#include "lib/result.h"
#include "notify/lapses.h"
#include "notify/outage.h"
#include "notify/reader.h"
#include "notify/term.h"
#include "shared/system/errors.h"

enum {
    POLL_MS = 2000,
    /* The polling interval grows by 1 ms for this many jobs or hosts read, so that long lists are read less often. */
    POLL_ROWS_PER_MS = 10,
    STANDBY_DELAY_MS = 100,
};

/* The content of the message that is being sent to a receiver, kept so that it can be recorded once it is accepted. */
struct delivery {
    struct digest digest;
    enum outage_news news;
};

/* Tracks how long a receiver has been owed a message without accepting one. A backlog lasts until a delivery succeeds,
 * even if the message has become obsolete meanwhile. */
struct backlog {
    uint64_t since_ms; /* when the backlog began; 0: there is none */
    char error[sizeof(struct attempt){0}.error + 16];
};

/* The state of a running notifier. `worked_ms`, `heartbeat_ms` and the backlogs use CLOCK_BOOTTIME. */
struct notifier {
    struct notifier_setup *setup;
    struct log *log;
    struct term term;
    struct lapses *lapses; /* open only while this notifier holds the lock */
    struct outage outage;
    struct baton_result failure; /* the last failed request to the service */
    struct delivery deliveries[RECEIVERS];
    struct backlog backlogs[RECEIVERS];
    struct report report; /* the next report to store, with the time of the last observation */
    uint64_t worked_ms;   /* when this notifier or the active one was last seen working; 0: never */
    const char *role;     /* "active" or "standing by", as last logged; NULL: not yet accepted by the service */
    bool follows_gap;
    bool is_stopping;
    int code;
    uint64_t heartbeat_ms;
    int signal_fd;
    int done_fd;
};

/* Reads the pending signals, and returns whether the notifier must stop. SIGHUP needs no action, because the URL files
 * are read at each use. */
static bool notifier_is_stopping(void *context)
{
    struct notifier *notifier = context;
    struct signalfd_siginfo info;
    while (read(notifier->signal_fd, &info, sizeof info) == sizeof info) {
        notifier->is_stopping = notifier->is_stopping || info.ssi_signo != SIGHUP;
    }
    return notifier->is_stopping;
}

/* ---- contact with the service ---- */

static void notifier_succeed(struct notifier *notifier, const char *role)
{
    if (notifier->role != role || notifier->outage.since_ms != 0) {
        log_event(notifier->log, LOG_INFO, role, "name", notifier->setup->name, nullptr);
    }
    notifier->role = role;
    outage_update(&notifier->outage, true, clock_boot_ms());
}

static void notifier_fail(struct notifier *notifier, const struct baton_result *result)
{
    int status = result->http_status;
    notifier->follows_gap = true;
    if (notifier->is_stopping) {
        return;
    }
    bool is_taken = strcmp(result->code, "name_in_use") == 0;
    if (notifier->role == nullptr && (status == 401 || status == 403 || is_taken)) {
        command_complain("%s %s", result->text,
                         is_taken
                             ? "Use --name."
                             : "A notifier needs the role lock, and a --prefix or --name within the token's prefixes.");
        notifier->code = is_taken ? EXIT_USAGE : EXIT_DENIED;
        notifier->is_stopping = true;
        return;
    }
    if (notifier->outage.since_ms == 0 || strcmp(result->code, notifier->failure.code) != 0) {
        log_event(notifier->log, LOG_WARNING, "can't use the service", "error", result->text, nullptr);
    }
    notifier->failure = *result;
    outage_update(&notifier->outage, false, clock_boot_ms());
}

/* Returns the report to store, with the age and the error of the oldest backlog. */
static struct report notifier_report(const struct notifier *notifier)
{
    struct report report = notifier->report;
    report.undelivered_ms = 0;
    report.error = "";
    for (const struct backlog *backlog = notifier->backlogs; backlog < notifier->backlogs + RECEIVERS; backlog++) {
        int64_t age_ms = backlog->since_ms != 0 ? (int64_t)(clock_boot_ms() - backlog->since_ms) : 0;
        if (age_ms > report.undelivered_ms) {
            report.undelivered_ms = age_ms;
            report.error = backlog->error[0] != 0 ? backlog->error : "no response yet";
        }
    }
    return report;
}

/* Stores the record and the report in the service. A failure doesn't hold up messages: it is only logged, and the write
 * is repeated after the next observation. */
static void notifier_store(struct notifier *notifier)
{
    struct baton_result result;
    const struct report report = notifier_report(notifier);
    if (term_is_live(&notifier->term) && report.at_ms != 0 &&
        term_store(&notifier->term, &report, &result) != BATON_OK) {
        log_event(notifier->log, LOG_WARNING, "can't store the record", "error", result.text, nullptr);
    }
}

/* ---- receivers ---- */

static void notifier_log_attempt(struct notifier *notifier, const struct receiver *receiver)
{
    bool is_heartbeat = receiver == &notifier->setup->heartbeat;
    if (receiver->attempt.is_accepted) {
        log_event(notifier->log, is_heartbeat ? LOG_DEBUG : LOG_INFO, "sent", "receiver", receiver->name, nullptr);
    } else {
        log_event(notifier->log, LOG_WARNING, "can't send", "receiver", receiver->name, "error",
                  receiver->attempt.error, "failures", LOG_NUMBER(receiver->failures), nullptr);
    }
}

/* Handles the results of the send attempts that have finished. With `waits`, it also waits for the others. An accepted
 * message is recorded before it is logged. */
static void notifier_collect(struct notifier *notifier, bool waits)
{
    for (int r = 0; r < RECEIVERS; r++) {
        struct receiver *receiver = &notifier->setup->receivers[r];
        struct delivery *delivery = &notifier->deliveries[r];
        if (!receiver->is_busy || !(waits || atomic_load(&receiver->is_done))) {
            continue;
        }
        bool is_accepted = receiver_finish(receiver);
        struct backlog *backlog = &notifier->backlogs[r];
        if (is_accepted) {
            *backlog = (struct backlog){0};
        } else {
            (void)snprintf(backlog->error, sizeof backlog->error, "%s: %s", receiver->name, receiver->attempt.error);
        }
        if (is_accepted && delivery->news != OUTAGE_NO_NEWS) {
            outage_acknowledge(&notifier->outage, r, delivery->news);
        } else if (is_accepted) {
            record_mark_delivered(&notifier->term.record, r, &delivery->digest);
            notifier_store(notifier);
        }
        notifier_log_attempt(notifier, receiver);
        digest_close(&delivery->digest);
        delivery->news = OUTAGE_NO_NEWS;
    }
    struct receiver *heartbeat = &notifier->setup->heartbeat;
    if (heartbeat->is_busy && (waits || atomic_load(&heartbeat->is_done))) {
        notifier->heartbeat_ms = receiver_finish(heartbeat) ? notifier->heartbeat_ms : 0;
        notifier_log_attempt(notifier, heartbeat);
    }
}

static struct message outage_message(const struct notifier *notifier, struct receiver *receiver, bool has_ended)
{
    char text[sizeof notifier->failure.text + BATON_NAME_MAX + 128];
    (void)snprintf(text, sizeof text,
                   has_ended ? "The notifier on %s can use the service again, after an outage of more than 2 minutes."
                             : "The notifier on %s has not been able to use the service for 2 minutes: %s",
                   baton_holder(notifier->setup->client), notifier->failure.text);
    struct notice began = {"unreachable", "The service is unreachable", text};
    struct notice ended = {"ok", "The service is back", text};
    return message_of_notice(receiver_format(receiver), has_ended ? &ended : &began);
}

/* Whether a new problem can be expected to reach the receivers: the active notifier has worked recently, and no message
 * has waited for REPORT_UNDELIVERED_MS. Only then is the heartbeat URL (a dead man's switch) requested. */
static bool notifier_can_alert(const struct notifier *notifier, uint64_t now_ms)
{
    int64_t undelivered_ms = notifier->term.lock != nullptr ? notifier_report(notifier).undelivered_ms
                                                            : notifier->term.report.undelivered_ms;
    return notifier->worked_ms != 0 && now_ms - notifier->worked_ms < REPORT_VALID_MS &&
           undelivered_ms < REPORT_UNDELIVERED_MS;
}

/* Sends the outage notices and the heartbeat. These need no lock, so a standby sends them too. */
static void notifier_send_notices(struct notifier *notifier)
{
    struct notifier_setup *setup = notifier->setup;
    uint64_t now_ms = clock_boot_ms();
    for (int r = 0; r < RECEIVERS; r++) {
        struct receiver *receiver = &setup->receivers[r];
        enum outage_news news = notifier->outage.owed[r];
        if (news != OUTAGE_NO_NEWS && receiver_is_ready(receiver, now_ms)) {
            notifier->deliveries[r].news = news;
            receiver_start(receiver, outage_message(notifier, receiver, news == OUTAGE_ENDED), notifier->done_fd);
        }
    }
    if (now_ms >= notifier->heartbeat_ms && notifier_can_alert(notifier, now_ms) &&
        receiver_is_ready(&setup->heartbeat, now_ms)) {
        bool is_in_step = now_ms < notifier->heartbeat_ms + HEARTBEAT_MS / 2 && notifier->heartbeat_ms != 0;
        notifier->heartbeat_ms = (is_in_step ? notifier->heartbeat_ms : now_ms) + HEARTBEAT_MS;
        receiver_start(&setup->heartbeat, (struct message){0}, notifier->done_fd);
    }
}

/* Sends a test message to a receiver that has a backlog but is owed nothing. Otherwise a repaired receiver would count
 * as broken until the next problem. After a takeover, the new notifier doesn't know which receiver has failed and tests
 * all of them, so the text must be true even while another receiver is still broken. */
static void notifier_send_probe(struct notifier *notifier, struct receiver *receiver)
{
    static const struct notice probe = {"ok", "Alerts reach this receiver",
                                        "This is a test, because an earlier message did not reach every receiver."};
    if (receiver_is_ready(receiver, clock_boot_ms())) {
        receiver_start(receiver, message_of_notice(receiver_format(receiver), &probe), notifier->done_fd);
    }
}

/* The service lists the problem `undelivered` if this notifier can't deliver to a receiver. This function removes that
 * problem from the digest for the receiver that causes it: the problem ends as soon as that receiver accepts a message,
 * so it would be out of date on arrival. Returns false if nothing else is due. */
static bool notifier_omit_undelivered(const struct notifier *notifier, const struct backlog *backlog,
                                      struct digest *due)
{
    if (backlog->since_ms == 0 || clock_boot_ms() - backlog->since_ms < REPORT_UNDELIVERED_MS) {
        return true;
    }
    char key[BATON_NAME_MAX + 32];
    (void)snprintf(key, sizeof key, "%c%s/undelivered", SUBJECT_CLUSTER, notifier->setup->name);
    return digest_omit(due, key);
}

/* Returns the format for a digest. Without --dashboard-url, links lead to the first endpoint, for which a browser may
 * have remembered the API token. While a node is unreachable, they lead to the endpoint in use instead, because the
 * first one may be that node. */
static struct message_format digest_format(const struct notifier_setup *setup, struct receiver *receiver,
                                           const struct observation *observation)
{
    struct message_format format = *receiver_format(receiver);
    if (observation->has_unreachable_node && !setup->has_dashboard_url) {
        format.dashboard = setup->client->endpoints[setup->client->current].url;
    }
    return format;
}

static void notifier_send_digests(struct notifier *notifier, const struct observation *observation)
{
    for (int r = 0; r < RECEIVERS && term_is_live(&notifier->term); r++) {
        struct receiver *receiver = &notifier->setup->receivers[r];
        struct backlog *backlog = &notifier->backlogs[r];
        struct digest due;
        if (!receiver_is_configured(receiver)) {
            backlog->since_ms = 0;
            continue;
        }
        if (!record_digest(&notifier->term.record, &notifier->setup->rules, r, observation->now_ms, &due) ||
            !notifier_omit_undelivered(notifier, backlog, &due)) {
            if (backlog->since_ms != 0) {
                notifier_send_probe(notifier, receiver);
            }
            continue;
        }
        backlog->since_ms = backlog->since_ms != 0 ? backlog->since_ms : clock_boot_ms();
        if (receiver_is_ready(receiver, clock_boot_ms())) {
            notifier->deliveries[r].digest = due;
            const struct message_format format = digest_format(notifier->setup, receiver, observation);
            receiver_start(receiver, message_of_digest(&format, &due, observation), notifier->done_fd);
        } else {
            digest_close(&due);
        }
    }
}

/* ---- the main loop ---- */

static uint64_t notifier_observe(struct notifier *notifier)
{
    struct notifier_setup *setup = notifier->setup;
    struct record *record = &notifier->term.record;
    struct observation observation = {.follows_gap = notifier->follows_gap};
    struct reader reader = {
        .client = setup->client,
        .name = setup->name,
        .prefix = setup->prefix,
        .needs_series = setup->rules.after > 1,
        .record = record,
        .observation = &observation,
    };
    if (reader_run(&reader)) {
        notifier_succeed(notifier, "active");
        notifier->follows_gap = false;
        notifier->worked_ms = clock_boot_ms();
        notifier->report.at_ms = observation.now_ms;
        if (notifier->lapses == nullptr) {
            int64_t since_ms = record->unused_ms != 0 ? record->unused_ms : observation.now_ms;
            notifier->lapses = lapses_open(setup->client, setup->prefix, since_ms);
        }
        lapses_drain(notifier->lapses, &observation);
        observation_sort(&observation);
        record_update(record, &setup->rules, &observation);
        notifier_store(notifier);
        notifier_send_digests(notifier, &observation);
    } else {
        notifier_fail(notifier, &reader.result);
    }
    observation_close(&observation);
    return POLL_MS + reader.rows / POLL_ROWS_PER_MS;
}

static uint64_t notifier_stand_by(struct notifier *notifier)
{
    struct baton_result result;
    lapses_close(notifier->lapses);
    notifier->lapses = nullptr;
    notifier->follows_gap = true;
    term_end(&notifier->term);
    int64_t reported_ms = notifier->term.report.at_ms;
    enum baton_status status = term_begin(&notifier->term, &result);
    if (reported_ms != 0 && notifier->term.report.at_ms != 0 && notifier->term.report.at_ms != reported_ms) {
        notifier->worked_ms = clock_boot_ms();
    }
    /* Copy the age of the backlog from the stored report, so that a takeover doesn't reset it. The backlog may have
     * begun before this machine booted. The unsigned subtraction then wraps around, and the age still comes out
     * right. */
    for (int r = 0; r < RECEIVERS; r++) {
        uint64_t undelivered_ms = (uint64_t)notifier->term.report.undelivered_ms;
        notifier->backlogs[r].since_ms = undelivered_ms != 0 ? clock_boot_ms() - undelivered_ms : 0;
    }
    notifier->report.at_ms = 0;
    if (status == BATON_HELD) {
        notifier_succeed(notifier, "standing by");
    } else if (status != BATON_OK) {
        notifier_fail(notifier, &result);
    }
    return status == BATON_OK ? 0 : status == BATON_HELD ? STANDBY_DELAY_MS : POLL_MS;
}

/* Waits for `delay_ms`, which notifier_observe or notifier_stand_by has returned. Meanwhile it sends notices, and
 * records each message as soon as its receiver has accepted it. */
static void notifier_sleep(struct notifier *notifier, uint64_t delay_ms)
{
    uint64_t end_ms = clock_boot_ms() + delay_ms;
    for (uint64_t now_ms = end_ms - delay_ms; !notifier_is_stopping(notifier); now_ms = clock_boot_ms()) {
        eventfd_t count;
        (void)eventfd_read(notifier->done_fd, &count);
        notifier_collect(notifier, false);
        notifier_send_notices(notifier);
        if (now_ms >= end_ms) {
            break;
        }
        struct pollfd fds[] = {{.fd = notifier->signal_fd, .events = POLLIN},
                               {.fd = notifier->done_fd, .events = POLLIN}};
        (void)poll(fds, 2, (int)(end_ms - now_ms));
    }
}

static bool never(void *context)
{
    (void)context;
    return false;
}

/* Shuts down. Messages that are being sent are first completed and recorded, so that the next active notifier doesn't
 * repeat them. */
static void notifier_stop(struct notifier *notifier)
{
    baton_call_cancel_when(notifier->setup->client, -1, never, nullptr);
    lapses_close(notifier->lapses);
    notifier_collect(notifier, true);
    notifier_store(notifier);
    term_close(&notifier->term);
    (void)close(notifier->signal_fd);
    (void)close(notifier->done_fd);
    log_flush();
}

int notifier_run(struct notifier_setup *setup)
{
    sigset_t signals;
    (void)sigemptyset(&signals);
    (void)sigaddset(&signals, SIGTERM);
    (void)sigaddset(&signals, SIGINT);
    (void)sigaddset(&signals, SIGHUP);
    (void)sigprocmask(SIG_BLOCK, &signals, nullptr);
    struct notifier notifier = {
        .setup = setup,
        .log = &setup->log,
        .term = {.client = setup->client, .name = setup->name},
        .signal_fd = signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK),
        .done_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK),
    };
    if (notifier.signal_fd < 0 || notifier.done_fd < 0) {
        command_complain("can't start: %s", strerror(errno));
        return EXIT_OUTPUT;
    }
    baton_call_cancel_when(setup->client, notifier.signal_fd, notifier_is_stopping, &notifier);
    while (!notifier_is_stopping(&notifier)) {
        notifier_sleep(&notifier,
                       term_is_live(&notifier.term) ? notifier_observe(&notifier) : notifier_stand_by(&notifier));
    }
    notifier_stop(&notifier);
    return notifier.code;
}
