/* Fuzzes the parser of the --tokens file. A file is rejected with a reason, or accepted. Parsing its lines again
 * must give the same API tokens, so that a reload locks no client out. */
#include "auth/tokens.h"
#include "fuzz.h"

static void check_comes_back(struct tokens *tokens)
{
    struct token *before[LIMIT_TOKENS];
    struct tokens *again;
    struct buffer text;
    size_t n = tokens->n;
    buffer_init(&text);
    for (size_t i = 0; i < n; i++) {
        const struct permit *permit = token_permit(tokens->list[i]);
        CHECK(permit->n_prefixes >= 1 && permit->n_prefixes <= LIMIT_TOKEN_PREFIXES);
        CHECK(permit_covers(permit, permit->prefixes[0]));
        before[i] = tokens->list[i];
        buffer_printf(&text, "%s\n", tokens->list[i]->text);
    }
    CHECK(tokens_parse(buffer_slice(&text), &again, nullptr) == ERROR_NONE);
    tokens_replace(&tokens, again);
    CHECK(tokens->n == n);
    for (size_t i = 0; i < n; i++) {
        CHECK(tokens->list[i] == before[i] && before[i]->is_current);
    }
    buffer_close(&text);
    tokens_close(tokens);
}

/* Whatever a reload reads, it leaves a token in use, and gives a reason if it fails. */
static void check_reload(struct slice text)
{
    struct tokens *tokens;
    struct error_text fault;
    CHECK(tokens_parse(slice_of("a read * ca978112ca1bbdcafac231b39a23dc4da786eff8147c4e72b9807785afee48bb\n"), &tokens,
                       nullptr) == ERROR_NONE);
    CHECK(tokens_reload(&tokens, "tokens", text, &fault) == ERROR_NONE || fault.text[0] != 0);
    CHECK(tokens->n > 0);
    tokens_close(tokens);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    check_reload((struct slice){bytes, len});
    struct tokens *tokens;
    struct error_text text = {{0}};
    enum error error = tokens_parse((struct slice){bytes, len}, &tokens, &text);
    CHECK((error == ERROR_NONE) == (text.text[0] == 0) && (error == ERROR_NONE) == (tokens != nullptr));
    if (tokens != nullptr) {
        check_comes_back(tokens);
    }
    return 0;
}
