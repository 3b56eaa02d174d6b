/* join: adds a new node to a running cluster, at its first start. It sends a request to each member that --join names
 * in turn, and repeats this until one of them assigns the node an id.
 *
 * The requests block, which is safe because the event loop has nothing to do yet, and a signal ends the process at once
 * (main.c). The node's name and incarnation are stored on disk before the first request. After a crash, it therefore
 * repeats the request as the same node, and gets the same response. */
#include <curl/curl.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "api/api.h"
#include "base/check.h"
#include "base/file.h"
#include "base/text.h"
#include "batond/daemon.h"
#include "lib/trust.h"
#include "sys/sd_notify.h"

enum {
    JOIN_CONNECT_MS = 3000,
    JOIN_ANSWER_MS = 15000,
    JOIN_BACKOFF_MS = 250, /* the delay after all members have failed; it doubles each time */
    JOIN_BACKOFF_MAX_MS = 4000,
    JOIN_ANSWER_BYTES = 256 * 1024,
    JOIN_SECRET_BYTES = 4096,
};

static const char bearer[] = "Authorization: Bearer ";

/* The credentials for each join request. */
struct credentials {
    char authorization[sizeof bearer + JOIN_SECRET_BYTES + 1]; /* the whole header; empty: none */
    const char *authority;                                     /* the CA file; NULL: the system's CAs */
};

static bool is_printable(const char *text, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        if (text[i] <= ' ' || text[i] > '~') {
            return false;
        }
    }
    return len > 0;
}

/* Reads the API token from the file at `path` into `credentials`, which stay unchanged on failure. */
static enum error credentials_read(const char *path, struct credentials *credentials, struct error_text *error)
{
    char secret[JOIN_SECRET_BYTES + 1];
    int file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    ssize_t got = file >= 0 ? read(file, secret, JOIN_SECRET_BYTES + 1) : -1;
    int failed = errno;
    if (file >= 0) {
        (void)close(file);
    }
    if (got < 0) {
        return error_set(error, ERROR_INVALID, "--join-token-file: can't read %s: %s", path, strerror(failed));
    }
    const struct slice text = {.base = (const uint8_t *)secret, .len = (size_t)got};
    const struct slice trimmed = text_trim(text_skip_bom(text));
    if (trimmed.len > JOIN_SECRET_BYTES || !is_printable((const char *)trimmed.base, trimmed.len)) {
        return error_set(error, ERROR_INVALID,
                         "--join-token-file: %s must hold one line of at most %d printable characters, the secret of "
                         "an admin token. Save the file as UTF-8",
                         path, JOIN_SECRET_BYTES);
    }
    (void)snprintf(credentials->authorization, sizeof credentials->authorization, "%s%.*s", bearer,
                   SLICE_PRINT(trimmed));
    explicit_bzero(secret, sizeof secret);
    return ERROR_NONE;
}

/* libcurl reads the CA file itself, without a limit, so the file is checked first. */
static enum error authority_check(const char *path, struct error_text *error)
{
    struct buffer pem;
    buffer_init(&pem);
    enum error failed = file_read(path, (size_t)LIMIT_PEM_FILE_BYTES, &pem, nullptr, error);
    buffer_close(&pem);
    return failed;
}

static size_t take_answer(char *bytes, size_t size, size_t n, void *arg)
{
    struct buffer *answer = arg;
    if (answer->len + size * n > JOIN_ANSWER_BYTES) {
        return 0; /* libcurl aborts the transfer */
    }
    buffer_append(answer, bytes, size * n);
    return size * n;
}

/* Sends one join request to one member. Returns true if the node has joined, and otherwise the reason in `why`. */
static bool ask(const char *url, const struct credentials *credentials, const struct buffer *body,
                struct api_joined *joined, struct error_text *why)
{
    CURL *curl = curl_easy_init();
    CHECK(curl != nullptr);
    struct buffer answer;
    buffer_init(&answer);
    struct curl_slist *headers = curl_slist_append(nullptr, "Content-Type: application/json");
    const char *secret = credentials->authorization;
    char detail[CURL_ERROR_SIZE] = "";
    trust_system(curl);
    /* The addresses of a name are shuffled, so that the retries don't all go to the same node, which may hang. */
    bool is_set = headers != nullptr && (secret[0] == 0 || curl_slist_append(headers, secret) != nullptr) &&
                  (credentials->authority == nullptr || trust_only(curl, credentials->authority)) &&
                  curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, detail) == CURLE_OK &&
                  curl_easy_setopt(curl, CURLOPT_DNS_SHUFFLE_ADDRESSES, 1L) == CURLE_OK &&
                  curl_easy_setopt(curl, CURLOPT_URL, url) == CURLE_OK &&
                  curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers) == CURLE_OK &&
                  curl_easy_setopt(curl, CURLOPT_POSTFIELDS, (const char *)body->base) == CURLE_OK &&
                  curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE, (long)body->len) == CURLE_OK &&
                  curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT_MS, (long)JOIN_CONNECT_MS) == CURLE_OK &&
                  curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, (long)JOIN_ANSWER_MS) == CURLE_OK &&
                  curl_easy_setopt(curl, CURLOPT_PROXY, "") == CURLE_OK &&
                  curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, take_answer) == CURLE_OK &&
                  curl_easy_setopt(curl, CURLOPT_WRITEDATA, &answer) == CURLE_OK;
    CHECK(is_set);
    CURLcode code = curl_easy_perform(curl);
    long status = 0;
    bool is_joined = false;
    if (code != CURLE_OK) {
        const struct trust_failure failure = {
            .easy = curl, .code = code, .detail = detail, .ca_file = credentials->authority};
        if (!trust_explain(&failure, why->text, sizeof why->text)) {
            (void)error_set(why, ERROR_NETWORK, "%s", curl_easy_strerror(code));
        }
    } else {
        CHECK(curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status) == CURLE_OK);
        is_joined = api_parse_joined((unsigned)status, buffer_slice(&answer), joined, why);
    }
    curl_slist_free_all(headers);
    curl_easy_cleanup(curl);
    buffer_close(&answer);
    return is_joined;
}

/* Sends the join request to each URL of --join in turn, until one succeeds. Returns false if none does. */
static bool ask_all(struct node *node, const struct credentials *credentials, const struct buffer *body,
                    struct api_joined *joined)
{
    const char *rest = node->options->join;
    while (*rest != 0) {
        size_t len = strcspn(rest, ",");
        size_t base = len > 0 && rest[len - 1] == '/' ? len - 1 : len;
        char url[LIMIT_ADDRESS_BYTES + 32];
        (void)snprintf(url, sizeof url, "%.*s/cluster/members", (int)base, rest);
        struct error_text why = {{0}};
        if (ask(url, credentials, body, joined, &why)) {
            return true;
        }
        log_warning(&node->log, "not joined yet", LOG_TEXT("asked", url), LOG_TEXT("reason", why.text));
        rest += len;
        rest += *rest == ',';
    }
    return false;
}

static void ask_until_answered(struct node *node, const struct replica_member *self, struct credentials *credentials,
                               struct api_joined *joined)
{
    struct address_text raft;
    const struct replica_member *moved = spec_find(&node->options->moved, self->name);
    self = moved != nullptr ? moved : self;
    spec_address_print(self->host, self->raft_port, &raft);
    const struct api_join join = {
        .name = self->name,
        .incarnation = storage_identity(node->storage)->incarnation,
        .http = node->endpoints.advertise_http.text,
        .raft = raft.text,
    };
    const char *secret = node->options->join_token_file;
    struct buffer body;
    buffer_init(&body);
    api_render_join(&join, &body);
    unsigned backoff_ms = JOIN_BACKOFF_MS;
    while (!ask_all(node, credentials, &body, joined)) {
        /* Joining may take a long time, so report readiness now. Otherwise systemd would time out the start. */
        notify_manager("READY=1\nSTATUS=has not joined yet: retrying %s", node->options->join);
        (void)usleep(backoff_ms * 1000u);
        backoff_ms = 2 * backoff_ms < JOIN_BACKOFF_MAX_MS ? 2 * backoff_ms : JOIN_BACKOFF_MAX_MS;
        struct error_text why;
        /* The token file is read again for each retry, because an operator may have replaced it. */
        if (secret != nullptr && credentials_read(secret, credentials, &why) != ERROR_NONE) {
            log_warning(&node->log, "using the previous token", LOG_TEXT("reason", why.text));
        }
    }
    buffer_close(&body);
}

int node_join(struct node *node)
{
    struct error_text error = {{0}};
    struct api_joined joined;
    const struct replica_member *self = &node->spec.members[0];
    CHECK(node->spec.n_members == 1 && curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK);
    const char *secret = node->options->join_token_file;
    struct credentials credentials = {.authority = node->options->join_ca != nullptr ? node->options->join_ca
                                                                                     : node->options->tls_ca};
    /* The files are read first, so that an unusable one leaves no identity in the data directory. */
    enum error failed = secret == nullptr ? ERROR_NONE : credentials_read(secret, &credentials, &error);
    if (failed == ERROR_NONE && credentials.authority != nullptr) {
        failed = authority_check(credentials.authority, &error);
    }
    if (failed == ERROR_NONE) {
        failed = replica_join_begin(node->storage, &node->loop, self, &error);
    }
    if (failed == ERROR_NONE) {
        log_info(&node->log, "joining", LOG_TEXT("node", self->name), LOG_TEXT("asks", node->options->join));
        ask_until_answered(node, self, &credentials, &joined);
        failed = replica_join_end(node->storage, joined.cluster_id, joined.id, &error);
    }
    explicit_bzero(credentials.authorization, sizeof credentials.authorization);
    curl_global_cleanup();
    if (failed != ERROR_NONE) {
        log_write(&node->log, LOG_LEVEL_ERROR, slice_of(error.text), nullptr, 0);
        return failed == ERROR_INVALID ? EXIT_USAGE : EXIT_RUNTIME;
    }
    log_info(&node->log, "joined", LOG_TEXT("node", self->name), LOG_U64("id", joined.id));
    return EXIT_ASKED;
}
