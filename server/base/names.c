#include "base/names.h"

#include <arpa/inet.h>
#include <string.h>

#include "base/limits.h"

bool ascii_is_alphanumeric(uint8_t byte)
{
    return (byte >= '0' && byte <= '9') || (byte >= 'a' && byte <= 'z') || (byte >= 'A' && byte <= 'Z');
}

bool node_name_is_valid(struct slice name)
{
    if (name.len == 0 || name.len > LIMIT_NAME_BYTES || !ascii_is_alphanumeric(name.base[0])) {
        return false;
    }
    for (size_t i = 0; i < name.len; i++) {
        if (!ascii_is_alphanumeric(name.base[i]) && (name.base[i] == 0 || strchr("._:@~-", name.base[i]) == NULL)) {
            return false;
        }
    }
    return true;
}

bool host_is_ip(const char *host)
{
    uint8_t address[16];
    return inet_pton(AF_INET, host, address) == 1 || inet_pton(AF_INET6, host, address) == 1;
}
