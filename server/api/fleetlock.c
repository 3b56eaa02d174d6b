/* fleetlock: parses the two requests of the FleetLock protocol. With the first, a machine asks for permission to
 * reboot, and with the second it reports that it is back. Zincati's documentation describes them under "FleetLock
 * protocol".
 *
 * A FleetLock group maps to the lock reboot.GROUP, whose number of slots limits how many machines may reboot at once.
 * The machine's id becomes the lock's holder. The protocol has no TTL, so the lock never expires.
 *
 * The protocol is defined by another project, so it differs from the rest of the API: unknown fields in a body are
 * ignored, and an error response has only the fields `kind` and `value`. */
#include "api/fleetlock.h"

#include <string.h>

#include "api/json.h"
#include "api/request.h"
#include "base/limits.h"
#include "core/reboot_lock.h"

#define GROUP_MAX (LIMIT_NAME_BYTES - (sizeof REBOOT_LOCK_PREFIX - 1))

bool fleetlock_is_path(struct slice path)
{
    return slice_equal(path, slice_of(FLEETLOCK_LOCK_PATH)) || slice_equal(path, slice_of(FLEETLOCK_UNLOCK_PATH));
}

static bool group_is_valid(struct slice group)
{
    for (size_t i = 0; i < group.len; i++) {
        uint8_t c = group.base[i];
        bool is_alphanumeric = (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
        if (!is_alphanumeric && c != '.' && c != '-') {
            return false;
        }
    }
    return group.len >= 1 && group.len <= GROUP_MAX;
}

bool fleetlock_is_group(struct slice schedule_id)
{
    const struct slice prefix = slice_of(REBOOT_LOCK_PREFIX);
    return slice_begins(schedule_id, prefix) &&
           group_is_valid((struct slice){.base = schedule_id.base + prefix.len, .len = schedule_id.len - prefix.len});
}

bool fleetlock_check_timetable(const struct api_input *input, const struct api_request *request,
                               struct api_answer *answer)
{
    if (!input->has_fleetlock || request->route != API_TIMETABLE_PUT || !fleetlock_is_group(request->schedule_id) ||
        slice_is_present(request->command.put_timetable.holder)) {
        return true;
    }
    return refuse(answer, API_INVALID_NAME, (struct slice){0},
                  "%.*s is a FleetLock group, whose machines would reboot at any hour despite a timetable. Pause it to "
                  "hold them back. If this is an ordinary job, give it a name that doesn't begin with \"%s\".",
                  SLICE_PRINT(request->schedule_id), REBOOT_LOCK_PREFIX);
}

/* Converts a FleetLock id, which may be any text, to a holder, which must be printable ASCII without spaces. All other
 * bytes are written as %XX. So is '%' itself, so that different ids never map to the same holder. Returns false if the
 * result is empty or too long, or if the arena is full. */
static bool escape_id(struct slice id, struct arena *arena, struct slice *holder)
{
    static const char digits[] = "0123456789ABCDEF";
    uint8_t escaped[LIMIT_NAME_BYTES];
    size_t len = 0;
    for (size_t i = 0; i < id.len; i++) {
        uint8_t c = id.base[i];
        bool is_plain = c > ' ' && c < 0x7f && c != '%';
        if (len + (is_plain ? 1 : 3) > sizeof escaped) {
            return false;
        }
        if (is_plain) {
            escaped[len++] = c;
        } else {
            escaped[len++] = '%';
            escaped[len++] = (uint8_t)digits[c >> 4];
            escaped[len++] = (uint8_t)digits[c & 15];
        }
    }
    *holder = arena_copy(arena, (struct slice){.base = escaped, .len = len});
    return len > 0 && slice_is_present(*holder);
}

static struct slice text_of(const json_t *object, const char *key)
{
    const json_t *value = json_object_get(object, key);
    return json_is_string(value)
               ? (struct slice){.base = (const uint8_t *)json_string_value(value), .len = json_string_length(value)}
               : (struct slice){0};
}

static bool take_params(const json_t *params, struct arena *arena, struct api_request *request,
                        struct api_answer *answer)
{
    struct slice group = text_of(params, "group");
    struct slice holder = {0};
    if (!group_is_valid(group)) {
        return refuse(answer, API_INVALID_FIELD, (struct slice){0},
                      "client_params.group must be 1 to %zu letters, digits, dots and hyphens.", GROUP_MAX);
    }
    if (!escape_id(text_of(params, "id"), arena, &holder)) {
        return refuse(answer, API_INVALID_FIELD, (struct slice){0},
                      "client_params.id must be a string of 1 to %u bytes; spaces and non-ASCII bytes count as three.",
                      LIMIT_NAME_BYTES);
    }
    uint8_t name[LIMIT_NAME_BYTES];
    size_t prefix = sizeof REBOOT_LOCK_PREFIX - 1;
    memcpy(name, REBOOT_LOCK_PREFIX, prefix);
    memcpy(name + prefix, group.base, group.len);
    request->schedule_id = arena_copy(arena, (struct slice){.base = name, .len = prefix + group.len});
    if (request->route == API_FLEETLOCK_LOCK) {
        request->command =
            (struct command){.kind = COMMAND_ACQUIRE,
                             .acquire = {.schedule_id = request->schedule_id, .holder = holder, .is_endless = true}};
    } else {
        request->command = (struct command){
            .kind = COMMAND_RELEASE,
            .release = {.schedule_id = request->schedule_id, .bound_holder = holder, .is_endless = true}};
    }
    return slice_is_present(request->schedule_id) ||
           refuse(answer, API_INVALID_FIELD, (struct slice){0}, "The body is too large: send a smaller request.");
}

bool fleetlock_parse(const struct api_input *input, struct arena *arena, struct api_request *request,
                     struct api_answer *answer)
{
    if (!input->has_fleetlock) {
        return refuse(answer, API_NOT_FOUND, (struct slice){0},
                      "The FleetLock protocol is disabled on this node. Start batond with --fleetlock.");
    }
    if (!slice_equal(input->fleet_lock_protocol, slice_of("true"))) {
        return refuse(answer, API_INVALID_FIELD, (struct slice){0},
                      "Send the header fleet-lock-protocol: true, which the FleetLock protocol requires.");
    }
    struct arena tree;
    arena_init(&tree, 0);
    json_t *root = body_load(input->body, nullptr, LIMIT_JSON_VALUES, &tree, answer);
    bool is_taken = root != nullptr && take_params(json_object_get(root, "client_params"), arena, request, answer);
    arena_close(&tree);
    return is_taken;
}
