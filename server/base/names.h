/* names: syntax checks for names and IP addresses. */
#ifndef BATON_BASE_NAMES_H
#define BATON_BASE_NAMES_H

#include "base/slice.h"

/* A-Z, a-z or 0-9, in any locale. */
bool ascii_is_alphanumeric(uint8_t byte);

/* True if `name` consists only of A-Z a-z 0-9 . _ : @ ~ -, or is empty. */
bool name_bytes_are_valid(struct slice name);

/* True if `name` has 1 to 256 bytes that name_bytes_are_valid accepts, and begins with a letter or digit. */
bool node_name_is_valid(struct slice name);

/* True for an IPv4 or IPv6 address without brackets. */
bool host_is_ip(const char *host);

/* 1 to `max` bytes of printable ASCII without spaces. */
bool text_is_visible(struct slice text, size_t max);

#endif
