/* What the files of this module share (see authority.h). The state is the content of state.json: the cluster's CA
 * certificate, nodes and API tokens. A bundle is a file with the addresses, certificates and secrets that one machine
 * needs. */
#ifndef BATON_CLI_AUTHORITY_AUTHORITY_PRIVATE_H
#define BATON_CLI_AUTHORITY_AUTHORITY_PRIVATE_H

#include "cli/authority/authority.h"
#include "shared/bundle/bundle.h"
#include "shared/bundle/crypto.h"
#include "shared/system/errors.h"
#include "shared/system/system.h"
#include "shared/system/text.h"

/* The format versions of state.json. The version is raised only when a feature that needs it is first used, so that
 * older programs then refuse the file. Otherwise they would ignore the tokens' prefixes (format 2), or write bundles
 * without the record that a node has moved or the CA was replaced (format 3). */
enum { STATE_FORMAT = 1, STATE_FORMAT_WITH_PREFIXES = 2, STATE_FORMAT_WITH_CHANGES = 3 };

struct authority {
    const struct authority_request *request;
    json_t *state;
    json_t *nodes; /* part of `state`; by name, each node's address, certificate and key */
    /* Part of `state`. Maps an API token's name to its fields, such as its role, its secret and its old secrets. */
    json_t *tokens;
    json_t *pool; /* owns the state and all temporary values */
    int64_t now_s;
    int lock; /* descriptor of the directory, locked with `flock` */
    int failure_code;
    const char *preface;      /* printed before the instructions for installing the bundles; may be NULL */
    const json_t *first_node; /* a node whose bundle must be installed before the others; may be NULL */
    const char *advice;       /* printed last; may be NULL */
    /* The new CA's key, if this command replaces the CA or completes an interrupted replacement. Otherwise NULL. */
    const char *new_ca_key;
};

/* state.c. Returned strings and JSON values belong to `pool`, and are valid until the command ends. */
json_t *authority_keep(struct authority *authority, json_t *value);
const char *authority_format(struct authority *authority, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
const char *authority_path(struct authority *authority, const char *name);
const char *authority_time(struct authority *authority, int64_t at_s);
const char *authority_read(struct authority *authority, const char *name); /* NULL on failure, with `errno` set */
bool authority_write(struct authority *authority, const char *name, const char *text);
bool authority_save(struct authority *authority);
void authority_require_format(struct authority *authority, int format);
/* Prints the error message, records `code` as the exit code, and returns false. */
bool authority_fail(struct authority *authority, int code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
const char *state_text(const json_t *object, const char *key);
json_int_t state_number(const json_t *object, const char *key);
void state_set(json_t *object, const char *key, json_t *value); /* takes ownership of `value`; NULL deletes the key */

/* nodes.c */
bool authority_check_syntax(struct authority *authority, const char *name);
bool authority_check_name(struct authority *authority, const char *name); /* checks the syntax, and that it is unused */
/* Whether `node` founded the cluster alone, and other nodes were added later. If such a node loses its data, it must
 * join the others, or it would found a second cluster. */
bool authority_is_grown_founder(const struct authority *authority, const json_t *node);
bool authority_is_host(const char *host);
/* Parses `entry`, which has the form NAME=HOST[:HTTP_PORT[:RAFT_PORT]], into a node object. Returns NULL, without a
 * message, if it is invalid. */
json_t *authority_parse_node(struct authority *authority, const char *entry);
/* Parses `entry`, and adds the node to the state, still without a certificate. Returns the node, or NULL after printing
 * an error. */
json_t *authority_insert_node(struct authority *authority, const char *entry);

/* certificates.c */
bool authority_set_certificate_options(struct authority *authority);
bool authority_create_ca(struct authority *authority);
/* Completes a replacement of the CA, whose new key is first written to ca.key.new. If that key belongs to the CA in the
 * saved state, writes ca.key and ca.pem, and sets `new_ca_key`. Otherwise does nothing. */
bool authority_settle_ca(struct authority *authority);
/* Deletes ca.key.new. While that file exists, it marks a replacement of the CA whose bundles may not all be written. */
bool authority_finish_ca(struct authority *authority);
bool authority_certify(struct authority *authority, json_t *node);

/* tokens.c */
void authority_create_secrets(struct authority *authority);
/* Recreates the API tokens from `lines`, the entries of a node's tokens file. That file has only digests, so each token
 * gets a new secret. An old secret stays valid for `request->grace_ms`, or until its own expiry if that is sooner. */
bool authority_import_tokens(struct authority *authority, const json_t *lines);
const char *token_prefixes(const json_t *token);
const char *authority_render_tokens(struct authority *authority);

/* rebuild.c. Fills an empty state, except for the CA, from `request->origin`, which describes one node's files. */
bool authority_rebuild(struct authority *authority);

/* bundles.c */
bool authority_write_bundles(struct authority *authority);
bool authority_delete_bundle(struct authority *authority, const char *name);

#endif
