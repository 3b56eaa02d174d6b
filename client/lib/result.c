/* Fills `struct baton_result`, reads fields of responses, and validates or sanitizes names and texts. */
#include "lib/result.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

enum baton_status result_set(struct baton_result *result, enum baton_status status, const char *format, ...)
{
    if (result == NULL) {
        return status;
    }
    char text[sizeof result->text]; /* a separate buffer, because the arguments may point into `result` */
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    *result = (struct baton_result){.status = status};
    result_clean(result->text, sizeof result->text, text);
    return status;
}

void result_add_fact(struct baton_result *result, uint64_t fact)
{
    if (result != NULL) {
        result->facts |= fact;
    }
}

const char *result_code(const json_t *answer)
{
    const char *code = json_string_value(json_object_get(answer, "code"));
    return code != NULL && name_is_printable(code, sizeof((struct baton_result *)0)->code - 1) ? code : NULL;
}

bool result_problem_awaits_upgrade(const json_t *problem)
{
    return json_object_get(problem, "feature_version") != NULL;
}

const char *result_string(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL ? text : "";
}

const char *result_nonempty(const char *text)
{
    return text[0] != 0 ? text : NULL;
}

bool result_has_string(const json_t *object, const char *key, const char *text)
{
    const char *value = json_string_value(json_object_get(object, key));
    return value != NULL && text != NULL && strcmp(value, text) == 0;
}

bool result_number(const json_t *object, const char *key, uint64_t *number)
{
    const json_t *value = json_object_get(object, key);
    json_int_t integer = json_integer_value(value);
    bool is_right = json_is_integer(value) && integer >= 0 && integer <= 1ll << 53;
    *number = is_right ? (uint64_t)integer : 0;
    return is_right;
}

const json_t *result_find_holder(const json_t *lock, uint64_t token)
{
    const json_t *holders = json_object_get(lock, "holders");
    for (size_t i = 0; i < json_array_size(holders); i++) {
        uint64_t own;
        if (result_number(json_array_get(holders, i), "token", &own) && own == token) {
            return json_array_get(holders, i);
        }
    }
    return NULL;
}

/* Copies the error's `detail` to `text`, and replaces the field names in `names` with their values. So "Send ttl_ms of
 * at least minimum_ms." becomes "Send ttl_ms of at least 30000 ms." */
static void write_detail(char *text, size_t size, const char *detail, const json_t *problem)
{
    static const char *const names[] = {"minimum_ms", "maximum_ms", "remaining_ms"};
    size_t len = 0;
    while (*detail != 0 && len + 32 < size) {
        size_t taken = 0;
        for (size_t i = 0; i < sizeof names / sizeof names[0] && taken == 0; i++) {
            uint64_t number = 0;
            if (strncmp(detail, names[i], strlen(names[i])) == 0 && result_number(problem, names[i], &number)) {
                taken = strlen(names[i]);
                len += (size_t)sprintf(text + len, "%llu ms", (unsigned long long)number);
            }
        }
        if (taken == 0) {
            text[len++] = *detail;
            taken = 1;
        }
        detail += taken;
    }
    text[len] = 0;
}

enum baton_status result_set_problem(struct baton_result *result, int http_status, const json_t *problem)
{
    const char *code = result_code(problem);
    const char *holder = result_string(problem, "holder");
    const char *detail = result_string(problem, "detail");
    bool is_held = code != NULL && strcmp(code, "lock_held") == 0 && name_is_printable(holder, BATON_NAME_MAX);
    enum baton_status status = is_held ? BATON_HELD : BATON_REFUSED;
    char text[sizeof result->text];
    if (result_has_string(problem, "code", "unknown_field")) {
        /* The node's own message assumes a typing error, but the client sends only fields that its release has. */
        (void)snprintf(text, sizeof text, "the node does not know the field \"%s\", and may need an upgrade",
                       result_string(problem, "field"));
    } else {
        write_detail(text, sizeof text, detail[0] != 0 ? detail : code != NULL ? code : "refused", problem);
    }
    (void)result_set(result, status, "%s", text);
    if (result != NULL) {
        result->http_status = http_status;
        (void)snprintf(result->code, sizeof result->code, "%s", code != NULL ? code : "");
        (void)snprintf(result->holder, sizeof result->holder, "%s", is_held ? holder : "");
        result_clean(result->blocked_by, sizeof result->blocked_by, result_string(problem, "blocked_by"));
        (void)result_number(problem, "minimum_ms", &result->minimum_ms);
        (void)result_number(problem, "maximum_ms", &result->maximum_ms);
        (void)result_number(problem, "remaining_ms", &result->remaining_ms);
    }
    if (result_has_string(problem, "code", "invalid_field") && result_has_string(problem, "field", "ttl_ms")) {
        result_add_fact(result, RESULT_BAD_TTL);
    }
    if (result_problem_awaits_upgrade(problem)) {
        result_add_fact(result, RESULT_AWAITS_UPGRADE);
    }
    return status;
}

/* Returns the length in bytes of the UTF-8 character at `text`. It counts continuation bytes, so it is safe for a
 * truncated character too. */
static size_t character_bytes(const char *text)
{
    size_t len = 1;
    while (((unsigned char)text[len] & 0xc0) == 0x80) {
        len++;
    }
    return len;
}

static bool is_control(const char *character)
{
    const unsigned char first = (unsigned char)character[0];
    const unsigned char second = (unsigned char)character[1];
    /* C0 controls, DEL, and C1 controls, among which U+009B starts a terminal escape sequence. */
    return first < 0x20 || first == 0x7f || (first == 0xc2 && second >= 0x80 && second < 0xa0);
}

void result_clean(char *to, size_t size, const char *text)
{
    size_t len = 0;
    while (*text != 0) {
        size_t bytes = character_bytes(text);
        if (len + bytes >= size) {
            break;
        }
        if (is_control(text)) {
            to[len++] = ' ';
        } else {
            memcpy(to + len, text, bytes);
            len += bytes;
        }
        text += bytes;
    }
    to[len] = 0;
}

void result_make_utf8(char *text)
{
    json_t *checked = json_string(text);
    for (char *at = text; checked == NULL && *at != 0; at++) {
        *at = (unsigned char)*at < 0x80 ? *at : '?';
    }
    json_decref(checked);
}

bool name_is_printable(const char *name, size_t most)
{
    size_t len = strnlen(name, most + 1);
    for (size_t i = 0; i < len; i++) {
        if (name[i] <= ' ' || name[i] > '~') {
            return false;
        }
    }
    return len > 0 && len <= most;
}

bool name_has_control(const char *name)
{
    for (; *name != 0; name++) {
        if ((unsigned char)*name < ' ' || *name == 0x7f) {
            return true;
        }
    }
    return false;
}

bool name_is_schedule(const char *name)
{
    static const char first[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
    static const char all[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._:@~-";
    size_t len = strspn(name, all);
    return len > 0 && len <= BATON_NAME_MAX && name[len] == 0 && strspn(name, first) > 0;
}
