/* address_set: a small set of IP addresses in text form. Private to libbaton. */
#ifndef BATON_LIB_ADDRESS_SET_H
#define BATON_LIB_ADDRESS_SET_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>

enum { ADDRESS_SET_MAX = 16 };

/* Zero-initialised, it is empty. */
struct address_set {
    char addresses[ADDRESS_SET_MAX][INET6_ADDRSTRLEN]; /* oldest first */
    size_t n;
};

bool address_set_has(const struct address_set *set, const char *address);
/* A full set drops its oldest address. */
void address_set_add(struct address_set *set, const char *address);
void address_set_remove(struct address_set *set, const char *address);

#endif
