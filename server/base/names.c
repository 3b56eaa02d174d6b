#include "base/names.h"

#include <arpa/inet.h>

#include "base/limits.h"

bool ascii_is_alphanumeric(uint8_t byte)
{
    return (byte >= '0' && byte <= '9') || (byte >= 'a' && byte <= 'z') || (byte >= 'A' && byte <= 'Z');
}

/* This uses a lookup table for speed: each name in a request is checked when it is parsed, and again on every node. */
bool name_bytes_are_valid(struct slice name)
{
    static const bool is_allowed[UINT8_MAX + 1] = {
        ['0' ... '9'] = true, ['A' ... 'Z'] = true, ['a' ... 'z'] = true, ['.'] = true, ['_'] = true,
        [':'] = true,         ['@'] = true,         ['~'] = true,         ['-'] = true,
    };
    size_t i = 0;
    while (i < name.len && is_allowed[name.base[i]]) {
        i++;
    }
    return i == name.len;
}

bool node_name_is_valid(struct slice name)
{
    return name.len > 0 && name.len <= LIMIT_NAME_BYTES && ascii_is_alphanumeric(name.base[0]) &&
           name_bytes_are_valid(name);
}

bool host_is_ip(const char *host)
{
    uint8_t address[16];
    return inet_pton(AF_INET, host, address) == 1 || inet_pton(AF_INET6, host, address) == 1;
}

bool text_is_visible(struct slice text, size_t max)
{
    if (text.len == 0 || text.len > max) {
        return false;
    }
    for (size_t i = 0; i < text.len; i++) {
        if (text.base[i] <= ' ' || text.base[i] >= 0x7f) {
            return false;
        }
    }
    return true;
}
