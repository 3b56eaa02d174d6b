/* fleet_wire: the messages of fleet.proto. Private to codec; the conventions are those of timetable_wire.h. */
#ifndef BATON_CODEC_FLEET_WIRE_H
#define BATON_CODEC_FLEET_WIRE_H

#include "codec/command.pb-c.h"
#include "codec/timetable_wire.h"

/* The messages that a command or an item of a snapshot points to. */
struct fleet_wire {
    Wire__FleetItem item;
    Wire__AgentReport report;
    Wire__PutDrain put_drain;
    union {
        Wire__Heartbeat heartbeat;
        Wire__AgentTimeout agent_timeout;
        Wire__Host host;
        Wire__PutNotifier put_notifier;
        Wire__DrainImage drain;
        Wire__JobListImage list;
        Wire__AgentImage agent;
    };
};

/* The commands from COMMAND_HEARTBEAT to COMMAND_PUT_NOTIFIER. Decoding returns false for any other kind. */
void fleet_command_to_wire(const struct command *command, struct fleet_wire *parts, Wire__Command *wire);
bool fleet_command_from_wire(struct wire_reader *reader, const Wire__Command *wire, struct command *command);
bool fleet_command_is_valid(const struct command *command);

Wire__FleetNotes *fleet_notes_to_wire(const struct fleet_notes *notes, Wire__FleetNotes *wire);
void fleet_notes_from_wire(struct wire_reader *reader, const Wire__FleetNotes *wire, struct fleet_notes *notes);

Wire__FleetItem *fleet_item_to_wire(const struct fleet_item *item, struct fleet_wire *parts);
void fleet_item_from_wire(struct wire_reader *reader, const Wire__FleetItem *wire,
                          struct fleet_item *item); /* validates */

#endif
