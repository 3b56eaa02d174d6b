/* Two notifiers on machines of their own, the webhook that they call, and the dead man's switch. */
#include <jansson.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "fleet.h"

#define SWITCH_URL "http://switch.example/ping"

enum {
    POLL_SLACK_MS = 28000
}; /* a notifier then polls every 30 s instead of every 2 s, which saves most of the CPU time */

static struct {
    struct machine machines[NOTIFIERS];
    pid_t notifiers[NOTIFIERS]; /* 0: not running */
    bool is_enabled[NOTIFIERS]; /* the notifier runs whenever its machine is on */
    bool refuses;
} alerts;

static void notifier_exited(void *context, int status, const char *output)
{
    (void)context, (void)output;
    CHECK(WIFSIGNALED(status) ? WTERMSIG(status) == SIGKILL : WEXITSTATUS(status) == 0);
}

void notifier_set(int index, bool is_on)
{
    const struct os_program program = {
        .arguments =
            (const char *[]){"baton", "notify", "--webhook-file", "webhook", "--heartbeat-file", "switch", nullptr},
        .environment = (const char *[]){cluster_endpoints(), "BATON_CLIENT_CONFIG=/dev/null", nullptr},
        .slack_ms = POLL_SLACK_MS,
        .exited = notifier_exited};
    alerts.is_enabled[index] = is_on;
    if (!alerts.machines[index].is_on || is_on == (alerts.notifiers[index] != 0)) {
        return;
    }
    if (!is_on) {
        machine_signal(&alerts.machines[index], alerts.notifiers[index], chance(50) ? SIGKILL : SIGTERM);
    }
    alerts.notifiers[index] = is_on ? machine_spawn(&alerts.machines[index], &program) : 0;
    record((struct journal_entry){.kind = ENTRY_NOTIFIER, .node = index, .is_on = is_on});
}

void notifier_set_power(int index, bool is_on)
{
    struct machine *machine = &alerts.machines[index];
    if (is_on == machine->is_on) {
        return;
    }
    if (is_on) {
        machine_power_on(machine);
        notifier_set(index, alerts.is_enabled[index]);
        return;
    }
    machine_power_off(machine);
    if (alerts.notifiers[index] != 0) {
        alerts.notifiers[index] = 0;
        record((struct journal_entry){.kind = ENTRY_NOTIFIER, .node = index, .is_on = false});
    }
}

void alerts_open(void)
{
    file_write("webhook", slice_of("http://webhook.example/secret\n"));
    file_write("switch", slice_of(SWITCH_URL "\n"));
    for (int i = 0; i < NOTIFIERS; i++) {
        struct machine *machine = &alerts.machines[i];
        (void)snprintf(machine->name, sizeof machine->name, "alert-%c", '1' + i);
        memcpy(machine->host, machine->name, sizeof machine->host);
        machine_power_on(machine);
        notifier_set(i, true);
    }
}

void receiver_set(bool accepts)
{
    if (alerts.refuses == accepts) {
        alerts.refuses = !accepts;
        record((struct journal_entry){.kind = ENTRY_RECEIVER, .is_on = accepts});
    }
}

static char *member_text(const json_t *object, const char *key)
{
    return text_of(json_string_value(json_object_get(object, key)));
}

static const struct message *message_parse(const char *body)
{
    json_t *document = json_loads(body, 0, nullptr);
    const json_t *changes = json_object_get(document, "changes");
    struct message message = {calloc(json_array_size(changes), sizeof(struct change)), json_array_size(changes)};
    CHECK(json_is_array(changes) && message.changes != nullptr);
    for (size_t i = 0; i < message.change_count; i++) {
        const json_t *change = json_array_get(changes, i);
        message.changes[i] = (struct change){.type = member_text(change, "type"),
                                             .name = member_text(change, "name"),
                                             .state = member_text(change, "state"),
                                             .reason = member_text(change, "reason"),
                                             .host = member_text(change, "host"),
                                             .firing = member_text(change, "firing"),
                                             .is_meanwhile = json_is_true(json_object_get(change, "meanwhile")),
                                             .is_reminder = json_is_true(json_object_get(change, "reminder"))};
    }
    json_decref(document);
    return copy_of(&message, sizeof message);
}

int alerts_receive(const char *url, const char *body)
{
    if (strcmp(url, SWITCH_URL) == 0) {
        record((struct journal_entry){.kind = ENTRY_PING});
    } else if (alerts.refuses) {
        return 403;
    } else {
        record((struct journal_entry){.kind = ENTRY_MESSAGE, .message = message_parse(body)});
    }
    return 200;
}
