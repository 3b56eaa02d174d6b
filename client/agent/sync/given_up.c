#include "agent/sync/given_up.h"

#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "baton.h"

enum { KEY_BYTES = 3 * BATON_NAME_MAX };

static const char *key_render(struct given_up_key key, char text[KEY_BYTES])
{
    (void)snprintf(text, KEY_BYTES, "%s %s %s %" PRId64, key.holder, key.schedule, key.occurrence, key.planned_s);
    return text;
}

bool given_up_open(struct given_up *given_up, const char *directory, const char *name)
{
    *given_up = (struct given_up){.firings = json_object()};
    if (directory == nullptr ||
        snprintf(given_up->path, PATH_MAX, "%s/given-up-%.230s.json", directory, name) >= PATH_MAX) {
        given_up->path[0] = 0;
    }
    return access(given_up->path, F_OK) != 0 ||
           json_object_update_new(given_up->firings, json_load_file(given_up->path, 0, nullptr)) == 0;
}

void given_up_close(struct given_up *given_up)
{
    json_decref(given_up->firings);
}

void given_up_add(struct given_up *given_up, struct given_up_key key, int64_t window_end_ms)
{
    char text[KEY_BYTES];
    (void)json_object_set_new(given_up->firings, key_render(key, text), json_integer(window_end_ms));
    given_up->has_changed = true;
}

bool given_up_has(const struct given_up *given_up, struct given_up_key key)
{
    char text[KEY_BYTES];
    return json_object_size(given_up->firings) > 0 &&
           json_object_get(given_up->firings, key_render(key, text)) != nullptr;
}

static void forget_ended(json_t *firings, int64_t wall_ms)
{
    for (void *at = json_object_iter(firings), *next; at != nullptr; at = next) {
        next = json_object_iter_next(firings, at);
        if (json_integer_value(json_object_iter_value(at)) <= wall_ms) {
            (void)json_object_del(firings, json_object_iter_key(at));
        }
    }
}

bool given_up_take_change(struct given_up *given_up, int64_t wall_ms)
{
    if (!given_up->has_changed) {
        return false;
    }
    given_up->has_changed = false;
    forget_ended(given_up->firings, wall_ms);
    return true;
}
