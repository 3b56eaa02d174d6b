/* Fuzzes the parser of environment files. The variables must be well-formed, and no message may quote the file.
 * Writing the variables out in quotes must give a file with the same values and no fault. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "fuzz.h"
#include "run/spec/environment_file.h"

#define NAME_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz_0123456789"

static void check_variables(const struct words *variables)
{
    for (size_t i = 0; i < variables->count; i++) {
        const char *variable = variables->list[i];
        size_t len = strspn(variable, NAME_CHARACTERS);
        CHECK(len > 0 && variable[len] == '=' && strspn(variable, "0123456789") == 0);
        CHECK(strncmp(variable, "BATON_", strlen("BATON_")) != 0);
        CHECK(words_get(variables, variable) == variable + len + 1); /* no name occurs twice */
    }
}

/* The parser's own texts contain no @, so an @ in a message was quoted from the file. */
static void check_faults(const struct words *faults)
{
    for (size_t i = 0; i < faults->count; i++) {
        const char *cause = faults->list[i] + strspn(faults->list[i], NAME_CHARACTERS);
        CHECK(strncmp(cause, "=line ", strlen("=line ")) == 0 && strchr(cause, '@') == nullptr);
    }
}

/* Writes the variable in shell syntax: in single quotes, with '"'"' for a single quote in the value. */
static void write_exported(FILE *out, const char *variable)
{
    const char *equals = strchr(variable, '=');
    (void)fprintf(out, "export %.*s='", (int)(equals - variable), variable);
    for (const char *at = equals + 1; *at != 0; at++) {
        if (*at == '\'') {
            (void)fputs("'\"'\"'", out);
        } else {
            (void)fputc(*at, out);
        }
    }
    (void)fputs("'\n", out);
}

static void check_round_trip(const struct words *variables)
{
    char *text = nullptr;
    size_t len = 0;
    FILE *out = open_memstream(&text, &len);
    CHECK(out != nullptr);
    for (size_t i = variables->count; i-- > 0;) { /* the parser reverses the order */
        write_exported(out, variables->list[i]);
    }
    CHECK(fclose(out) == 0);
    struct environment_file again = {0};
    CHECK(environment_file_parse(&again, text));
    CHECK(again.faults.count == 0 && again.variables.count == variables->count);
    for (size_t i = 0; i < variables->count; i++) {
        CHECK(strcmp(again.variables.list[i], variables->list[i]) == 0);
    }
    environment_file_close(&again);
    free(text);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    struct environment_file file = {0};
    char *text = strndup((const char *)bytes, len); /* a file with a zero byte never reaches the parser */
    CHECK(text != nullptr);
    bool is_parsed = environment_file_parse(&file, text);
    free(text);
    if (is_parsed) {
        check_variables(&file.variables);
        check_faults(&file.faults);
        check_round_trip(&file.variables);
    } else {
        CHECK(file.variables.count == 0 && file.message[0] != 0);
    }
    environment_file_close(&file);
    return 0;
}
