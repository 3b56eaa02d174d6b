/* origin: parses who sent an admin request and why, from the headers Baton-Actor and Baton-Reason. */
#include "api/json.h"
#include "api/request.h"

/* Percent-decodes a header's value into `arena`. The value is always copied, because the memory of the headers doesn't
 * stay valid while the request waits for its outcome. */
static bool header_decode(struct slice value, struct arena *arena, struct slice *decoded)
{
    const struct slice copy = arena_copy(arena, value);
    return slice_is_present(copy) && percent_decode(copy, arena, decoded);
}

bool parse_origin(const struct api_input *input, struct arena *arena, struct origin *origin, struct api_answer *answer)
{
    if (input->actor.len > 0 &&
        !(header_decode(input->actor, arena, &origin->actor) && text_is_visible(origin->actor, LIMIT_NAME_BYTES))) {
        return refuse(answer, API_INVALID_FIELD, slice_of("Baton-Actor"),
                      "The actor must be 1 to %u bytes of printable ASCII without spaces, percent-encoded.",
                      LIMIT_NAME_BYTES);
    }
    return input->reason.len == 0 ||
           (header_decode(input->reason, arena, &origin->reason) && origin->reason.len <= LIMIT_REASON_BYTES &&
            json_text_is_valid(origin->reason)) ||
           refuse(answer, API_INVALID_FIELD, slice_of("Baton-Reason"),
                  "The reason must be at most %u bytes of UTF-8 without NUL, percent-encoded.", LIMIT_REASON_BYTES);
}

/* Points to a command's own `actor` and `reason`, which some commands have in addition to those in `request->origin`.
 * Both pointers are NULL for other commands. */
struct own_fields {
    struct slice *actor;
    struct slice *reason;
};

static struct own_fields command_own_fields(struct command *command)
{
    switch (command->kind) {
    case COMMAND_TRIGGER:
        return (struct own_fields){&command->trigger.actor, &command->trigger.reason};
    case COMMAND_REVOKE:
        return (struct own_fields){&command->revoke.actor, &command->revoke.reason};
    case COMMAND_PUT_FREEZE:
        return (struct own_fields){&command->put_freeze.actor, &command->put_freeze.reason};
    case COMMAND_PUT_DRAIN:
        return (struct own_fields){&command->put_drain.actor, &command->put_drain.reason};
    default:
        return (struct own_fields){nullptr, nullptr};
    }
}

static struct slice either(struct slice first, struct slice second)
{
    return slice_is_present(first) ? first : second;
}

void api_complete_origin(struct api_request *request, struct slice token_name)
{
    struct origin *origin = &request->origin;
    const struct own_fields own = command_own_fields(&request->command);
    origin->token_name = token_name;
    origin->actor = either(origin->actor, origin->token_name);
    if (own.actor != nullptr) {
        origin->actor = *own.actor = either(*own.actor, origin->actor);
        origin->reason = *own.reason = either(*own.reason, origin->reason);
    }
    origin->actor = either(origin->actor, slice_of("anonymous"));
    if (own.actor != nullptr &&
        request->route != API_TRIGGER) { /* a trigger's command may lack an actor and a reason */
        *own.actor = origin->actor;
        *own.reason = either(origin->reason, slice_of("no reason given"));
    }
}
