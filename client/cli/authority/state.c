/* Locks the directory of `baton init`, loads state.json with the cluster's nodes and API tokens, applies one command's
 * change to it, and saves it. The bundles, which `setup` installs on each machine, are then written from it. */
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <time.h>
#include <unistd.h>

#include "cli/authority/authority_private.h"
#include "lib/bom.h"

#define STATE_FILE "state.json"

json_t *authority_keep(struct authority *authority, json_t *value)
{
    return value == nullptr ? nullptr
                            : system_require(json_array_append_new(authority->pool, value) == 0 ? value : nullptr);
}

static const char *text_keep(struct authority *authority, char *text)
{
    const json_t *copy = authority_keep(authority, system_require(json_string_nocheck(text)));
    free(text);
    return json_string_value(copy);
}

const char *authority_format(struct authority *authority, const char *format, ...)
{
    char *text = nullptr;
    va_list arguments;
    va_start(arguments, format);
    int len = vasprintf(&text, format, arguments);
    va_end(arguments);
    return text_keep(authority, len < 0 ? nullptr : text);
}

bool authority_fail(struct authority *authority, int code, const char *format, ...)
{
    char text[1024];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    command_complain("%s", text);
    authority->failure_code = code;
    return false;
}

const char *authority_path(struct authority *authority, const char *name)
{
    return authority_format(authority, "%s/%s", authority->request->directory, name);
}

const char *authority_time(struct authority *authority, int64_t at_s)
{
    char text[32] = "";
    struct tm fields;
    if (gmtime_r(&(time_t){at_s}, &fields) != nullptr) {
        (void)strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%SZ", &fields);
    }
    return authority_format(authority, "%s", text);
}

const char *authority_read(struct authority *authority, const char *name)
{
    struct stat status;
    char *text = system_read(authority_path(authority, name), &status);
    return text == nullptr ? nullptr : text_keep(authority, text);
}

/* Writes the file `name` in the directory, with mode 600. If root writes into another user's directory, as under sudo,
 * the file gets the directory's owner, so that this user can still read it. */
bool authority_write(struct authority *authority, const char *name, const char *text)
{
    struct stat model;
    bool is_foreign = geteuid() == 0 && fstat(authority->lock, &model) == 0 && model.st_uid != 0;
    model.st_mode = 0600;
    const char *path = authority_path(authority, name);
    return system_write(path, text, is_foreign ? &model : nullptr) &&
           (fsync(authority->lock) == 0 || errno == EINVAL || system_fail("write", path));
}

const char *state_text(const json_t *object, const char *key)
{
    return json_string_value(json_object_get(object, key));
}

json_int_t state_number(const json_t *object, const char *key)
{
    return json_integer_value(json_object_get(object, key));
}

void state_set(json_t *object, const char *key, json_t *value)
{
    if (value == nullptr) {
        (void)json_object_del(object, key);
    } else {
        (void)system_require(json_object_set_new(object, key, value) == 0 ? object : nullptr);
    }
}

/* Increases the serial, by which `setup` recognizes an outdated bundle, and writes state.json. The serial is at least
 * the Unix time, so that it still increases after the directory is restored from a backup. */
bool authority_save(struct authority *authority)
{
    json_int_t next = state_number(authority->state, "serial") + 1;
    state_set(authority->state, "serial", json_integer(next > authority->now_s ? next : authority->now_s));
    return authority_write(authority, STATE_FILE, text_keep(authority, bundle_render(authority->state)));
}

void authority_require_format(struct authority *authority, int format)
{
    if (state_number(authority->state, "baton_authority") < format) {
        state_set(authority->state, "baton_authority", json_integer(format));
    }
}

static bool state_load(struct authority *authority)
{
    const char *path = authority_path(authority, STATE_FILE);
    const char *text = authority_read(authority, STATE_FILE);
    if (text == nullptr && errno != ENOENT) {
        return system_fail("read", path);
    }
    json_t *state =
        text == nullptr ? nullptr : authority_keep(authority, json_loads(text + bom_length(text), 0, nullptr));
    if (text != nullptr && (state == nullptr || !bundle_checksum_matches(state))) {
        return authority_fail(authority, EXIT_REFUSED,
                              "%s is damaged or was edited: restore it from a backup. " BUNDLE_LOST_ADVICE, path);
    }
    json_int_t format = state_number(state, "baton_authority");
    if (text != nullptr && (format < STATE_FORMAT || format > STATE_FORMAT_WITH_CHANGES)) {
        return authority_fail(authority, EXIT_REFUSED, "%s has a format that this version can't read: upgrade baton",
                              path);
    }
    if (state_text(state, "ca") == nullptr) {
        if (!authority->request->creates) {
            return authority_fail(authority, EXIT_REFUSED,
                                  "%s has no cluster: give the directory that baton init wrote. " BUNDLE_LOST_ADVICE,
                                  authority->request->directory);
        }
        state = authority_keep(
            authority, system_require(json_pack("{si s{} s{}}", "baton_authority", STATE_FORMAT, "nodes", "tokens")));
    }
    if (text == nullptr &&
        (faccessat(authority->lock, "ca.key", F_OK, 0) == 0 || faccessat(authority->lock, "ca.pem", F_OK, 0) == 0)) {
        return authority_fail(authority, EXIT_REFUSED, "%s already has a CA: choose another directory",
                              authority->request->directory);
    }
    authority->state = state;
    authority->nodes = json_object_get(state, "nodes");
    authority->tokens = json_object_get(state, "tokens");
    return true;
}

static bool change_apply(struct authority *authority, authority_change *change)
{
    const json_t *before = authority_keep(authority, json_deep_copy(authority->state));
    return authority_settle_ca(authority) && change(authority) &&
           (json_equal(before, authority->state) || authority_save(authority)) && authority_settle_ca(authority) &&
           authority_write_bundles(authority) && authority_finish_ca(authority);
}

int authority_run(const struct authority_request *request, authority_change *change)
{
    (void)umask(077);
    bool is_new = request->creates && mkdir(request->directory, 0700) == 0;
    if (request->creates && !is_new && errno != EEXIST) {
        (void)system_fail("create", request->directory);
        return EXIT_OUTPUT;
    }
    struct authority authority = {
        .request = request, .pool = system_require(json_array()), .failure_code = EXIT_OUTPUT};
    authority.lock = open(request->directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool is_missing = authority.lock < 0 && errno == ENOENT;
    bool is_locked =
        (authority.lock >= 0 && flock(authority.lock, LOCK_EX) == 0) || system_fail("open", request->directory);
    if (is_missing) {
        command_complain(BUNDLE_LOST_ADVICE);
    }
    authority.now_s = time(nullptr);
    bool is_done = is_locked && state_load(&authority) && change_apply(&authority, change);
    if (is_done && authority.advice != nullptr) {
        command_say("%s", authority.advice);
    } else if (!is_done && is_new) {
        (void)rmdir(request->directory);
    }
    if (authority.lock >= 0) {
        (void)close(authority.lock);
    }
    json_decref(authority.pool);
    return is_done ? EXIT_DONE : authority.failure_code;
}
