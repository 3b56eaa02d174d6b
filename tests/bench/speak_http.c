/* The HTTP/1.1 protocols: baton with JSON and with forms, bench_empty with baton's requests, and etcd's JSON
 * gateway. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "load.h"

enum { BODY_BYTES = 256 };

static void post(struct client *client, const char *folder, const char *name, const char *body)
{
    buffer_printf(&client->out, "POST %s%s HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: %zu\r\n\r\n%s", folder, name,
                  strlen(body), body);
}

/* Returns the response's body, or NULL if it is incomplete. Ends the program if the status is not a success. */
static const char *whole_body(const struct client *client)
{
    static const char stated[] = "\r\nContent-Length: ";
    const char *text = (const char *)client->in.base;
    const char *body = strstr(text, "\r\n\r\n");
    if (body == nullptr) {
        return nullptr;
    }
    body += 4;
    const char *length = strstr(text, stated);
    const char *last_chunk = length == nullptr ? strstr(body, "\r\n0\r\n") : nullptr;
    bool is_whole = length != nullptr ? strlen(body) >= strtoul(length + sizeof stated - 1, nullptr, 10)
                                      : last_chunk != nullptr && strstr(last_chunk, "\r\n\r\n") != nullptr;
    if (!is_whole) {
        return nullptr;
    }
    client_expect(client, strncmp(text, "HTTP/1.1 20", 11) == 0);
    return body;
}

static void baton_ask(struct client *client)
{
    if (client->holds) {
        buffer_printf(&client->out, "DELETE /locks/%s?token=%llu HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n", client->name,
                      (unsigned long long)client->token);
        return;
    }
    char body[BODY_BYTES];
    (void)snprintf(body, sizeof body, "{\"holder\":\"%s\",\"ttl_ms\":60000}", client->name);
    post(client, "/locks/", client->name, body);
}

static bool baton_hear(struct client *client)
{
    static const char key[] = "\"token\":";
    const char *body = whole_body(client);
    if (body == nullptr) {
        return false;
    }
    const char *field = strstr(body, key);
    uint64_t token = field == nullptr ? 0 : strtoull(field + sizeof key - 1, nullptr, 10);
    client_expect(client, client->holds ? token == client->token : token > client->token);
    client->token = token;
    return true;
}

/* Like baton_ask, but sends the acquire as a form, with the headers that curl sends. */
static void form_ask(struct client *client)
{
    if (client->holds) {
        baton_ask(client);
        return;
    }
    char body[BODY_BYTES];
    int len = snprintf(body, sizeof body, "holder=%s&ttl=1m", client->name);
    buffer_printf(&client->out,
                  "POST /locks/%s HTTP/1.1\r\nHost: 127.0.0.1\r\nAccept: */*\r\n"
                  "Content-Type: application/x-www-form-urlencoded\r\nContent-Length: %d\r\n\r\n%s",
                  client->name, len, body);
}

static bool form_hear(struct client *client)
{
    if (client->holds) {
        return baton_hear(client);
    }
    const char *body = whole_body(client);
    if (body == nullptr) {
        return false;
    }
    uint64_t token = strtoull(body, nullptr, 10);
    client_expect(client, token > client->token);
    client->token = token;
    return true;
}

static bool empty_hear(struct client *client)
{
    return whole_body(client) != nullptr;
}

static void etcd_open(struct client *client)
{
    const gnutls_datum_t name = {.data = (unsigned char *)client->name, .size = (unsigned)strlen(client->name)};
    gnutls_datum_t key;
    CHECK(gnutls_base64_encode2(&name, &key) == 0);
    client->session = key.data;
}

static void etcd_ask(struct client *client)
{
    const char *key = client->session;
    char body[BODY_BYTES];
    if (client->holds) {
        (void)snprintf(body, sizeof body, "{\"key\":\"%s\"}", key);
    } else {
        (void)snprintf(body, sizeof body,
                       "{\"compare\":[{\"target\":\"CREATE\",\"key\":\"%s\",\"create_revision\":0}],"
                       "\"success\":[{\"request_put\":{\"key\":\"%s\",\"value\":\"%s\",\"lease\":%d}}]}",
                       key, key, key, ETCD_LEASE);
    }
    post(client, "/v3/kv/", client->holds ? "deleterange" : "txn", body);
}

static bool etcd_hear(struct client *client)
{
    const char *body = whole_body(client);
    if (body != nullptr) {
        client_expect(client, strstr(body, client->holds ? "\"deleted\":\"1\"" : "\"succeeded\":true") != nullptr);
    }
    return body != nullptr;
}

const struct protocol speak_baton = {.name = "baton", .ask = baton_ask, .hear = baton_hear};
const struct protocol speak_baton_form = {.name = "baton-form", .ask = form_ask, .hear = form_hear};
const struct protocol speak_empty = {.name = "empty", .ask = baton_ask, .hear = empty_hear};
const struct protocol speak_etcd_json = {.name = "etcd-json", .open = etcd_open, .ask = etcd_ask, .hear = etcd_hear};
