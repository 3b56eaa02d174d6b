/* Encodes and decodes the messages between `baton agent` and a `baton run` that it starts (see handover.h). */
#include "run/handover.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>

#include "lib/known_addresses.h"
#include "lib/result.h"
#include "run/spec/keys.h"

static bool put_commands(json_t *message, const struct spec *spec)
{
    json_t *commands = json_object();
    bool is_put = json_object_set_new(message, "commands", commands) == 0;
    for (const struct key *key = spec_keys; is_put && key->name != nullptr; key++) {
        char *const *word = key_is_run_command(key) ? *(char **const *)((const char *)spec + key->offset) : nullptr;
        json_t *list = word != nullptr ? json_array() : nullptr;
        is_put = word == nullptr || json_object_set_new(commands, key->name, list) == 0;
        for (; is_put && word != nullptr && *word != nullptr; word++) {
            is_put = json_array_append_new(list, json_string(*word)) == 0;
        }
    }
    return is_put;
}

bool handover_get_commands(const struct handover *handover, struct spec *spec, struct client_arena **arena)
{
    for (const struct key *key = spec_keys; key->name != nullptr; key++) {
        const json_t *list = json_object_get(json_object_get(handover->message, "commands"), key->name);
        if (list == nullptr) {
            continue;
        }
        char **command = client_arena_alloc(arena, (json_array_size(list) + 1) * sizeof *command);
        if (command == nullptr) {
            return false;
        }
        for (size_t i = 0; i < json_array_size(list); i++) {
            command[i] = (char *)json_string_value(json_array_get(list, i));
        }
        *(char ***)((char *)spec + key->offset) = command;
    }
    return true;
}

static bool put_stage(json_t *object, const struct stage *stage)
{
    return !stage->is_known || json_object_set_new(object, "stage", json_integer((json_int_t)stage->number)) == 0;
}

static bool send_message(int channel, const json_t *message)
{
    char bytes[HANDOVER_MESSAGE_BYTES];
    size_t len = json_dumpb(message, bytes, sizeof bytes, JSON_COMPACT);
    errno = EMSGSIZE;
    return len > 0 && len <= sizeof bytes && send(channel, bytes, len, MSG_DONTWAIT | MSG_NOSIGNAL) == (ssize_t)len;
}

/* Sends `message`, after adding the settings and commands from the agent's current configuration, and the addresses at
 * which the agent has reached the service. */
static bool send_with_job(int channel, const struct handover *handover, json_t *message, const struct spec *spec)
{
    json_t *job = json_pack("{s:s?, s:s?, s:s, s:I, s:b, s:b, s:b, s:b, s:o}", "owner", handover->owner, "records",
                            handover->records, "agent", handover->agent, "margin_ms", (json_int_t)handover->margin_ms,
                            "is_directory_optional", handover->is_directory_optional, "checks_expiry",
                            handover->checks_expiry, "has_ttl", spec->ttl_ms != 0, "has_group",
                            spec->constraints.group != nullptr, "addresses", known_addresses_export());
    errno = ENOMEM;
    return json_object_update_new(message, job) == 0 && put_commands(message, spec) && send_message(channel, message);
}

bool handover_send(int channel, const struct handover *handover, const struct firing *firing, const struct spec *spec)
{
    json_t *message = json_pack(
        "{s:O, s:O*, s:I, s:s, s:I, s:I, s:I, s:I, s:b, s:b, s:I, s:I}", "grant", handover->grant, "timetable",
        handover->timetable, "sent_ns", (json_int_t)handover->sent_ns, "endpoint", handover->endpoint, "planned_ms",
        (json_int_t)firing->planned_ms, "window_end_ms", (json_int_t)firing->window_end_ms, "last_start_ms",
        (json_int_t)firing->last_start_ms, "jitter_ms", (json_int_t)firing->rules.jitter_ms, "has_yielded",
        handover->has_yielded, "is_member", firing->rules.is_participant, "fresh_until_ms",
        (json_int_t)firing->fresh_until_ms, "window_until_ms", (json_int_t)handover->window_until_ms);
    errno = ENOMEM;
    bool is_sent = put_stage(message, &firing->stage) && send_with_job(channel, handover, message, spec);
    json_decref(message);
    return is_sent;
}

bool handover_send_stored(int channel, const struct handover *handover, json_t *message, const struct spec *spec)
{
    json_t *news = json_pack("{s:b, s:I}", "is_stored", true, "agent_began_ms", (json_int_t)handover->agent_began_ms);
    errno = ENOMEM;
    return json_object_update_new(message, news) == 0 && send_with_job(channel, handover, message, spec);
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
    json_t *message = len > 0 ? json_loadb(bytes, (size_t)len, 0, nullptr) : nullptr;
    *handover = (struct handover){
        .grant = json_object_get(message, "grant"),
        .timetable = json_object_get(message, "timetable"),
        .sent_ns = (uint64_t)integer_of(message, "sent_ns"),
        .endpoint = json_string_value(json_object_get(message, "endpoint")),
        .addresses = json_object_get(message, "addresses"),
        .owner = json_string_value(json_object_get(message, "owner")),
        .records = json_string_value(json_object_get(message, "records")),
        .is_directory_optional = json_is_true(json_object_get(message, "is_directory_optional")),
        .checks_expiry = json_is_true(json_object_get(message, "checks_expiry")),
        .margin_ms = (uint64_t)integer_of(message, "margin_ms"),
        .has_ttl = json_is_true(json_object_get(message, "has_ttl")),
        .has_group = json_is_true(json_object_get(message, "has_group")),
        .window_until_ms = (uint64_t)integer_of(message, "window_until_ms"),
        .is_stored = json_is_true(json_object_get(message, "is_stored")),
        .agent_began_ms = (uint64_t)integer_of(message, "agent_began_ms"),
        .message = message,
    };
    declaration->cron = json_string_value(json_object_get(handover->timetable, "cron"));
    declaration->timezone = json_string_value(json_object_get(handover->timetable, "timezone"));
    declaration->every_ms = (uint64_t)integer_of(handover->timetable, "every_ms");
    firing->rules.has_timetable = true;
    firing->rules.jitter_ms = (uint64_t)integer_of(message, "jitter_ms");
    firing->has_yielded = json_is_true(json_object_get(message, "has_yielded"));
    firing->rules.is_participant = json_is_true(json_object_get(message, "is_member"));
    firing->fresh_until_ms = (uint64_t)integer_of(message, "fresh_until_ms");
    firing->stage.is_known = result_number(message, "stage", &firing->stage.number);
    firing->planned_ms = integer_of(message, "planned_ms");
    firing->window_end_ms = integer_of(message, "window_end_ms");
    firing->last_start_ms = integer_of(message, "last_start_ms");
    return handover->grant != nullptr && handover->endpoint != nullptr;
}

void handover_close(struct handover *handover)
{
    json_decref(handover->message);
}

void handover_write_decline(json_t *event, const struct decline *decline)
{
    (void)json_object_update_new(event, json_pack("{s:i, s:s, s:b}", "decline", (int)decline->reason, "message",
                                                  decline->message, "of_stage", decline->is_of_stage));
    (void)put_stage(event, &decline->stage);
}

bool handover_read_decline(const json_t *event, struct decline *decline)
{
    decline->reason = (enum decline_reason)integer_of(event, "decline");
    result_clean(decline->message, sizeof decline->message, result_string(event, "message"));
    decline->is_of_stage = json_is_true(json_object_get(event, "of_stage"));
    decline->stage.is_known = result_number(event, "stage", &decline->stage.number);
    return decline->reason != DECLINE_NONE;
}

union attachment {
    char bytes[CMSG_SPACE(sizeof(int))];
    struct cmsghdr header;
};

bool handover_send_event(int channel, char *event, int fd)
{
    union attachment attachment = {{0}};
    attachment.header.cmsg_len = CMSG_LEN(sizeof fd);
    attachment.header.cmsg_level = SOL_SOCKET;
    attachment.header.cmsg_type = SCM_RIGHTS;
    memcpy(attachment.bytes + CMSG_LEN(0), &fd, sizeof fd);
    const struct msghdr message = {.msg_iov = &(struct iovec){event, strlen(event)},
                                   .msg_iovlen = 1,
                                   .msg_control = &attachment,
                                   .msg_controllen = sizeof attachment};
    return sendmsg(channel, &message, MSG_NOSIGNAL) > 0;
}

ssize_t handover_receive_event(int channel, char event[HANDOVER_MESSAGE_BYTES], int *fd)
{
    union attachment attachment = {{0}};
    struct msghdr message = {.msg_iov = &(struct iovec){event, HANDOVER_MESSAGE_BYTES},
                             .msg_iovlen = 1,
                             .msg_control = &attachment,
                             .msg_controllen = sizeof attachment};
    ssize_t len = recvmsg(channel, &message, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
    *fd = -1;
    if (attachment.header.cmsg_type == SCM_RIGHTS && attachment.header.cmsg_len == CMSG_LEN(sizeof *fd)) {
        memcpy(fd, attachment.bytes + CMSG_LEN(0), sizeof *fd);
    }
    return len;
}
