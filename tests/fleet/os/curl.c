/* The part of libcurl's easy and multi interfaces that the program uses, over the simulated network. */
#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "os/kernel.h"
#include "os/network.h"

/* A multi handle. */
struct pool {
    uint64_t kept[LISTENERS_MAX]; /* by node: its `boots` if a connection to it is kept alive; else 0 */
    CURLMsg message;
};

/* An easy handle. */
struct transfer {
    struct os_process *process;
    struct transfer *next; /* the next transfer of the same process */
    /* options */
    char *url;
    char *body;
    const char *method;
    const struct curl_slist *headers;
    long connect_ms;
    long total_ms;
    bool needs_new_connection;
    bool closes_connection;
    curl_write_callback on_head, on_body;
    curl_prereq_callback on_sending;
    void *head_context, *body_context, *sending_context, *private_data;
    /* progress */
    struct pool *pool;
    struct listener *listener;
    struct connection *connection;
    struct packet *received;
    uint64_t began_ns;
    bool is_sent;
    bool has_ended;
    bool is_reported;
    CURLcode result;
    long status;
    curl_off_t retry_after_s;
};

/* ---- one transfer ---- */

static void transfer_disconnect(struct transfer *transfer)
{
    if (transfer->connection != nullptr) {
        connection_close(transfer->connection, SIDE_CLIENT);
    }
    transfer->connection = nullptr;
    for (struct packet *packet; (packet = transfer->received) != nullptr;) {
        transfer->received = packet->next;
        free(packet);
    }
}

static void transfer_end(struct transfer *transfer, CURLcode result)
{
    if (result == CURLE_OK && !transfer->closes_connection) {
        transfer->pool->kept[transfer->listener->node->index] = transfer->listener->node->boots;
    }
    transfer_disconnect(transfer);
    transfer->has_ended = true;
    transfer->result = result;
}

static void transfer_receive(void *context, struct packet *packet)
{
    struct transfer *transfer = context;
    struct packet **last = &transfer->received;
    while (*last != nullptr) {
        last = &(*last)->next;
    }
    *last = packet;
    machine_notify(transfer->process->machine);
}

static void transfer_send(struct transfer *transfer)
{
    static char address[] = "192.0.2.1";
    const char *host = strstr(transfer->url, "://") + 3;
    int host_len = (int)strcspn(host, "/");
    struct buffer request = {0};
    buffer_printf(&request, "%s\n%s\nHost: %.*s\n", transfer->method, host + host_len, host_len, host);
    for (const struct curl_slist *header = transfer->headers; header != nullptr; header = header->next) {
        buffer_append_slice(&request, slice_of(header->data));
        buffer_append(&request, "\n", 1);
    }
    buffer_append(&request, "\n", 1);
    buffer_append_slice(&request, slice_of(transfer->body));
    (void)transfer->on_sending(transfer->sending_context, address, address, 0, 0);
    connection_send(transfer->connection, SIDE_CLIENT, PACKET_REQUEST, 0, buffer_slice(&request));
    buffer_close(&request);
    transfer->is_sent = true;
}

static void transfer_begin(struct transfer *transfer)
{
    transfer->listener = listener_find(transfer->url);
    CHECK(transfer->listener != nullptr);
    const struct sim_node *node = transfer->listener->node;
    uint64_t *kept = &transfer->pool->kept[node->index];
    transfer->began_ns = os_now_ns();
    transfer->connection =
        connection_open(os.process->machine, transfer->listener, (struct endpoint){transfer_receive, transfer});
    if (!transfer->needs_new_connection && node->running && *kept == node->boots) {
        *kept = 0;
        transfer_send(transfer);
    } else {
        connection_send(transfer->connection, SIDE_CLIENT, PACKET_CONNECT, 0, slice_of(nullptr));
    }
}

static void transfer_read_head(struct transfer *transfer, struct packet *packet)
{
    static const char retry_after[] = "Retry-After:";
    static char last_line[] = "\r\n";
    transfer->status = packet->status;
    for (char *line = packet->bytes, *end; (end = strchr(line, '\n')) != nullptr; line = end + 1) {
        if (strncmp(line, retry_after, strlen(retry_after)) == 0) {
            transfer->retry_after_s = strtol(line + strlen(retry_after), nullptr, 10);
        }
        (void)transfer->on_head(line, 1, (size_t)(end + 1 - line), transfer->head_context);
    }
    (void)transfer->on_head(last_line, 1, strlen(last_line), transfer->head_context);
}

static void transfer_read(struct transfer *transfer, struct packet *packet)
{
    if (packet->kind == PACKET_CONNECTED) {
        transfer_send(transfer);
    } else if (packet->kind == PACKET_HEAD) {
        transfer_read_head(transfer, packet);
    } else if (packet->kind == PACKET_BODY) {
        if (transfer->on_body(packet->bytes, 1, packet->len, transfer->body_context) != packet->len) {
            transfer_end(transfer, CURLE_WRITE_ERROR);
        }
    } else if (packet->kind == PACKET_END) {
        transfer_end(transfer, CURLE_OK);
    } else {
        transfer_end(transfer, transfer->is_sent ? CURLE_RECV_ERROR : CURLE_COULDNT_CONNECT);
    }
}

/* Returns when the transfer must next be advanced even if no packet arrives: to connect, or to time out. */
static uint64_t transfer_due_ns(const struct transfer *transfer)
{
    uint64_t total_ns = transfer->total_ms != 0 ? transfer->began_ns + (uint64_t)transfer->total_ms * SIM_MS : FOREVER;
    if (transfer->has_ended || transfer->connection == nullptr) {
        return transfer->has_ended ? FOREVER : 0;
    }
    return transfer->is_sent || transfer->connect_ms == 0
               ? total_ns
               : MIN(total_ns, transfer->began_ns + (uint64_t)transfer->connect_ms * SIM_MS);
}

static void transfer_advance(struct transfer *transfer)
{
    if (!transfer->has_ended && transfer->connection == nullptr) {
        transfer_begin(transfer);
    }
    if (os_now_ns() >= transfer_due_ns(transfer)) {
        transfer_end(transfer, CURLE_OPERATION_TIMEDOUT);
    }
    for (struct packet *packet; (packet = transfer->received) != nullptr;) {
        transfer->received = packet->next;
        transfer_read(transfer, packet);
        free(packet);
    }
}

static void transfer_free(struct transfer *transfer)
{
    struct transfer **link = &transfer->process->transfers;
    while (*link != transfer) {
        link = &(*link)->next;
    }
    *link = transfer->next;
    transfer_disconnect(transfer);
    free(transfer->url);
    free(transfer->body);
    free(transfer);
}

void transfers_abort(struct os_process *process)
{
    while (process->transfers != nullptr) {
        transfer_free(process->transfers);
    }
}

/* ---- the easy interface ---- */

CURLcode os_curl_global_init(long flags)
{
    (void)flags;
    return CURLE_OK;
}

CURL *os_curl_easy_init(void)
{
    struct transfer *transfer = os_allocate(sizeof *transfer);
    transfer->process = os.process;
    transfer->next = os.process->transfers;
    os.process->transfers = transfer;
    return transfer;
}

void os_curl_easy_cleanup(CURL *easy)
{
    if (easy != nullptr) {
        transfer_free(easy);
    }
}

static void transfer_set_number(struct transfer *transfer, CURLoption option, long number)
{
    transfer->connect_ms = option == CURLOPT_CONNECTTIMEOUT_MS ? number : transfer->connect_ms;
    transfer->total_ms = option == CURLOPT_TIMEOUT_MS ? number : transfer->total_ms;
    transfer->needs_new_connection = option == CURLOPT_FRESH_CONNECT ? number != 0 : transfer->needs_new_connection;
    transfer->closes_connection = option == CURLOPT_FORBID_REUSE ? number != 0 : transfer->closes_connection;
}

static void transfer_set_pointer(struct transfer *transfer, CURLoption option, void *pointer)
{
    transfer->url = option == CURLOPT_URL ? strdup(pointer) : transfer->url;
    transfer->body =
        option == CURLOPT_COPYPOSTFIELDS || option == CURLOPT_POSTFIELDS ? strdup(pointer) : transfer->body;
    transfer->method = option == CURLOPT_CUSTOMREQUEST ? pointer : transfer->method;
    transfer->headers = option == CURLOPT_HTTPHEADER ? pointer : transfer->headers;
    transfer->head_context = option == CURLOPT_HEADERDATA ? pointer : transfer->head_context;
    transfer->body_context = option == CURLOPT_WRITEDATA ? pointer : transfer->body_context;
    transfer->sending_context = option == CURLOPT_PREREQDATA ? pointer : transfer->sending_context;
    transfer->private_data = option == CURLOPT_PRIVATE ? pointer : transfer->private_data;
}

/* Options that don't matter to the simulation are accepted and ignored. */
CURLcode os_curl_easy_setopt(CURL *easy, CURLoption option, ...)
{
    struct transfer *transfer = easy;
    va_list arguments;
    va_start(arguments, option);
    if (option < CURLOPTTYPE_OBJECTPOINT) {
        transfer_set_number(transfer, option, va_arg(arguments, long));
    } else if (option < CURLOPTTYPE_FUNCTIONPOINT) {
        transfer_set_pointer(transfer, option, va_arg(arguments, void *));
    } else if (option == CURLOPT_HEADERFUNCTION) {
        transfer->on_head = va_arg(arguments, curl_write_callback);
    } else if (option == CURLOPT_WRITEFUNCTION) {
        transfer->on_body = va_arg(arguments, curl_write_callback);
    } else if (option == CURLOPT_PREREQFUNCTION) {
        transfer->on_sending = va_arg(arguments, curl_prereq_callback);
    }
    va_end(arguments);
    return CURLE_OK;
}

CURLcode os_curl_easy_getinfo(CURL *easy, CURLINFO info, ...)
{
    const struct transfer *transfer = easy;
    CURLcode code = CURLE_OK;
    va_list arguments;
    va_start(arguments, info);
    if (info == CURLINFO_RESPONSE_CODE) {
        *va_arg(arguments, long *) = transfer->status;
    } else if (info == CURLINFO_RETRY_AFTER) {
        *va_arg(arguments, curl_off_t *) = transfer->retry_after_s;
    } else if (info == CURLINFO_PRIVATE) {
        *va_arg(arguments, char **) = transfer->private_data;
    } else if (info == CURLINFO_OS_ERRNO) {
        *va_arg(arguments, long *) = transfer->result == CURLE_COULDNT_CONNECT ? ECONNREFUSED : 0;
    } else {
        code = CURLE_UNKNOWN_OPTION;
    }
    va_end(arguments);
    return code;
}

/* The program calls this only for webhooks, and to probe whether a node speaks TLS. */
CURLcode os_curl_easy_perform(CURL *easy)
{
    struct transfer *transfer = easy;
    thread_wait(nullptr, nullptr, rng_between(&os.rng, 5, 300) * SIM_MS);
    if (listener_find(transfer->url) != nullptr) {
        return CURLE_SSL_CONNECT_ERROR;
    }
    transfer->status = os.options.hooks.web_request(transfer->url, transfer->body);
    return CURLE_OK;
}

/* ---- the multi interface ---- */

CURLM *os_curl_multi_init(void)
{
    return os_allocate(sizeof(struct pool));
}

CURLMcode os_curl_multi_cleanup(CURLM *multi)
{
    free(multi);
    return CURLM_OK;
}

CURLMcode os_curl_multi_add_handle(CURLM *multi, CURL *easy)
{
    ((struct transfer *)easy)->pool = multi;
    return CURLM_OK;
}

CURLMcode os_curl_multi_remove_handle(CURLM *multi, CURL *easy)
{
    (void)multi;
    transfer_disconnect(easy);
    ((struct transfer *)easy)->pool = nullptr;
    return CURLM_OK;
}

CURLMcode os_curl_multi_perform(CURLM *multi, int *running)
{
    *running = 0;
    for (struct transfer *transfer = os.process->transfers; transfer != nullptr; transfer = transfer->next) {
        if (transfer->pool == multi) {
            transfer_advance(transfer);
            *running += !transfer->has_ended;
        }
    }
    return CURLM_OK;
}

CURLMsg *os_curl_multi_info_read(CURLM *multi, int *left)
{
    struct pool *pool = multi;
    *left = 0;
    for (struct transfer *transfer = os.process->transfers; transfer != nullptr; transfer = transfer->next) {
        if (transfer->pool == pool && transfer->has_ended && !transfer->is_reported) {
            transfer->is_reported = true;
            pool->message = (CURLMsg){CURLMSG_DONE, transfer, {.result = transfer->result}};
            return &pool->message;
        }
    }
    return nullptr;
}

struct pool_wait {
    const struct os_process *process;
    const struct pool *pool;
    const struct curl_waitfd *fds;
    unsigned fd_count;
};

static bool pool_is_ready(void *context)
{
    const struct pool_wait *wait = context;
    bool is_ready = false;
    for (const struct transfer *transfer = wait->process->transfers; transfer != nullptr; transfer = transfer->next) {
        is_ready = is_ready || (transfer->pool == wait->pool && transfer->received != nullptr);
    }
    for (unsigned i = 0; i < wait->fd_count; i++) {
        is_ready = is_ready || (descriptor_events(wait->process, wait->fds[i].fd) & POLLIN) != 0;
    }
    return is_ready;
}

// NOLINTNEXTLINE(readability-non-const-parameter): libcurl's signature
CURLMcode os_curl_multi_poll(CURLM *multi, struct curl_waitfd fds[], unsigned fd_count, int timeout_ms, int *ready)
{
    uint64_t due_ns = os_now_ns() + (uint64_t)timeout_ms * SIM_MS;
    CHECK(ready == nullptr);
    for (const struct transfer *transfer = os.process->transfers; transfer != nullptr; transfer = transfer->next) {
        due_ns = transfer->pool == multi ? MIN(due_ns, transfer_due_ns(transfer)) : due_ns;
    }
    struct pool_wait wait = {os.process, multi, fds, fd_count};
    thread_wait(pool_is_ready, &wait, due_ns > os_now_ns() ? due_ns - os_now_ns() : 0);
    return CURLM_OK;
}
