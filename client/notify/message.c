/* Builds the text and the JSON of the notifier's messages. A message is either a *notice* about the notifier itself, or
 * a *digest*: a list of *changes*, each about one subject. The latest observation has the subjects' details. */
#include "notify/message.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/status_entries.h"
#include "lib/call.h"
#include "lib/result.h"
#include "shared/system/text.h"

#define ZERO_WIDTH_SPACE "\xe2\x80\x8b"

enum {
    QUOTE_BYTES = 1400,
    QUOTE_LINE_BYTES = 700, /* mail allows 998 bytes in a line */
    NAMES_LINE_BYTES = 120,
    TAIL_BYTES = 160, /* reserved for a message's closing lines, such as "And 3 more" */
    DETAILED_CHANGES = 50,
    AFFECTED_NAMES = 10,
};

/* A growing string that is written through a FILE, with open_memstream. */
struct text {
    FILE *out;
    char *bytes;
    size_t len;
};

static FILE *text_open(struct text *text)
{
    *text = (struct text){0};
    return text->out = allocated(open_memstream(&text->bytes, &text->len));
}

static char *text_finish(struct text *text)
{
    return allocated(fclose(text->out) == 0 ? text->bytes : nullptr);
}

/* ---- escaping of untrusted text ---- */

/* Whether the character at `at` begins a mention, a code fence or a Markdown link. */
static bool begins_markup(const char *text, const char *at)
{
    static const char *const groups[] = {"@channel", "@all", "@here", "@everyone"};
    for (size_t i = 0; i < _Countof(groups); i++) {
        size_t len = strlen(groups[i]);
        if (strncasecmp(at, groups[i], len) == 0 && !isalnum((unsigned char)at[len])) {
            return true;
        }
    }
    return (*at == '@' && (at == text || !isalnum((unsigned char)at[-1]))) ||
           (*at == '<' && at[1] != 0 && strchr("!@#", at[1]) != nullptr) || strncmp(at, "<users/", 7) == 0 ||
           strncasecmp(at, "<http", 5) == 0 || strncmp(at, "``", 2) == 0 || strncmp(at, "](", 2) == 0;
}

/* Writes one line of untrusted text. Escapes unprintable characters, and with `is_slack` also & < >, and breaks up
 * markup with a zero-width space. In a baton command, which the reader may paste, it uses '' instead: the shell drops
 * that, also within a quoted word. Inserts `wrap` after every QUOTE_LINE_BYTES. */
static void write_harmless(FILE *out, const char *raw, bool is_slack, const char *wrap)
{
    char *text = allocated(text_escape(raw));
    const char *command = strstr(text, "baton ");
    long begin = ftell(out);
    for (const char *at = text; *at != 0; at++) {
        if (ftell(out) - begin > QUOTE_LINE_BYTES && ((unsigned char)*at & 0xc0) != 0x80) {
            (void)fputs(wrap, out);
            begin = ftell(out);
        }
        const char *entity = !is_slack    ? nullptr
                             : *at == '&' ? "&amp;"
                             : *at == '<' ? "&lt;"
                             : *at == '>' ? "&gt;"
                                          : nullptr;
        (void)(entity != nullptr ? fputs(entity, out) : fputc(*at, out));
        if (begins_markup(text, at)) {
            (void)fputs(command != nullptr && at > command ? "''" : ZERO_WIDTH_SPACE, out);
        }
    }
    free(text);
}

/* Returns a malloc'd copy of `raw` in which each line is escaped by write_harmless and prefixed with `mark`. Empty
 * lines are dropped. */
static char *harmless_lines(const char *raw, bool is_slack, const char *mark)
{
    struct text text;
    FILE *out = text_open(&text);
    char *copy = allocated(strdup(raw));
    char *rest = nullptr;
    for (char *line = strtok_r(copy, "\r\n", &rest); line != nullptr; line = strtok_r(nullptr, "\r\n", &rest)) {
        (void)fprintf(out, "%s%s", ftell(out) > 0 ? "\n" : "", mark);
        write_harmless(out, line, is_slack, mark[0] != 0 ? "\n> " ZERO_WIDTH_SPACE : "");
    }
    free(copy);
    return text_finish(&text);
}

/* Writes a job's output as a quote. Keeps only the last lines that fit into `room` bytes, but at least one line. */
static void write_quote(FILE *out, const char *output, bool is_slack, size_t room)
{
    char *quote = harmless_lines(output, is_slack, "> ");
    const char *from = quote;
    while (strlen(from) > room && strchr(from, '\n') != nullptr) {
        from = strchr(from, '\n') + 1;
    }
    (void)fprintf(out, "%s%s\n", from != quote ? "> ...\n" : "", from);
    free(quote);
}

/* ---- wording ---- */

static const char *subject_name(const struct change *change)
{
    char subject = change->key[0];
    return key_is_about_jobs(change->key)                             ? "job"
           : subject == SUBJECT_HOST || subject == SUBJECT_HOST_FAULT ? "host"
           : subject == SUBJECT_AGENT                                 ? "agent"
                                                                      : "cluster";
}

static const char *problem_name(const struct change *change)
{
    switch (change->problem) {
    case PROBLEM_FAILING:
        return "failing";
    case PROBLEM_STUCK:
        return "stuck";
    case PROBLEM_NO_HOST:
        return "no_host";
    case PROBLEM_UNUSED:
        return "unused";
    default:
        return change->key[0] == SUBJECT_JOB ? "withdrawn" : key_is_fault(change->key) ? "degraded" : "down";
    }
}

static const char *state_name(const struct change *change)
{
    if (change->kind == CHANGE_PASSED || change->kind == CHANGE_RECOVERED || change->kind == CHANGE_CONTINUED) {
        return change->key[0] == SUBJECT_HOST || change->key[0] == SUBJECT_AGENT ? "up" : "ok";
    }
    return change->kind == CHANGE_DELETED ? "deleted" : problem_name(change);
}

static const char *deletion_predicate(const struct change *change)
{
    if (change->key[0] != SUBJECT_JOB) {
        return change->problem == PROBLEM_UNUSED ? "was removed from its rolling jobs" : "was forgotten";
    }
    if (change->problem == PROBLEM_UNUSED) {
        return "was deleted as unused";
    }
    return change->problem == PROBLEM_DOWN ? "was removed, and is no longer planned" : "was deleted";
}

/* Writes the words that follow the subject's name, such as "is stuck" or "has recovered". */
static void write_predicate(FILE *out, const struct change *change)
{
    const char *problem = change->problem == PROBLEM_NO_HOST ? "without a host" : problem_name(change);
    if (change->kind == CHANGE_BROKEN || change->kind == CHANGE_REMINDER) {
        (void)fprintf(out, "is %s%s", change->kind == CHANGE_REMINDER ? "still " : "", problem);
    } else if (change->kind == CHANGE_DELETED) {
        (void)fputs(deletion_predicate(change), out);
    } else if (change->kind == CHANGE_CONTINUED) {
        (void)fprintf(out, "is no longer %s, but has not succeeded since", problem);
    } else if (change->kind == CHANGE_RECOVERED && key_is_summary(change->key)) {
        /* This subject stands for many lock ids (bulk.h). The text avoids "recovered", because the jobs with these ids
         * may have been purged or paused without ever succeeding. */
        (void)fputs("is no longer failing", out);
    } else if (change->kind == CHANGE_RECOVERED) {
        (void)fputs(strcmp(state_name(change), "up") == 0 ? "has recovered and is back" : "has recovered", out);
    } else {
        bool has_failed = change->problem == PROBLEM_FAILING;
        (void)fprintf(out, "%s%s %s", has_failed ? "" : "was ", has_failed ? "failed" : problem,
                      change->kind == CHANGE_PASSED ? "and recovered meanwhile"
                                                    : "meanwhile; a message follows once it stays ok");
    }
}

static void write_subject(FILE *out, const struct digest *digest)
{
    static const char *const words[][2] = {{"new problem", "new problems"},
                                           {"recovered", "recovered"},
                                           {"deleted", "deleted"},
                                           {"no longer broken", "no longer broken"},
                                           {"still broken", "still broken"}};
    static const size_t word_of_kind[CHANGE_NONE] = {[CHANGE_PASSED] = 1,
                                                     [CHANGE_RECOVERED] = 1,
                                                     [CHANGE_DELETED] = 2,
                                                     [CHANGE_CONTINUED] = 3,
                                                     [CHANGE_REMINDER] = 4};
    size_t counts[] = {0, digest->unnamed, 0, 0, 0};
    for (size_t i = 0; i < digest->count; i++) {
        counts[word_of_kind[digest->changes[i].kind]] += 1;
    }
    const char *separator = "[baton] ";
    for (size_t i = 0; i < _Countof(counts); i++) {
        if (counts[i] > 0) {
            (void)fprintf(out, "%s%zu %s", separator, counts[i], words[i][counts[i] > 1]);
            separator = ", ";
        }
    }
}

/* ---- one change ---- */

/* Whether the change reports a job's past problem, but the details describe an earlier one. They always describe the
 * job's last failure or miss, even if the job was later overdue or halted by a host that was down. */
static bool has_outdated_details(const struct change *change, const struct subject *subject)
{
    bool is_past = change->kind == CHANGE_WAS_BROKEN || change->kind == CHANGE_PASSED;
    return is_past && change->key[0] == SUBJECT_JOB && subject->problem_ms != 0 &&
           subject->problem_ms + LATE_RECORD_MS <= change->previous_ms;
}

/* Returns a new JSON object with the subject's details, if they apply to this change, and for a job that still exists,
 * its URL in the dashboard. Never NULL. */
static json_t *details_of(const struct message_format *format, const struct change *change,
                          const struct observation *observation)
{
    const struct subject *subject = observation_find(observation, change->key);
    bool applies = subject != nullptr && subject->details != nullptr && !has_outdated_details(change, subject) &&
                   (subject->is_left_out ? change->kind == CHANGE_CONTINUED
                                         : subject->problem == change->problem && change->kind != CHANGE_RECOVERED);
    json_t *details = allocated(applies ? json_loads(subject->details, 0, nullptr) : json_object());
    if (change->key[0] == SUBJECT_JOB && change->kind != CHANGE_DELETED) {
        char *id = allocated(baton_call_escape(change->key + 1));
        json_object_set_new(details, "url", json_sprintf("%s/#/jobs/%s", format->dashboard, id));
        free(id);
    }
    return details;
}

static void write_facts(FILE *out, const json_t *details, bool is_slack)
{
    static const char *const keys[] = {"firing", "host", "reason"};
    const char *separator = "(";
    bool is_reason_repeated =
        result_has_string(details, "reason", "exit_code") && json_object_get(details, "exit_code") != nullptr;
    for (size_t i = 0; i < _Countof(keys); i++) {
        if (json_object_get(details, keys[i]) != nullptr && !(is_reason_repeated && strcmp(keys[i], "reason") == 0)) {
            (void)fprintf(out, "%s%s ", separator, keys[i]);
            write_harmless(out, result_string(details, keys[i]), is_slack, "");
            separator = ", ";
        }
    }
    if (json_object_get(details, "exit_code") != nullptr) {
        (void)fprintf(out, "%sexit code %d", separator, (int)json_integer_value(json_object_get(details, "exit_code")));
        separator = ", ";
    }
    (void)fputs(separator[0] == ',' ? ")\n" : "", out);
    if (json_object_get(details, "source") != nullptr) {
        (void)fputs("Defined in ", out);
        write_harmless(out, result_string(details, "source"), is_slack, "");
        (void)fputs(json_object_get(details, "description") != nullptr ? ": " : "", out);
        write_harmless(out, result_string(details, "description"), is_slack, "");
        (void)fputs("\n", out);
    }
    if (json_object_get(details, "round") != nullptr) {
        (void)fputs("Round: ", out);
        write_harmless(out, result_string(details, "round"), is_slack, "");
        (void)fputc('\n', out);
    }
}

/* Writes `label` and up to AFFECTED_NAMES strings of the array as one line. The rest is counted on the next line, so
 * that a line of commands can be pasted whole. Writes nothing for an empty array. */
static void write_list(FILE *out, const char *label, const json_t *list, const char *separator, bool is_slack)
{
    size_t count = json_array_size(list);
    for (size_t i = 0; i < MIN(count, AFFECTED_NAMES); i++) {
        const char *item = json_string_value(json_array_get(list, i));
        write_harmless(out, i == 0 ? label : separator, is_slack, "");
        write_harmless(out, item != nullptr ? item : "", is_slack, "");
    }
    if (count > AFFECTED_NAMES) {
        (void)fprintf(out, "\n  and %zu more", count - AFFECTED_NAMES);
    }
    (void)fputs(count > 0 ? "\n" : "", out);
}

/* Writes the headline of a fault: "web-2 is degraded (file_rejected)" for a host, or "is degraded (n1/disk_low)" for
 * the cluster. */
static void write_fault(FILE *out, const struct change *change, bool is_slack)
{
    char *name = allocated(strdup(change->key + 1));
    char *slash = change->key[0] == SUBJECT_HOST_FAULT ? strrchr(name, '/') : nullptr;
    if (slash != nullptr) {
        *slash = 0;
        write_harmless(out, name, is_slack, "");
        (void)fputc(' ', out);
    }
    write_predicate(out, change);
    (void)fputs(" (", out);
    write_harmless(out, slash != nullptr ? slash + 1 : name, is_slack, "");
    (void)fputc(')', out);
    free(name);
}

/* Returns the malloc'd paragraph that describes one change. */
static char *paragraph_of(const struct change *change, const json_t *details, bool is_slack, size_t quote_bytes)
{
    struct text text;
    FILE *out = text_open(&text);
    const char *subject = subject_name(change);
    (void)fprintf(out, "\n%c%s ", toupper(subject[0]), subject + 1);
    if (key_is_fault(change->key) && !key_is_summary(change->key)) {
        write_fault(out, change, is_slack);
    } else if (json_object_get(details, "without") != nullptr) {
        write_harmless(out, change->key + 1, is_slack, "");
        (void)fputs(" goes on without ", out);
        write_harmless(out, result_string(details, "without"), is_slack, "");
    } else {
        write_harmless(out, change->key + 1, is_slack, "");
        (void)fputc(' ', out);
        write_predicate(out, change);
    }
    const char *cause = result_string(details, "text");
    (void)fputs(cause[0] != 0 ? ": " : "", out);
    write_harmless(out, cause, is_slack, "");
    (void)fputc('\n', out);
    if (change->key[0] == SUBJECT_JOB) {
        write_facts(out, details, is_slack);
    }
    write_list(out, "Affects: ", json_object_get(details, "affects"), ", ", is_slack);
    json_t *commands = status_commands_for_people(json_object_get(details, "next"));
    write_list(out, "Next: ", commands, " && ", is_slack);
    json_decref(commands);
    if (json_object_get(details, "alternative") != nullptr) {
        write_harmless(out, result_string(details, "alternative"), is_slack, "");
        (void)fputc('\n', out);
    }
    if (json_object_get(details, "url") != nullptr) {
        (void)fprintf(out, "%s\n", result_string(details, "url"));
    }
    if (json_object_get(details, "output") != nullptr) {
        write_quote(out, result_string(details, "output"), is_slack, quote_bytes);
    }
    if (json_object_get(details, "exit_code") != nullptr &&
        !status_message_has_output(result_string(details, "reason"), result_string(details, "output"))) {
        bool has_agent = json_object_get(details, "source") != nullptr; /* every agent declares its jobs' `source` */
        char hint[512];
        status_locate_output("that host", has_agent ? change->key + 1 : nullptr, hint, sizeof hint);
        write_harmless(out, hint, is_slack, "");
        (void)fputc('\n', out);
    }
    return text_finish(&text);
}

/* Builds one entry of the JSON array `changes`. Consumes `details`, which may be NULL. */
static json_t *change_object(const struct change *change, json_t *details)
{
    json_t *object = allocated(json_object());
    json_object_set_new(object, "type", json_string(subject_name(change)));
    json_object_set_new(details != nullptr ? details : (details = json_object()), "name", json_string(change->key + 1));
    json_object_set_new(object, "state", json_string(state_name(change)));
    if (strcmp(state_name(change), problem_name(change)) != 0) {
        json_object_set_new(object, "was", json_string(problem_name(change)));
    }
    if (change->kind == CHANGE_WAS_BROKEN || change->kind == CHANGE_PASSED || change->kind == CHANGE_REMINDER) {
        json_object_set_new(object, change->kind == CHANGE_REMINDER ? "reminder" : "meanwhile", json_true());
    }
    const char *key;
    json_t *value;
    json_object_foreach(details, key, value)
    {
        bool is_prose = strcmp(key, "output") == 0 || strcmp(key, "text") == 0 || strcmp(key, "round") == 0;
        char *text = is_prose ? harmless_lines(json_string_value(value), false, "") : nullptr;
        json_object_set_new(object, key, is_prose ? json_string(text) : json_incref(value));
        free(text);
    }
    json_decref(details);
    return object;
}

/* ---- the whole message ---- */

size_t message_text_limit(const struct message_format *format)
{
    return MAX(body_text_limit(format->body) >> format->halvings, MESSAGE_SHORTEST_BYTES);
}

/* Lists the changes from index `first` on by name only, until the message has `limit` bytes, and counts the rest. */
static void write_names(FILE *out, const struct digest *digest, size_t first, bool is_slack, long limit)
{
    long line = 0;
    size_t i = first;
    for (; i < digest->count; i++) {
        const struct change *change = &digest->changes[i];
        struct text text;
        FILE *item = text_open(&text);
        bool begins_line = i == first || change[-1].kind != change->kind || change[-1].problem != change->problem ||
                           change[-1].key[0] != change->key[0] ||
                           key_is_summary(change[-1].key) != key_is_summary(change->key);
        if (begins_line) {
            (void)fprintf(item, "\nEach %s in this list ", subject_name(change));
            write_predicate(item, change);
        }
        bool wraps = !is_slack && ftell(out) - line > NAMES_LINE_BYTES;
        (void)fputs(begins_line ? ": " : wraps ? ",\n  " : ", ", item);
        write_harmless(item, change->key + 1, is_slack, "");
        char *name = text_finish(&text);
        bool fits = ftell(out) + (long)text.len <= limit;
        line = begins_line || wraps ? ftell(out) : line;
        (void)fputs(fits ? name : "", out);
        free(name);
        if (!fits) {
            break;
        }
    }
    (void)fputs(i > first ? "\n" : "", out);
    if (i < digest->count) {
        (void)fprintf(out, "\nAnd %zu more: see baton status.\n", digest->count - i);
    }
}

/* Writes a paragraph for each of the first changes, and then lists the others by name. Up to half of the message is
 * reserved for those names. */
static void write_changes(FILE *out, const struct message_format *format, const struct digest *digest,
                          const struct observation *observation)
{
    enum { NAME_EXTRA_BYTES = 2, LIST_BYTES = 200 };
    long limit = (long)message_text_limit(format) - TAIL_BYTES;
    bool is_slack = format->body == BODY_SLACK;
    size_t share = (size_t)limit / 2 / MAX(MIN(digest->count, DETAILED_CHANGES), 1);
    size_t quote_bytes = MIN(MAX(share, QUOTE_BYTES / 4), QUOTE_BYTES);
    long names = 0;
    for (size_t i = 0; i < digest->count; i++) {
        names += (long)strlen(digest->changes[i].key) + NAME_EXTRA_BYTES;
    }
    size_t i = 0;
    for (bool fits = true; fits && i < MIN(digest->count, DETAILED_CHANGES); i += fits ? 1 : 0) {
        json_t *details = details_of(format, &digest->changes[i], observation);
        char *paragraph = paragraph_of(&digest->changes[i], details, is_slack, quote_bytes);
        names -= (long)strlen(digest->changes[i].key) + NAME_EXTRA_BYTES;
        fits = ftell(out) + (long)strlen(paragraph) + (names > 0 ? MIN(names + LIST_BYTES, limit / 2) : 0) <= limit;
        (void)fputs(fits ? paragraph : "", out);
        free(paragraph);
        json_decref(details);
    }
    write_names(out, digest, i, is_slack, limit);
    if (digest->unnamed > 0) {
        (void)fprintf(out, "\n%zu more that were reported are no longer broken.\n", digest->unnamed);
    }
}

static json_t *changes_of(const struct message_format *format, const struct digest *digest,
                          const struct observation *observation)
{
    json_t *changes = allocated(json_array());
    size_t limit = format->halvings > 0 ? (size_t)MESSAGE_BRIEF_CHANGES_BYTES >> (2 * format->halvings - 2)
                                        : MESSAGE_CHANGES_BYTES;
    size_t bytes = 0;
    for (size_t i = 0; i < digest->count; i++) {
        const struct change *change = &digest->changes[i];
        json_t *object = change_object(change, bytes < limit / 3 ? details_of(format, change, observation) : nullptr);
        bytes += json_dumpb(object, nullptr, 0, JSON_COMPACT) + 1;
        if (bytes > limit) {
            json_decref(object);
            break;
        }
        json_array_append_new(changes, object);
    }
    return changes;
}

/* Cuts a text that is still too long, and puts it into the receiver's format. Consumes `changes`. */
static char *message_finish(const struct message_format *format, struct text *text, json_t *changes, size_t total)
{
    char *bytes = text_finish(text);
    size_t len = MIN(text->len, message_text_limit(format));
    while (((unsigned char)bytes[len] & 0xc0) == 0x80) {
        len--;
    }
    bytes[len] = 0;
    char *body = body_render(format->body, bytes, changes, total);
    free(bytes);
    return body;
}

/* Returns a copy of the digest without the jobs whose problem was caused by another subject in it, such as a host that
 * is down. That subject's paragraph names those jobs. A job is left out only if its change is of the same kind as its
 * cause's. The result borrows the keys, and the caller frees its `changes`. */
static struct digest digest_of_causes(const struct digest *digest, const struct observation *observation)
{
    struct digest causes = *digest;
    json_t *broken = allocated(json_object());
    causes.changes = allocated(calloc(digest->count + 1, sizeof *causes.changes));
    causes.count = 0;
    for (const struct change *change = digest->changes; change < digest->changes + digest->count; change++) {
        if (change->kind == CHANGE_BROKEN || change->kind == CHANGE_REMINDER) {
            json_object_set_new_nocheck(broken, change->key, json_integer(change->kind));
        }
    }
    for (const struct change *change = digest->changes; change < digest->changes + digest->count; change++) {
        const struct subject *subject = observation_find(observation, change->key);
        const json_t *root =
            subject != nullptr && subject->root != nullptr ? json_object_get(broken, subject->root) : nullptr;
        if (root == nullptr || json_integer_value(root) != change->kind) {
            causes.changes[causes.count++] = *change;
        }
    }
    json_decref(broken);
    return causes;
}

/* The content of a message, independent of its format: a notice or, if `notice` is NULL, a digest. */
struct content {
    const char *subject;
    const struct notice *notice;
    const struct digest *digest;
    const struct digest *causes;
    const struct observation *observation;
};

static char *content_render_as(const struct content *content, struct message_format format, enum body_format body)
{
    format.body = body;
    struct text text;
    (void)fprintf(text_open(&text), "%s\n", content->subject);
    const struct notice *notice = content->notice;
    if (notice != nullptr) {
        (void)fputc('\n', text.out);
        write_harmless(text.out, notice->text, body == BODY_SLACK, "\n  ");
        (void)fputc('\n', text.out);
        json_t *changes = json_pack("[{s:s, s:s, s:s}]", "type", "service", "name", "baton", "state", notice->state);
        return message_finish(&format, &text, changes, 1);
    }
    write_changes(text.out, &format, content->causes, content->observation);
    json_t *changes = body == BODY_SLACK ? changes_of(&format, content->digest, content->observation) : nullptr;
    return message_finish(&format, &text, changes, content->digest->count + content->digest->unnamed);
}

/* Returns the malloc'd body of the message in the receiver's format. */
static char *content_render(const struct content *content, const struct message_format *format)
{
    if (format->body == BODY_WORKFLOW) {
        return body_merge(content_render_as(content, *format, BODY_TEAMS),
                          content_render_as(content, *format, BODY_SLACK));
    }
    return content_render_as(content, *format, format->body);
}

/* Builds the message for a digest. If `subject` is NULL, the subject line counts the changes, as in "[baton] 1 new
 * problem". */
static struct message message_compose(const struct message_format *format, const struct digest *digest,
                                      const struct observation *observation, const char *subject)
{
    struct digest causes = digest_of_causes(digest, observation);
    struct text text;
    (void)text_open(&text);
    if (subject == nullptr) {
        write_subject(text.out, &causes);
    } else {
        (void)fputs(subject, text.out);
    }
    struct message message = {.subject = text_finish(&text)};
    const struct content content = {message.subject, .digest = digest, .causes = &causes, .observation = observation};
    message.body = content_render(&content, format);
    free(causes.changes);
    return message;
}

struct message message_of_digest(const struct message_format *format, const struct digest *digest,
                                 const struct observation *observation)
{
    return message_compose(format, digest, observation, nullptr);
}

struct message message_of_notice(const struct message_format *format, const struct notice *notice)
{
    struct text text;
    (void)fprintf(text_open(&text), "[baton] %s", notice->subject);
    struct message message = {.subject = text_finish(&text)};
    message.body = content_render(&(struct content){message.subject, .notice = notice}, format);
    return message;
}

struct message message_sample(const struct message_format *format)
{
    struct observation observation = {0};
    observation_add(&observation, SUBJECT_JOB, "example", (struct subject){.problem = PROBLEM_FAILING},
                    json_pack("{s:s, s:s, s:s, s:s, s:i, s:s}", "reason", "exit_code", "text",
                              "This is a sample from baton notify --test.", "firing", "2027-01-01T02:00:00Z", "host",
                              "host-a", "exit_code", 1, "output", "The last lines of the job's output appear here."));
    observation_sort(&observation);
    struct change change = {.key = observation.list[0].key, .kind = CHANGE_BROKEN, .problem = PROBLEM_FAILING};
    struct message message =
        message_compose(format, &(struct digest){.changes = &change, .count = 1}, &observation, "[baton] Test message");
    observation_close(&observation);
    return message;
}

void message_close(struct message *message)
{
    free(message->subject);
    free(message->body);
    *message = (struct message){0};
}
