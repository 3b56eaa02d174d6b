/* reload: polls the tokens file and the TLS files, and applies their changes to the running node. The tokens file is
 * one group, and the certificate, key and CA are another. */
#include "batond/reload.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/check.h"
#include "base/checksum.h"
#include "batond/certificate_check.h"
#include "batond/daemon.h"
#include "batond/pem_files.h"
#include "problems/node.h"

enum {
    POLL_MS = 1000,
    /* Rejected TLS files are checked again after this many polls, because a certificate that is not yet valid becomes
     * valid without any change to its file. */
    RETRY_POLLS = 3,
    GROUP_FILES = TLS_FILES,
};

enum group { GROUP_TOKENS, GROUP_TLS, GROUPS };

enum trigger {
    TRIGGER_SIGNAL,
    TRIGGER_CHANGE,
    TRIGGER_RETRY, /* unchanged files, whose rejection was already logged */
};

/* The result of reading one group of files. A group's files are applied together. */
struct contents {
    struct buffer files[GROUP_FILES];
    enum error failed;
    struct error_text error;
    uint64_t fingerprint; /* a hash of the files and of the error message */
};

struct history {
    uint64_t seen;             /* the fingerprint of the previous read */
    uint64_t handled;          /* the fingerprint that was last applied or rejected */
    struct error_text refusal; /* why those contents were not applied in full; "": they were */
    unsigned polls;            /* polls since that rejection */
};

struct reload {
    struct node *node;
    struct timer *timer;
    struct work work;
    struct contents polled[GROUPS]; /* owned by the pool thread while `is_reading` */
    struct history history[GROUPS];
    struct buffer certificate; /* the PEM chain in use */
    struct certificate_period periods[CERTIFICATE_ROLES];
    bool is_reading;
    bool is_outdated; /* SIGHUP reloaded the files during the current read, so its result is discarded */
    bool is_stopped;
};

/* ---- reading, on any thread ---- */

static bool group_exists(const struct options *options, enum group group)
{
    return (group == GROUP_TOKENS ? options->tokens_file : options->tls_cert) != nullptr;
}

static enum error read_tls(const struct options *options, struct contents *contents)
{
    const char *const paths[GROUP_FILES] = {options->tls_cert, options->tls_key, options->tls_ca};
    enum error failed = pem_files_read(options, contents->files, &contents->error);
    for (size_t i = 0; i < GROUP_FILES && paths[i] != nullptr && failed == ERROR_NONE; i++) {
        if (!pem_is_complete(buffer_slice(&contents->files[i]))) {
            failed = error_set(&contents->error, ERROR_INVALID, "%.200s is empty or truncated", paths[i]);
        }
    }
    return failed;
}

/* A container's mount of a single file keeps showing that file after it was replaced or deleted outside the container.
 * The file then has no links, and its successor can't be read. */
static enum error check_mounts(const struct options *options, enum group group, struct error_text *error)
{
    const char *const paths[GROUPS][GROUP_FILES] = {
        [GROUP_TOKENS] = {options->tokens_file}, [GROUP_TLS] = {options->tls_cert, options->tls_key, options->tls_ca}};
    for (size_t i = 0; i < GROUP_FILES && paths[group][i] != nullptr; i++) {
        struct stat status;
        if (lstat(paths[group][i], &status) == 0 && status.st_nlink == 0) {
            return error_set(error, ERROR_INVALID,
                             "%.200s was replaced, but its mount still shows the old file: mount its directory "
                             "instead, and restart the node",
                             paths[group][i]);
        }
    }
    return ERROR_NONE;
}

static void contents_read(const struct options *options, enum group group, struct contents *contents)
{
    *contents = (struct contents){0};
    for (size_t i = 0; i < GROUP_FILES; i++) {
        buffer_init(&contents->files[i]);
    }
    if (!group_exists(options, group)) {
        return;
    }
    contents->failed = group == GROUP_TOKENS ? tokens_load(options->tokens_file, &contents->files[0], &contents->error)
                                             : read_tls(options, contents);
    if (contents->failed == ERROR_NONE) {
        contents->failed = check_mounts(options, group, &contents->error);
    }
    contents->fingerprint = checksum_64(contents->error.text, strlen(contents->error.text));
    for (size_t i = 0; i < GROUP_FILES; i++) {
        contents->fingerprint =
            checksum_64_seeded(contents->files[i].base, contents->files[i].len, contents->fingerprint);
    }
}

static void contents_close(struct contents *contents)
{
    pem_files_close(contents->files);
}

/* ---- applying ---- */

/* Also after a success, `contents->error` names an invalid line if there is one. */
static enum error replace_tokens(struct node *node, struct contents *contents)
{
    enum error failed =
        tokens_reload(&node->tokens, node->options->tokens_file, buffer_slice(&contents->files[0]), &contents->error);
    if (failed == ERROR_NONE) {
        (void)tokens_expire(node->tokens, loop_wall_ms(&node->loop));
    }
    return failed;
}

/* Returns the text for GET /health, or "" if the whole file was applied. */
static struct error_text apply_tokens(struct node *node, struct contents *contents)
{
    struct error_text problem = {""};
    const char *reason = contents->error.text;
    if (contents->failed != ERROR_NONE || replace_tokens(node, contents) != ERROR_NONE) {
        log_error(&node->log, "tokens not reloaded: the file can't be used", LOG_TEXT("reason", reason));
        (void)error_set(&problem, ERROR_INVALID, "The previous tokens stay in use until the file is corrected: %s",
                        reason);
        return problem;
    }
    service_use_tokens(node->service, node->tokens);
    log_info(&node->log, "tokens reloaded", LOG_U64("tokens", node->tokens->n));
    if (reason[0] != 0) {
        log_error(&node->log, "tokens not reloaded from an invalid line", LOG_TEXT("reason", reason));
        (void)error_set(&problem, ERROR_INVALID,
                        "Only the valid lines were applied, and the node can't restart until the file is corrected: %s",
                        reason);
    }
    return problem;
}

static enum error check_certificate(const struct reload *reload, struct contents *contents, enum trigger trigger)
{
    const struct node *node = reload->node;
    const struct replica_member *self = spec_find(&node->spec, node->options->node);
    const struct certificate_change change = {
        .path = node->options->tls_cert,
        .current = buffer_slice(&reload->certificate),
        .next = buffer_slice(&contents->files[TLS_CERTIFICATE]),
        .node = node->options->node,
        .http_address = node->endpoints.advertise_http.text,
        .peer_host = node->network_tls != nullptr && self != nullptr ? self->host : nullptr,
        .is_confirmed = trigger == TRIGGER_SIGNAL,
    };
    return certificate_check_change(&change, &contents->error);
}

static void keep_certificate(struct reload *reload, const struct contents *contents)
{
    buffer_clear(&reload->certificate);
    buffer_append_slice(&reload->certificate, buffer_slice(&contents->files[TLS_CERTIFICATE]));
    certificate_read_periods(buffer_slice(&reload->certificate), buffer_slice(&contents->files[TLS_AUTHORITY]),
                             reload->periods);
}

static enum error replace_tls(struct reload *reload, struct contents *contents, enum trigger trigger)
{
    struct node *node = reload->node;
    const struct network_tls_files peers = {
        .certificate = node->options->tls_cert,
        .key = node->options->tls_key,
        .authority = node->options->tls_ca,
        .certificate_pem = buffer_slice(&contents->files[TLS_CERTIFICATE]),
        .key_pem = buffer_slice(&contents->files[TLS_KEY]),
        .authority_pem = buffer_slice(&contents->files[TLS_AUTHORITY]),
    };
    const struct http_tls_files clients = {.certificate = peers.certificate,
                                           .key = peers.key,
                                           .certificate_pem = peers.certificate_pem,
                                           .key_pem = peers.key_pem};
    enum error failed = check_certificate(reload, contents, trigger);
    /* The peers' TLS is reloaded first. It rejects all files that the HTTP server would reject, so either both change
     * or neither does. */
    if (failed == ERROR_NONE && node->network_tls != nullptr) {
        failed = network_tls_reload(node->network_tls, &peers, &contents->error);
    }
    if (failed == ERROR_NONE) {
        failed = http_read_certificate(node->http, &clients, &contents->error);
    }
    if (failed == ERROR_NONE) {
        keep_certificate(reload, contents);
        service_note_certificates(node->service, reload->periods);
        log_info(&node->log, "certificates reloaded", LOG_TEXT("path", peers.certificate));
    }
    return failed;
}

/* Returns why the files were rejected, or "". */
static struct error_text apply_tls(struct reload *reload, struct contents *contents, enum trigger trigger)
{
    if (contents->failed == ERROR_NONE && replace_tls(reload, contents, trigger) == ERROR_NONE) {
        return (struct error_text){""};
    }
    if (trigger != TRIGGER_RETRY) {
        log_error(&reload->node->log, "certificates not reloaded: a file can't be used",
                  LOG_TEXT("reason", contents->error.text));
    }
    return contents->error;
}

static void apply(struct reload *reload, enum group group, struct contents *contents, enum trigger trigger)
{
    reload->history[group] = (struct history){.seen = contents->fingerprint,
                                              .handled = contents->fingerprint,
                                              .refusal = group == GROUP_TOKENS ? apply_tokens(reload->node, contents)
                                                                               : apply_tls(reload, contents, trigger)};
    service_note_reload(reload->node->service, &reload->history[GROUP_TOKENS].refusal,
                        &reload->history[GROUP_TLS].refusal);
}

/* ---- polling ---- */

static void judge(struct reload *reload, enum group group)
{
    struct contents *contents = &reload->polled[group];
    struct history *history = &reload->history[group];
    if (contents->fingerprint != history->seen) {
        history->seen = contents->fingerprint; /* wait for the next read: a write may be in progress */
    } else if (contents->fingerprint != history->handled) {
        apply(reload, group, contents, TRIGGER_CHANGE);
    } else if (group == GROUP_TLS && history->refusal.text[0] != 0 && ++history->polls >= RETRY_POLLS) {
        apply(reload, group, contents, TRIGGER_RETRY);
    }
}

static void poll_run(struct work *work)
{
    struct reload *reload = work->data;
    for (enum group group = 0; group < GROUPS; group++) {
        contents_read(reload->node->options, group, &reload->polled[group]);
    }
}

static void poll_done(struct work *work)
{
    struct reload *reload = work->data;
    reload->is_reading = false;
    for (enum group group = 0; group < GROUPS; group++) {
        if (!reload->is_stopped && !reload->is_outdated) {
            judge(reload, group);
        }
        contents_close(&reload->polled[group]);
    }
    if (!reload->is_stopped) {
        loop_timer_start(&reload->node->loop, reload->timer, POLL_MS);
    }
}

static void poll_due(void *arg)
{
    struct reload *reload = arg;
    struct node *node = reload->node;
    if (node->tokens != nullptr && tokens_expire(node->tokens, loop_wall_ms(&node->loop))) {
        service_use_tokens(node->service, node->tokens);
    }
    reload->is_reading = true;
    reload->is_outdated = false;
    loop_work(&reload->node->loop, &reload->work);
}

/* ---- lifecycle ---- */

struct reload *reload_open(struct node *node)
{
    struct reload *reload = calloc(1, sizeof *reload);
    CHECK(reload != nullptr);
    reload->node = node;
    reload->timer = loop_timer_open(&node->loop, poll_due, reload);
    reload->work = (struct work){.run = poll_run, .done = poll_done, .data = reload};
    buffer_init(&reload->certificate);
    for (enum group group = 0; group < GROUPS; group++) {
        struct contents contents;
        contents_read(node->options, group, &contents);
        reload->history[group] = (struct history){.seen = contents.fingerprint, .handled = contents.fingerprint};
        if (group == GROUP_TLS) {
            keep_certificate(reload, &contents);
        } else if (node->tokens != nullptr &&
                   (contents.failed != ERROR_NONE || replace_tokens(node, &contents) != ERROR_NONE ||
                    contents.error.text[0] != 0)) {
            /* The tokens file has become invalid since the flags were parsed. Let the first poll report that. */
            reload->history[group].handled = 0;
        }
        contents_close(&contents);
    }
    return reload;
}

void reload_start(struct reload *reload)
{
    const struct node *node = reload->node;
    const struct options *options = node->options;
    struct error_text error;
    service_note_certificates(node->service, reload->periods);
    /* With --tls-ca, start_network has already done a stricter check. */
    if (options->tls_cert != nullptr && options->tls_ca == nullptr &&
        certificate_check_period(options->tls_cert, buffer_slice(&reload->certificate), &error) != ERROR_NONE) {
        log_error(&node->log, "clients will reject this node's certificate", LOG_TEXT("reason", error.text));
    }
    if (group_exists(options, GROUP_TOKENS) || group_exists(options, GROUP_TLS)) {
        loop_timer_start(&node->loop, reload->timer, POLL_MS);
    }
}

void reload_now(struct reload *reload)
{
    const struct options *options = reload->node->options;
    reload->is_outdated = true;
    for (enum group group = 0; group < GROUPS; group++) {
        if (group_exists(options, group)) {
            struct contents contents;
            contents_read(options, group, &contents);
            apply(reload, group, &contents, TRIGGER_SIGNAL);
            contents_close(&contents);
        }
    }
    if (!group_exists(options, GROUP_TOKENS) && !group_exists(options, GROUP_TLS)) {
        log_info(&reload->node->log, "nothing to reload: no tokens or certificates are configured",
                 LOG_TEXT("node", options->node));
    }
}

void reload_stop(struct reload *reload)
{
    reload->is_stopped = true;
    loop_timer_stop(&reload->node->loop, reload->timer);
}

bool reload_is_reading(const struct reload *reload)
{
    return reload->is_reading;
}

void reload_close(struct reload *reload)
{
    CHECK(!reload->is_reading);
    loop_timer_close(&reload->node->loop, reload->timer);
    buffer_close(&reload->certificate);
    free(reload);
}
