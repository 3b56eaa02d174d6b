#include "base/options_hint.h"

#include <fnmatch.h>
#include <stddef.h>
#include <string.h>

/* A row applies if the text matches the shell pattern and the command has the option. The first such row wins. */
struct hint {
    const char *pattern;
    const char *option;
};

/* What other programs call baton's options. */
static const struct hint synonyms[] = {
    {"url", "endpoint"},       {"server", "endpoint"}, {"addr", "endpoint"},    {"address", "endpoint"},
    {"http-addr", "endpoint"}, {"port", "endpoint"},   {"cacert", "ca-file"},   {"ca-cert", "ca-file"},
    {"lease", "ttl"},          {"duration", "for"},    {"duration", "ttl"},     {"dry-run", "check"},
    {"validate", "check"},     {"test", "check"},      {"file", "config"},      {"config-*", "config"},
    {"schedule", "cron"},      {"interval", "every"},  {"retries", "attempts"}, {"retries", "max-attempts"},
    {"comment", "reason"},     {"message", "reason"},  {"write-out", "json"},   {"format", "json"},
    {"tail", "follow"},        {nullptr, nullptr},
};

/* What the values of options look like. */
static const struct hint values[] = {
    {"*.yaml", "config"},
    {"*.yml", "config"},
    {"*cron*", "crontab"},
    {"*", "config"},
    {"http*://*", "webhook-file"},
    {"http*://*", "endpoint"},
    {"*[!0-9]*:[0-9][0-9][0-9][0-9]", "endpoint"},
    {"@*", "cron"},
    {"* * * * *", "cron"},
    {"[0-9]*[smhd]", "ttl"},
    {"[0-9]*[smhd]", "for"},
    {"[0-9]*[smhd]", "every"},
    {"[0-9]*[smhd]", "since"},
    {"[0-9]*[-:][0-9][0-9]*", "until"},
    {"[0-9]", "slots"},
    {"[0-9][0-9]", "slots"},
    {"* *", "reason"},
    {"* *", "message"},
    {nullptr, nullptr},
};

static bool is_listed(const char *name, const char *const *names)
{
    while (*names != nullptr && strcmp(*names, name) != 0) {
        names++;
    }
    return *names != nullptr;
}

static const char *hint_find(const struct hint *hint, const char *text, const char *const *names)
{
    while (hint->pattern != nullptr && (fnmatch(hint->pattern, text, 0) != 0 || !is_listed(hint->option, names))) {
        hint++;
    }
    return hint->option;
}

const char *options_hint_option(const char *text, const char *const *names)
{
    const char *option = hint_find(synonyms, text, names);
    return option != nullptr ? option : options_hint_typo(text, names);
}

const char *options_hint_argument(const char *text, const char *const *names)
{
    return hint_find(values, text, names);
}
