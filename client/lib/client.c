/* Opens, copies and closes a client, and drives its libcurl transfers. No connection is made before the first call. */
#include "lib/client.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/curl_options.h"
#include "lib/deadline.h"
#include "lib/lock.h"
#include "lib/result.h"
#include "lib/secret.h"

/* The longest that one client_turn blocks. The timeout of `poll` doesn't advance while the machine is suspended, so
 * callers get to read the clock at least once a second. */
enum { TURN_MOST_MS = 1000 };

#define DEFAULT_ENDPOINT "http://127.0.0.1:7420"

static void curl_begin(void)
{
    /* curl_global_cleanup is never called, because other code in this process may still be using libcurl. */
    (void)curl_global_init(CURL_GLOBAL_DEFAULT);
}

static bool copy_text(char **to, const char *text)
{
    *to = text != NULL ? strdup(text) : NULL;
    return text == NULL || *to != NULL;
}

static enum baton_status set_holder(struct baton *client, const char *holder, struct baton_result *result)
{
    char host[BATON_NAME_MAX + 1] = "";
    if (holder == NULL) {
        (void)gethostname(host, sizeof host - 1);
        holder = host;
    }
    if (!name_is_printable(holder, BATON_NAME_MAX)) {
        (void)result_set(result, BATON_INVALID,
                         "holder \"%.300s\": 1 to %d characters of printable ASCII without spaces", holder,
                         BATON_NAME_MAX);
        result_add_fact(result, RESULT_BAD_HOLDER);
        return BATON_INVALID;
    }
    memcpy(client->holder, holder, strlen(holder) + 1);
    return BATON_OK;
}

struct file_option {
    const char *name;
    uint64_t fact;
};
static const struct file_option token_option = {"token file", RESULT_BAD_TOKEN_FILE};
static const struct file_option ca_option = {"CA file", RESULT_BAD_CA_FILE};

static enum baton_status check_path(const struct file_option *option, const char *path, struct baton_result *result)
{
    if (path != NULL && name_has_control(path)) {
        (void)result_set(result, BATON_INVALID, "%s: the path \"%.500s\" has a control character, such as a line end",
                         option->name, path);
        result_add_fact(result, option->fact);
        return BATON_INVALID;
    }
    return BATON_OK;
}

static enum secret_status check_file(const struct file_option *option, const char *path, struct baton_result *result)
{
    if (path == NULL || access(path, R_OK) == 0) {
        return SECRET_OK;
    }
    int error = errno;
    (void)result_set(result, BATON_INVALID, "%s: can't read %.500s: %s", option->name, path, strerror(error));
    result_add_fact(result, option->fact);
    return error == ENOENT ? SECRET_EMPTY : SECRET_INVALID;
}

enum secret_status client_check_files(const struct baton_options *options, struct baton_result *result)
{
    enum secret_status status = check_file(&token_option, options->token_file, result);
    status = status == SECRET_OK ? check_file(&ca_option, options->ca_file, result) : status;
    return status == SECRET_OK ? secret_check(options->token_file, NULL, result) : status;
}

static enum baton_status client_fill(struct baton *client, const struct baton_options *options,
                                     struct baton_result *result)
{
    const char *endpoints = options->endpoints != NULL ? options->endpoints : DEFAULT_ENDPOINT;
    client->timeout_ms = options->timeout_ms != 0 ? options->timeout_ms : CLIENT_TIMEOUT_MS;
    client->log = options->log;
    client->log_context = options->log_context;
    client->process = getpid();
    if (client->timeout_ms > INT32_MAX) {
        return result_set(result, BATON_INVALID, "timeout_ms: at most %d", INT32_MAX);
    }
    if (!endpoints_parse(client, endpoints, options->ca_file != NULL, result) ||
        set_holder(client, options->holder, result) != BATON_OK ||
        check_path(&token_option, options->token_file, result) != BATON_OK ||
        check_path(&ca_option, options->ca_file, result) != BATON_OK) {
        return BATON_INVALID;
    }
    client->multi = curl_multi_init();
    if (client->multi == NULL || !copy_text(&client->token_file, options->token_file) ||
        !copy_text(&client->ca_file, options->ca_file)) {
        return result_set(result, BATON_INVALID, "no memory for a client");
    }
    /* Recent versions of libcurl keep their DNS threads in the multi handle. Without this option, closing the client
     * would wait for an unresponsive name server. */
    (void)curl_multi_setopt(client->multi, CURLMOPT_QUICK_EXIT, 1L);
    return BATON_OK;
}

static void client_free(struct baton *client)
{
    if (client->multi != NULL) {
        (void)curl_multi_cleanup(client->multi);
    }
    endpoints_close(client);
    explicit_bzero(&client->piped_secret, sizeof client->piped_secret);
    free(client->token_file);
    free(client->ca_file);
    free(client);
}

enum baton_status client_open_patient(const struct baton_options *options, struct baton **client,
                                      struct baton_result *result)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    static const struct baton_options defaults;
    (void)pthread_once(&once, curl_begin);
    *client = NULL;
    struct baton *opened = calloc(1, sizeof *opened);
    if (opened == NULL) {
        (void)result_set(result, BATON_INVALID, "no memory for a client");
        return BATON_INVALID;
    }
    if (client_fill(opened, options != NULL ? options : &defaults, result) != BATON_OK) {
        client_free(opened);
        return BATON_INVALID;
    }
    opened->is_patient = true;
    *client = opened;
    return BATON_OK;
}

enum baton_status baton_open(const struct baton_options *options, struct baton **client, struct baton_result *result)
{
    if (client_open_patient(options, client, result) != BATON_OK) {
        return BATON_INVALID;
    }
    (*client)->is_patient = false;
    /* Report an unreadable file now, and not when the first job is due. An empty token file is accepted, because it may
     * still be filled. */
    if (check_file(&token_option, (*client)->token_file, result) != SECRET_OK ||
        check_file(&ca_option, (*client)->ca_file, result) != SECRET_OK ||
        secret_check((*client)->token_file, NULL, result) == SECRET_INVALID) {
        client_free(*client);
        *client = NULL;
        return BATON_INVALID;
    }
    return result_set(result, BATON_OK, "%s", "");
}

void baton_close(struct baton *client)
{
    if (client == NULL || client->process != getpid()) {
        return; /* in a forked child, a cleanup would shut down connections that the parent still uses */
    }
    while (client->locks != NULL) {
        baton_forget(client->locks);
    }
    deadline_page_drop(client->deadline_page);
    client_free(client);
}

struct baton *client_copy(const struct baton *client)
{
    char list[CLIENT_ENDPOINTS_MAX * (CLIENT_URL_MAX + sizeof "https://,")] = "";
    size_t len = 0;
    for (size_t i = 0; i < client->n_endpoints; i++) {
        /* Rotate the list, so that the copy starts with the endpoint that this client would try first. */
        const struct endpoint *endpoint = &client->endpoints[(client->current + i) % client->n_endpoints];
        len += (size_t)snprintf(list + len, sizeof list - len, "%s%s", i == 0 ? "" : ",", endpoint->url);
    }
    struct baton_options options = {
        .endpoints = list,
        .holder = client->holder,
        .token_file = client->token_file,
        .ca_file = client->ca_file,
        .timeout_ms = client->timeout_ms,
        .log = client->log,
        .log_context = client->log_context,
    };
    struct baton *copy = NULL;
    if (client_open_patient(&options, &copy, NULL) != BATON_OK) {
        return NULL;
    }
    copy->is_patient = client->is_patient;
    copy->is_ca_scoped = client->is_ca_scoped;
    memcpy(copy->credentials_hint, client->credentials_hint, sizeof copy->credentials_hint);
    copy->piped_secret = client->piped_secret;
    for (size_t i = 0; i < client->n_endpoints; i++) {
        copy->endpoints[i].suspects = client->endpoints[(client->current + i) % client->n_endpoints].suspects;
    }
    return copy;
}

enum baton_status client_check(const struct baton *client, struct baton_result *result)
{
    return client->process == getpid()
               ? BATON_OK
               : result_set(
                     result, BATON_INVALID,
                     "this client was opened before fork, and its connections belong to the parent: open another");
}

void client_turn(struct baton *client, uint64_t ms)
{
    int running = 0;
    int left = 0;
    if (!atomic_load(&client->stopping)) { /* the poll returns at once if a transfer has just been added */
        (void)curl_multi_poll(client->multi, client->wake_fds, client->n_wake_fds,
                              (int)(ms < TURN_MOST_MS ? ms : TURN_MOST_MS), NULL);
    }
    if (client->is_cancelled != NULL && client->is_cancelled(client->cancel_context)) {
        atomic_store(&client->stopping, true);
    }
    (void)curl_multi_perform(client->multi, &running);
    for (CURLMsg *message; (message = curl_multi_info_read(client->multi, &left)) != NULL;) {
        CURLcode *end = NULL;
        (void)curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, (char **)&end);
        *end = message->data.result;
    }
}

void client_sleep_until(struct baton *client, uint64_t until_ns)
{
    for (uint64_t now = deadline_now_ns(); now < until_ns && !atomic_load(&client->stopping); now = deadline_now_ns()) {
        client_turn(client, deadline_left_ms(until_ns, now) + 1);
    }
}

bool client_start_thread(pthread_t *thread, void *(*run)(void *context), void *context)
{
    sigset_t all;
    sigset_t before;
    (void)sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &before);
    bool has_started = pthread_create(thread, NULL, run, context) == 0;
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    return has_started;
}

void client_say(const struct baton *client, enum baton_level level, const char *format, ...)
{
    if (client->log == NULL) {
        return;
    }
    char text[BATON_NAME_MAX + sizeof((struct baton_result *)0)->text + 64];
    char line[sizeof text];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    result_clean(line, sizeof line, text);
    client->log(client->log_context, level, line);
}

const char *baton_holder(const struct baton *client)
{
    return client->holder;
}

const char *baton_version(void)
{
    return BATON_VERSION;
}
