/* The receiver of `baton notify`. */
#include "harness.h"

static struct {
    int status;
    int attempts;
    int pings;
    json_t *messages; /* the messages that the webhook accepted */
} webhook;

void webhook_open(void)
{
    write_file("webhook", slice_of("http://webhook.example/secret\n"));
    write_file("switch", slice_of("http://switch.example/ping\n"));
    webhook.status = 200;
    webhook.messages = json_array();
}

int webhook_receive(const char *url, const char *body)
{
    if (strstr(url, "switch") != nullptr) {
        webhook.pings++;
        return 200;
    }
    os_log("webhook", slice_of(format("---- %d for %s", webhook.status, body)));
    webhook.attempts++;
    if (webhook.status == 200) {
        CHECK(json_array_append_new(webhook.messages, json_loads(body, 0, nullptr)) == 0);
    }
    return webhook.status;
}

void webhook_respond(int status)
{
    webhook.status = status;
}

int webhook_attempts(void)
{
    return webhook.attempts;
}

int webhook_pings(void)
{
    return webhook.pings;
}

const char *webhook_changes(void)
{
    struct buffer text = {0};
    for (size_t i = 0; i < json_array_size(webhook.messages); i++) {
        const json_t *changes = json_object_get(json_array_get(webhook.messages, i), "changes");
        for (size_t j = 0; j < json_array_size(changes); j++) {
            const json_t *change = json_array_get(changes, j);
            if (strcmp(json_text(change, "type"), "cluster") != 0) {
                buffer_printf(&text, "%s%s %s", text.len > 0 ? ", " : "", json_text(change, "name"),
                              json_text(change, "state"));
            }
        }
    }
    return text_of(&text);
}

json_t *webhook_message(const char *name, const char *state)
{
    for (size_t i = 0; i < json_array_size(webhook.messages); i++) {
        json_t *message = json_array_get(webhook.messages, i);
        if (strcmp(json_text(json_find(json_object_get(message, "changes"), "name", name), "state"), state) == 0) {
            return message;
        }
    }
    return nullptr;
}
