#include "command/run/handover.h"

#include <errno.h>
#include <sys/socket.h>

bool handover_send(int channel, const struct handover *handover, const struct firing *firing)
{
    char bytes[HANDOVER_MESSAGE_BYTES];
    json_t *message =
        json_pack("{s:O, s:O*, s:I, s:s, s:s*, s:I, s:I, s:I, s:I, s:b}", "grant", handover->grant, "timetable",
                  handover->timetable, "sent_ns", (json_int_t)handover->sent_ns, "endpoint", handover->endpoint,
                  "records", handover->records, "planned_ms", (json_int_t)firing->planned_ms, "window_end_ms",
                  (json_int_t)firing->window_end_ms, "last_start_ms", (json_int_t)firing->last_start_ms, "jitter_ms",
                  (json_int_t)firing->rules.jitter_ms, "has_yielded", firing->has_yielded);
    size_t len = json_dumpb(message, bytes, sizeof bytes, JSON_COMPACT);
    json_decref(message);
    errno = EMSGSIZE;
    return len > 0 && len <= sizeof bytes && send(channel, bytes, len, MSG_DONTWAIT | MSG_NOSIGNAL) == (ssize_t)len;
}

static int64_t integer_of(const json_t *message, const char *key)
{
    return json_integer_value(json_object_get(message, key));
}

bool handover_receive(int channel, struct handover *handover, struct firing *firing,
                      struct baton_timetable *declaration)
{
    char bytes[HANDOVER_MESSAGE_BYTES];
    ssize_t len = recv(channel, bytes, sizeof bytes, MSG_DONTWAIT);
    json_t *message = len > 0 ? json_loadb(bytes, (size_t)len, 0, NULL) : NULL;
    *handover = (struct handover){
        .grant = json_object_get(message, "grant"),
        .timetable = json_object_get(message, "timetable"),
        .sent_ns = (uint64_t)integer_of(message, "sent_ns"),
        .endpoint = json_string_value(json_object_get(message, "endpoint")),
        .records = json_string_value(json_object_get(message, "records")),
        .message = message,
    };
    declaration->cron = json_string_value(json_object_get(handover->timetable, "cron"));
    declaration->timezone = json_string_value(json_object_get(handover->timetable, "timezone"));
    firing->rules.has_timetable = true;
    firing->rules.jitter_ms = (uint64_t)integer_of(message, "jitter_ms");
    firing->has_yielded = json_is_true(json_object_get(message, "has_yielded"));
    firing->planned_ms = integer_of(message, "planned_ms");
    firing->window_end_ms = integer_of(message, "window_end_ms");
    firing->last_start_ms = integer_of(message, "last_start_ms");
    return handover->grant != NULL && handover->endpoint != NULL;
}
