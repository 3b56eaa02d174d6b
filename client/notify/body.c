#include "notify/body.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "notify/observation.h"

static const struct {
    const char *name;
    size_t text_bytes;
} formats[BODY_FORMATS] = {
    [BODY_MAIL] = {nullptr, 60000},
    [BODY_SLACK] = {"slack", 4000},              /* Slack's recommended limit; Mattermost allows more */
    [BODY_DISCORD] = {"discord", 2000},          /* Discord allows 2,000 characters */
    [BODY_TEAMS] = {"teams", 12000},             /* Teams allows 28 KB, and encoding may double the text */
    [BODY_GOOGLE_CHAT] = {"google-chat", 15000}, /* the limit is 32,000 bytes; encoding may double the text */
    [BODY_TEXT] = {"text", 4000},                /* ntfy allows 4,096 bytes */
    [BODY_WORKFLOW] = {nullptr, 12000},          /* the larger of the limits of Teams and Slack */
};

/* The services that need another format than Slack's, by the domain and path of their webhook URLs. Office 365
 * connectors (*.webhook.office.com) are not listed, because they accept Slack's format. */
static const struct {
    const char *host;
    const char *path;
    enum body_format format;
} services[] = {
    {"discord.com", "/api/*webhooks/*", BODY_DISCORD},  {"discordapp.com", "/api/*webhooks/*", BODY_DISCORD},
    {"logic.azure.com", "/workflows/*", BODY_WORKFLOW}, {"api.powerplatform.com", "*/workflows/*", BODY_WORKFLOW},
    {"chat.googleapis.com", "*", BODY_GOOGLE_CHAT},
};

bool body_format_parse(const char *name, enum body_format *format)
{
    for (*format = 0; *format < BODY_FORMATS; ++*format) {
        if (formats[*format].name != nullptr && strcmp(name, formats[*format].name) == 0) {
            return true;
        }
    }
    return false;
}

/* Whether the `len` bytes at `host` are the domain or a name below it. */
static bool host_is_in(const char *host, size_t len, const char *domain)
{
    size_t tail = strlen(domain);
    return len >= tail && strncasecmp(host + len - tail, domain, tail) == 0 &&
           (len == tail || host[len - tail - 1] == '.');
}

static const char *url_authority(const char *url)
{
    return strstr(url, "://") != nullptr ? strstr(url, "://") + 3 : url;
}

static bool url_has_path(const char *url, const char *pattern)
{
    const char *begin = url_authority(url) + strcspn(url_authority(url), "/?#");
    char *path = allocated(strndup(begin, strcspn(begin, "?#")));
    bool matches = fnmatch(pattern, path, 0) == 0;
    explicit_bzero(path, strlen(path));
    free(path);
    return matches;
}

enum body_format body_format_of_url(const char *url)
{
    const char *host = url_authority(url);
    const char *end = host + strcspn(host, "/?#");
    const char *credentials_end = memrchr(host, '@', (size_t)(end - host));
    host = credentials_end != nullptr ? credentials_end + 1 : host;
    enum body_format format = BODY_SLACK;
    for (size_t i = 0; i < _Countof(services); i++) {
        if (host_is_in(host, strcspn(host, ":/?#"), services[i].host) && url_has_path(url, services[i].path)) {
            format = services[i].format;
        }
    }
    /* A Discord webhook accepts Slack's format if its URL ends in /slack. */
    return url_has_path(url, "*/slack") ? BODY_SLACK : format;
}

bool body_retry_after_is_ms(const char *url, enum body_format format, const char *response)
{
    bool is_discord = format == BODY_DISCORD || body_format_of_url(url) == BODY_DISCORD || url_has_path(url, "*/slack");
    bool is_before_v8 = url_has_path(url, "*/api/webhooks/*/*") || url_has_path(url, "*/api/v[1-7]/webhooks/*/*");
    json_t *refusal = json_loads(response, 0, nullptr);
    bool is_from_api = json_is_number(json_object_get(refusal, "retry_after"));
    json_decref(refusal);
    return is_discord && is_before_v8 && is_from_api;
}

size_t body_text_limit(enum body_format format)
{
    return formats[format].text_bytes;
}

const char *body_content_type(enum body_format format)
{
    return format == BODY_TEXT ? "text/plain; charset=utf-8" : "application/json";
}

/* Builds the body for Teams, which is an Adaptive Card. The card's Markdown joins consecutive lines, so an empty line
 * is inserted between them. */
static json_t *teams_body(const char *text)
{
    char *spaced = allocated(calloc(2 * strlen(text) + 1, 1));
    for (char *to = spaced; *text != 0; text++) {
        *to++ = *text;
        if (*text == '\n' && text[1] != '\n' && to - spaced > 1 && to[-2] != '\n') {
            *to++ = '\n';
        }
    }
    json_t *card = json_pack("{s:s, s:s, s:s, s:[{s:s, s:s, s:b}]}", "$schema",
                             "http://adaptivecards.io/schemas/adaptive-card.json", "type", "AdaptiveCard", "version",
                             "1.2", "body", "type", "TextBlock", "text", spaced, "wrap", true);
    free(spaced);
    return json_pack("{s:s, s:[{s:s, s:n, s:o}]}", "type", "message", "attachments", "contentType",
                     "application/vnd.microsoft.card.adaptive", "contentUrl", "content", card);
}

static json_t *json_body(enum body_format format, const char *text, json_t *changes, size_t total)
{
    switch (format) {
    case BODY_SLACK:
        return json_pack("{s:s, s:O, s:I}", "text", text, "changes", changes, "omitted",
                         (json_int_t)(total - json_array_size(changes)));
    case BODY_DISCORD:
        return json_pack("{s:s, s:{s:[]}}", "content", text, "allowed_mentions", "parse");
    case BODY_TEAMS:
        return teams_body(text);
    default:
        return json_pack("{s:s}", "text", text); /* Google Chat refuses fields that it doesn't know */
    }
}

char *body_render(enum body_format format, const char *text, json_t *changes, size_t total)
{
    json_t *object =
        format == BODY_MAIL || format == BODY_TEXT ? nullptr : allocated(json_body(format, text, changes, total));
    char *body = allocated(object != nullptr ? json_dumps(object, JSON_COMPACT) : strdup(text));
    json_decref(object);
    json_decref(changes);
    return body;
}

char *body_merge(char *first, char *second)
{
    json_t *object = allocated(json_loads(first, 0, nullptr));
    json_t *more = allocated(json_loads(second, 0, nullptr));
    json_object_update(object, more);
    char *body = allocated(json_dumps(object, JSON_COMPACT));
    json_decref(more);
    json_decref(object);
    free(second);
    free(first);
    return body;
}
