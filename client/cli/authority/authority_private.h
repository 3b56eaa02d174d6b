#ifndef BATON_CLI_AUTHORITY_AUTHORITY_PRIVATE_H
#define BATON_CLI_AUTHORITY_AUTHORITY_PRIVATE_H

#include "cli/authority/authority.h"
#include "shared/bundle/bundle.h"
#include "shared/bundle/crypto.h"
#include "shared/system/errors.h"
#include "shared/system/system.h"
#include "shared/system/text.h"

/* An older program would give every token all prefixes, or write bundles that forget a move or a replaced CA. */
enum { STATE_FORMAT = 1, STATE_FORMAT_WITH_PREFIXES = 2, STATE_FORMAT_WITH_CHANGES = 3 };

struct authority {
    const struct authority_request *request;
    json_t *state;
    json_t *nodes; /* in the state, by name: address, certificate, key */
    json_t *
        tokens; /* in the state, by name: role, secret, holder, prefixes, the kind of its file, and its retired secrets */
    json_t *pool; /* owns the state and all temporary values */
    int64_t now_s;
    int lock; /* the open directory */
    int failure_code;
    const char *preface;      /* printed before the setups; may be NULL */
    const json_t *first_node; /* must be set up before the others; may be NULL */
    const char *advice;       /* printed last; may be NULL */
    const char *new_ca_key;   /* of a replacement that this command makes or completes; else NULL */
};

/* state.c. Results live until the command ends. */
json_t *authority_keep(struct authority *authority, json_t *value);
const char *authority_format(struct authority *authority, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
const char *authority_path(struct authority *authority, const char *name);
const char *authority_time(struct authority *authority, int64_t at_s);
const char *authority_read(struct authority *authority, const char *name); /* NULL: see errno */
bool authority_write(struct authority *authority, const char *name, const char *text);
bool authority_save(struct authority *authority);
void authority_require_format(struct authority *authority, int format);
/* Prints the message and returns false. */
bool authority_fail(struct authority *authority, int code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
const char *state_text(const json_t *object, const char *key);
json_int_t state_number(const json_t *object, const char *key);
void state_set(json_t *object, const char *key, json_t *value); /* takes the value; NULL deletes */

/* nodes.c */
bool authority_check_syntax(struct authority *authority, const char *name);
bool authority_check_name(struct authority *authority, const char *name); /* also that it is unused */
/* The node founded the cluster alone and now has peers. Without its data it must join them, or it would found a second cluster. */
bool authority_is_grown_founder(const struct authority *authority, const json_t *node);
bool authority_is_host(const char *host);
/* `entry` is NAME=HOST[:HTTP_PORT[:RAFT_PORT]]. NULL: it is not. */
json_t *authority_parse_node(struct authority *authority, const char *entry);
/* Adds it to the state, without a certificate. NULL: the reason has been printed. */
json_t *authority_insert_node(struct authority *authority, const char *entry);

/* certificates.c */
bool authority_set_certificate_options(struct authority *authority);
bool authority_create_ca(struct authority *authority);
/* Copies the key of a new CA into place once the saved state has that CA. */
bool authority_settle_ca(struct authority *authority);
/* Deletes ca.key.new, which marks a replacement whose bundles are not all written. */
bool authority_finish_ca(struct authority *authority);
bool authority_certify(struct authority *authority, json_t *node);

/* tokens.c */
void authority_create_secrets(struct authority *authority);
/* Gives each token in a node's file a new secret. The old secrets work for the grace period. */
bool authority_import_tokens(struct authority *authority, const json_t *lines);
const char *token_prefixes(const json_t *token);
const char *authority_render_tokens(struct authority *authority);

/* rebuild.c: fills an empty state, except for the CA, from the request's origin. */
bool authority_rebuild(struct authority *authority);

/* bundles.c */
bool authority_write_bundles(struct authority *authority);
bool authority_delete_bundle(struct authority *authority, const char *name);

#endif
