/* What the service is told of a rejected file: a cause that quotes nothing from it, and under which name. */
#include <stdio.h>
#include <string.h>

#include "agent/config/loader.h"

/* ---- the cause ---- */

static bool is_key(const char *text)
{
    return key_is_in_scope(text, SCOPE_AGENT | SCOPE_YAML_ROOT | SCOPE_JOB);
}

static void append(struct loader *loader, const char *text, size_t len)
{
    size_t used = strlen(loader->cause);
    (void)snprintf(loader->cause + used, sizeof loader->cause - used, "%.*s", (int)len, text);
}

/* Another module has written it, and begins with the key if it knows that. */
static void redact_whole(struct loader *loader, const char *message)
{
    char key[32];
    (void)snprintf(key, sizeof key, "%.*s", (int)strcspn(message, ": "), message);
    (void)snprintf(loader->cause, sizeof loader->cause, "%s%sthe value is invalid", is_key(key) ? key : "",
                   is_key(key) ? ": " : "");
}

/* The messages have only strings and ints as arguments. */
void rejection_redact(struct loader *loader, const char *format, va_list arguments)
{
    if (strcmp(format, "%s") == 0) {
        redact_whole(loader, va_arg(arguments, const char *));
        return;
    }
    loader->cause[0] = 0;
    for (const char *at = format, *percent; *at != 0; at++) {
        percent = strchrnul(at, '%');
        append(loader, at, (size_t)(percent - at));
        at = percent + strspn(percent, "%.0123456789");
        if (*at == 0) {
            break;
        }
        const char *text = "…";
        if (*at == 's') {
            const char *argument = va_arg(arguments, const char *);
            text = argument[0] == 0 || is_key(argument) ? argument : text;
        } else {
            (void)va_arg(arguments, int);
        }
        append(loader, text, strlen(text));
    }
}

bool rejection_explain(struct loader *loader, const char *cause)
{
    (void)snprintf(loader->cause, sizeof loader->cause, "%s", cause);
    return false;
}

/* ---- the name ---- */

static const char *const identity_keys[] = {"holder", "name", "prefix", "endpoints", "token_file", "ca_file", NULL};

static bool is_identity_key(const char *name)
{
    const char *const *key = identity_keys;
    while (*key != NULL && strcmp(*key, name) != 0) {
        key++;
    }
    return *key != NULL;
}

/* As KEY: at the start of a line of YAML, as "KEY": in JSON, or as KEY= in a crontab's comment. */
static bool may_set_identity(const char *text)
{
    static const char *const forms[][2] = {{"\n", ":"}, {"\"", "\":"}, {" ", "="}};
    for (const char *const *key = identity_keys; *key != NULL; key++) {
        for (size_t i = 0; i < sizeof forms / sizeof forms[0]; i++) {
            char pattern[32];
            (void)snprintf(pattern, sizeof pattern, "%s%s%s", forms[i][0], *key, forms[i][1]);
            if (strstr(text, pattern) != NULL) {
                return true;
            }
        }
    }
    return false;
}

/* A report under the wrong name would never be cleared, so the agent makes none if it may have missed a key. */
bool rejection_read_identity(struct loader *loader, struct value *mapping, int lost_line)
{
    const char *lost = lost_line > 0 ? loader->source->text : "";
    for (int line = 1; line < lost_line && *lost != 0; line++) {
        lost = strchrnul(lost + (line > 1), '\n');
    }
    mapping->last = NULL;
    for (struct value **link = &mapping->first; *link != NULL;) {
        if (is_identity_key((*link)->key)) {
            mapping->last = *link;
            link = &(*link)->next;
        } else {
            *link = (*link)->next;
        }
    }
    return !may_set_identity(lost) && settings_add_options(loader, mapping, SCOPE_AGENT) &&
           keys_check(loader, mapping, SCOPE_AGENT) && keys_read_agent(loader, mapping);
}
