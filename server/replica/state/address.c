#include "replica/state/address.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool take_word(const char **text, char *word, size_t size)
{
    size_t len = strcspn(*text, " ");
    if (len == 0 || len >= size) {
        return false;
    }
    memcpy(word, *text, len);
    word[len] = 0;
    *text += len;
    if (**text == ' ') {
        (*text)++;
    }
    return true;
}

static bool parse_incarnation(const char *digits, uint8_t incarnation[16])
{
    if (strspn(digits, "0123456789abcdef") != 32 || digits[32] != 0) {
        return false;
    }
    for (size_t i = 0; i < 16; i++) {
        char pair[3] = {digits[2 * i], digits[2 * i + 1], 0};
        incarnation[i] = (uint8_t)strtoul(pair, nullptr, 16);
    }
    return true;
}

static bool split_port(const char *address, char *host, size_t size, uint16_t *port)
{
    const char *colon = strrchr(address, ':');
    if (colon == nullptr || colon == address) {
        return false;
    }
    const char *begin = address;
    size_t len = (size_t)(colon - address);
    if (begin[0] == '[') {
        if (len < 3 || begin[len - 1] != ']') {
            return false;
        }
        begin++;
        len -= 2;
    }
    char *end;
    unsigned long number = strtoul(colon + 1, &end, 10);
    if (len >= size || colon[1] < '0' || colon[1] > '9' || *end != 0 || number == 0 || number > 65535) {
        return false;
    }
    memcpy(host, begin, len);
    host[len] = 0;
    *port = (uint16_t)number;
    return true;
}

bool address_parse(const char *text, struct address *address)
{
    char digits[40];
    *address = (struct address){0};
    return take_word(&text, address->name, sizeof address->name) && take_word(&text, digits, sizeof digits) &&
           take_word(&text, address->raft, sizeof address->raft) &&
           take_word(&text, address->http, sizeof address->http) && *text == 0 &&
           parse_incarnation(digits, address->incarnation) &&
           split_port(address->raft, address->raft_host, sizeof address->raft_host, &address->raft_port);
}

bool address_set_raft(struct address *address, struct slice text)
{
    char raft[sizeof address->raft];
    if (text.len == 0 || text.len >= sizeof raft) {
        return false;
    }
    (void)snprintf(raft, sizeof raft, "%.*s", SLICE_PRINT(text));
    if (!split_port(raft, address->raft_host, sizeof address->raft_host, &address->raft_port)) {
        return false;
    }
    (void)snprintf(address->raft, sizeof address->raft, "%s", raft);
    return true;
}

void address_render_host_port(const char *host, uint16_t port, struct buffer *text)
{
    bool brackets = strchr(host, ':') != nullptr;
    buffer_printf(text, brackets ? "[%s]:%u" : "%s:%u", host, port);
}

void address_render(const char *name, const uint8_t incarnation[16], const struct replica_member *spec,
                    struct buffer *text)
{
    buffer_printf(text, "%s ", name);
    for (size_t i = 0; i < 16; i++) {
        buffer_printf(text, "%02x", incarnation[i]);
    }
    buffer_append(text, " ", 1);
    address_render_host_port(spec->host, spec->raft_port, text);
    buffer_append(text, " ", 1);
    address_render_host_port(spec->host, spec->http_port, text);
    buffer_append(text, "", 1);
}
