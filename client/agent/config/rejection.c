/* Redacts the message of a configuration error before it is sent to the baton cluster, because the file may contain
 * secrets. The result quotes nothing from the file except the names of keys, and durations. */
#include <stdio.h>
#include <string.h>

#include "agent/config/loader.h"
#include "shared/time/duration.h"

static bool is_key(const char *text)
{
    return key_find(spec_keys, text) != nullptr;
}

/* Whether `text` is a duration in exactly the form in which the loader's messages print one. */
static bool is_duration(const char *text)
{
    uint64_t ms;
    return duration_parse(text, &ms) && strcmp(text, DURATION_TEXT(ms)) == 0;
}

static void append(struct loader *loader, const char *text, size_t len)
{
    size_t used = strlen(loader->cause);
    (void)snprintf(loader->cause + used, sizeof loader->cause - used, "%.*s", (int)len, text);
}

/* Redacts a message that another module has already formatted. Any part of it might quote the file, so only the key's
 * name is kept, if the message begins with one. */
static void redact_whole(struct loader *loader, const char *message)
{
    char key[32];
    (void)snprintf(key, sizeof key, "%.*s", (int)strcspn(message, ": "), message);
    (void)snprintf(loader->cause, sizeof loader->cause, "%s%sthe value is invalid", is_key(key) ? key : "",
                   is_key(key) ? ": " : "");
}

/* This relies on the loader's messages having only strings and ints as arguments. */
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
            text = argument[0] == 0 || is_key(argument) || is_duration(argument) ? argument : text;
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
