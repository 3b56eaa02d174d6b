/* tokens: the API tokens that this node accepts, from the file that --tokens names. They are unrelated to fencing
 * tokens.
 *
 * Each line of the file defines one API token. Empty lines and lines that begin with '#' are ignored.
 *
 *      NAME ROLE PREFIXES [HOLDER] SHA-256 [QUOTA...] [expires=RFC3339]
 *
 * ROLE is read, lock or admin. PREFIXES is a comma-separated list of schedule id prefixes, each followed by '*'.
 * SHA-256 is the hexadecimal hash of the secret, which only the client has. A QUOTA is one of the max_* fields below,
 * as in max_waiters=10. Error messages never quote a line, because it might contain a secret by mistake.
 *
 * batond owns the set, and replaces it when the file changes. The service calls tokens_find for each request that needs
 * an API token. Tokens are reference counted, so a request or a stream can keep one across a reload; `is_current` tells
 * whether it is still valid. */
#ifndef BATON_AUTH_TOKENS_H
#define BATON_AUTH_TOKENS_H

#include <stddef.h>
#include <stdint.h>

#include "base/check.h"
#include "base/error.h"
#include "base/limits.h"
#include "core/model/permit.h"

#define TOKEN_DIGEST_BYTES 32u
#define TOKEN_NO_QUOTA     UINT64_MAX
#define TOKEN_NO_EXPIRY    INT64_MAX

struct token {
    struct permit permit; /* name, role, prefixes and bound holder; the slices point into `text` */
    struct slice prefixes[LIMIT_TOKEN_PREFIXES];
    uint8_t digest[TOKEN_DIGEST_BYTES];
    int64_t expires_ms;       /* Unix time, or TOKEN_NO_EXPIRY */
    uint64_t max_schedules;   /* schedules under the prefixes, cluster-wide; any quota may be TOKEN_NO_QUOTA */
    uint64_t max_agents;      /* agents with a job under the prefixes, cluster-wide */
    uint64_t max_host_agents; /* agents with a job under the prefixes, on one host; never 0 */
    uint64_t max_listed_jobs; /* entries in agents' job lists, under the prefixes; never 0 */
    uint64_t max_waiters;     /* waiting acquires on one node */
    uint64_t max_streams;     /* event streams on one node */
    uint64_t n_streams;       /* event streams open on this node; maintained by events/subscribers.c */
    uint64_t n_waiters;       /* acquires waiting on this node; maintained by service/waiters.c */
    size_t uses;              /* the reference count: one for the set, and one for each token_use */
    bool is_current;          /* the token's line is in the current file, and has not expired */
    char text[];              /* the token's line in the file */
};

enum { TOKENS_IN_USE_MAX = 2 * LIMIT_TOKENS }; /* those of the valid lines, and those that invalid lines keep */

struct tokens {
    struct token *list[TOKENS_IN_USE_MAX];
    size_t n;
    struct buffer file; /* the text that was parsed */
};

/* Both create a set, which the caller frees with tokens_close. They reject the whole file if a line is invalid, a name
 * or a secret appears twice, or there is no token or more than LIMIT_TOKENS. The error gives the reason and, if one
 * line is at fault, its number. */
enum error tokens_parse(struct slice text, struct tokens **tokens, struct error_text *error) MUST_CHECK;
enum error tokens_read(const char *path, struct tokens **tokens, struct error_text *error) MUST_CHECK;
/* The first step of tokens_read: appends the file's content to `text`. May be called on any thread. */
enum error tokens_load(const char *path, struct buffer *text, struct error_text *error) MUST_CHECK;
/* Applies `text`, the new content of the file `path`, to the set in use. Valid lines apply. An invalid line keeps the
 * token whose hash it holds as it was, and `fault` names the first such line; otherwise `fault` is "".
 *
 * A text without a valid line, or one that is cut off within a line, is probably the result of a failed write. Then the
 * call fails with the reason in `fault`, and changes nothing. */
enum error tokens_reload(struct tokens **tokens, const char *path, struct slice text, struct error_text *fault)
    MUST_CHECK;
void tokens_close(struct tokens *tokens); /* NULL is allowed */
/* Replaces `*tokens` with `newer`, and frees the old set. A token whose line is unchanged keeps its object, and so its
 * counters. */
void tokens_replace(struct tokens **tokens, struct tokens *newer);
/* Updates each token's `is_current` for the time `wall_ms`. Returns true if a token has expired since the last call. */
bool tokens_expire(struct tokens *tokens, int64_t wall_ms);

/* Returns the token with this secret, even if it has expired, or NULL. Compares all hashes in constant time. */
struct token *tokens_find(const struct tokens *tokens, struct slice secret);
/* Returns the token that has the same secret as `older`, a token from before a reload. NULL if it was removed. */
struct token *tokens_find_successor(const struct tokens *tokens, const struct token *older);

struct token *token_use(struct token *token);                              /* takes a reference; NULL is allowed */
void token_let_go(struct token *token);                                    /* drops a reference; NULL is allowed */
static inline const struct permit *token_permit(const struct token *token) /* NULL if `token` is NULL */
{
    return token == nullptr ? nullptr : &token->permit;
}

/* ---- tokens_tls.c ---- */

void token_digest(struct slice secret, uint8_t digest[TOKEN_DIGEST_BYTES]);
/* Compares in constant time. */
bool token_digests_equal(const uint8_t a[TOKEN_DIGEST_BYTES], const uint8_t b[TOKEN_DIGEST_BYTES]);

#endif
