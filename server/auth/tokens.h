/* tokens: who may use this node, from the file of --tokens.
 *
 * One token a line, with blanks between: NAME ROLE PREFIXES [HOLDER] SHA-256 [QUOTA...] [expires=RFC3339].
 * ROLE is read, lock or admin, PREFIXES
 * are beginnings of schedule ids with a '*' behind each and commas between ("*" is all), SHA-256 is that of the secret in
 * hexadecimal, and a QUOTA is max_NAME=N, for a field of struct token. Empty lines and those that begin with '#' are comments. The
 * secrets themselves are only with the clients, and no error message repeats a line: it may be a secret.
 *
 * A token outlives its file: whoever was let in by it keeps it until it is let go of, and is told whether it still counts. */
#ifndef BATON_AUTH_TOKENS_H
#define BATON_AUTH_TOKENS_H

#include <stdbool.h>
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
    struct permit permit; /* its slices are in `text` */
    struct slice prefixes[LIMIT_TOKEN_PREFIXES];
    uint8_t digest[TOKEN_DIGEST_BYTES];
    int64_t expires_ms;       /* Unix time, or TOKEN_NO_EXPIRY */
    uint64_t max_schedules;   /* under its prefixes, in the cluster; TOKEN_NO_QUOTA: any number */
    uint64_t max_agents;      /* likewise */
    uint64_t max_host_agents; /* of those, on one host; not 0 */
    uint64_t max_listed_jobs; /* in job lists, under its prefixes; not 0 */
    uint64_t max_waiters;     /* on one node; likewise */
    uint64_t max_streams;     /* event streams on one node; likewise */
    uint64_t n_streams;       /* counted by events */
    uint64_t n_waiters;       /* counted by the service */
    size_t uses;              /* the set's own, and one of each token_use */
    bool is_current;          /* it is in the newest file, and has not expired */
    char text[];              /* its line */
};

struct tokens {
    struct token *list[LIMIT_TOKENS];
    size_t n;
};

/* Refused whole, with line and reason, is what has one line that is wrong, a name or a secret twice, or no token at all. */
enum error tokens_parse(struct slice text, struct tokens **tokens, struct error_text *error) MUST_CHECK;
enum error tokens_read(const char *path, struct tokens **tokens, struct error_text *error) MUST_CHECK;
/* The two halves of tokens_read. The first appends the file to `text`, and may be called on any thread. */
enum error tokens_load(const char *path, struct buffer *text, struct error_text *error) MUST_CHECK;
enum error tokens_parse_file(const char *path, struct slice text, struct tokens **tokens, struct error_text *error)
    MUST_CHECK;
void tokens_close(struct tokens *tokens); /* NULL is allowed */
/* Takes the place of `*tokens` with what `newer` has. A token whose line is the same stays the same. */
void tokens_replace(struct tokens **tokens, struct tokens *newer);
/* Sets `is_current` by the time. True: a token has expired since the last call. */
bool tokens_expire(struct tokens *tokens, int64_t wall_ms);

/* The token with this secret; NULL: none. Takes as long for every secret of this length. */
struct token *tokens_find(const struct tokens *tokens, struct slice secret);
/* The token with the same secret as one of an earlier file; NULL: it was removed. */
struct token *tokens_find_successor(const struct tokens *tokens, const struct token *older);

struct token *token_use(struct token *token);                              /* NULL stays NULL */
void token_let_go(struct token *token);                                    /* of it; NULL is allowed */
static inline const struct permit *token_permit(const struct token *token) /* NULL stays NULL */
{
    return token == NULL ? NULL : &token->permit;
}

/* ---- tokens_tls.c ---- */

void token_digest(struct slice secret, uint8_t digest[TOKEN_DIGEST_BYTES]);
/* In the same time, wherever they differ. */
bool token_digests_equal(const uint8_t a[TOKEN_DIGEST_BYTES], const uint8_t b[TOKEN_DIGEST_BYTES]);

#endif
