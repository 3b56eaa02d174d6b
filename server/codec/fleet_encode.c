/* Agents, drains and notifiers as messages. */
#include "codec/wire.h"

_Static_assert(AGENT_UP == (int)WIRE__AGENT_STATE__AGENT_UP, "number on the wire");
_Static_assert(AGENT_STOPPED == (int)WIRE__AGENT_STATE__AGENT_STOPPED, "number on the wire");
_Static_assert(AGENT_DOWN == (int)WIRE__AGENT_STATE__AGENT_DOWN, "number on the wire");

static Wire__AgentReport *agent_report_to_wire(const struct agent_report *report, Wire__AgentReport *wire)
{
    wire__agent_report__init(wire);
    wire->version = wire_bytes(report->version);
    wire->forget_after_ms = report->forget_after_ms;
    wire->jobs = wire_bytes(report->jobs);
    wire->cannot_start = wire_bytes(report->cannot_start);
    return wire;
}

static Wire__PutDrain *put_drain_to_wire(const struct put_drain_command *put, Wire__PutDrain *wire)
{
    wire__put_drain__init(wire);
    wire->host = wire_bytes(put->host);
    wire->actor = wire_bytes(put->actor);
    wire->reason = wire_bytes(put->reason);
    WIRE_SET(wire, ttl_ms, put->ttl_ms);
    return wire;
}

/* ---- commands ---- */

static Wire__Heartbeat *heartbeat_to_wire(const struct heartbeat_command *heartbeat, struct fleet_wire *parts)
{
    Wire__Heartbeat *wire = &parts->heartbeat;
    wire__heartbeat__init(wire);
    wire->host = wire_bytes(heartbeat->host);
    wire->agent = wire_bytes(heartbeat->agent);
    WIRE_SET(wire, revision, heartbeat->revision);
    wire->report = heartbeat->revision == 0 ? agent_report_to_wire(&heartbeat->report, &parts->report) : NULL;
    WIRE_SET(wire, is_stopping, heartbeat->is_stopping);
    WIRE_SET_BYTES(wire, prefixes, heartbeat->prefixes);
    WIRE_SET(wire, max_agents, heartbeat->max_agents);
    return wire;
}

static Wire__AgentTimeout *agent_timeout_to_wire(const struct agent_timeout_command *timeout, Wire__AgentTimeout *wire)
{
    wire__agent_timeout__init(wire);
    wire->host = wire_bytes(timeout->host);
    wire->agent = wire_bytes(timeout->agent);
    WIRE_SET(wire, forgets, timeout->forgets);
    WIRE_SET(wire, last_seen_wall_ms, timeout->last_seen_wall_ms);
    return wire;
}

static Wire__Host *host_to_wire(struct slice host, Wire__Host *wire)
{
    wire__host__init(wire);
    wire->host = wire_bytes(host);
    return wire;
}

static Wire__PutNotifier *put_notifier_to_wire(const struct put_notifier_command *put, Wire__PutNotifier *wire)
{
    wire__put_notifier__init(wire);
    wire->schedule_id = wire_bytes(put->schedule_id);
    WIRE_SET(wire, token, put->token);
    WIRE_SET_BYTES(wire, state, put->state);
    WIRE_SET_BYTES(wire, bound_holder, put->bound_holder);
    WIRE_SET(wire, needs_policy, put->needs_policy);
    WIRE_SET_BYTES(wire, quota_prefixes, put->quota_prefixes);
    WIRE_SET(wire, max_schedules, put->max_schedules);
    return wire;
}

void fleet_command_to_wire(const struct command *command, struct fleet_wire *parts, Wire__Command *wire)
{
    switch (command->kind) {
    case COMMAND_HEARTBEAT:
        wire->kind_case = WIRE__COMMAND__KIND_HEARTBEAT;
        wire->heartbeat = heartbeat_to_wire(&command->heartbeat, parts);
        return;
    case COMMAND_AGENT_TIMEOUT:
        wire->kind_case = WIRE__COMMAND__KIND_AGENT_TIMEOUT;
        wire->agent_timeout = agent_timeout_to_wire(&command->agent_timeout, &parts->agent_timeout);
        return;
    case COMMAND_FORGET_HOST:
        wire->kind_case = WIRE__COMMAND__KIND_FORGET_HOST;
        wire->forget_host = host_to_wire(command->forget_host.host, &parts->host);
        return;
    case COMMAND_PUT_DRAIN:
        wire->kind_case = WIRE__COMMAND__KIND_PUT_DRAIN;
        wire->put_drain = put_drain_to_wire(&command->put_drain, &parts->put_drain);
        return;
    case COMMAND_DELETE_DRAIN:
        wire->kind_case = WIRE__COMMAND__KIND_DELETE_DRAIN;
        wire->delete_drain = host_to_wire(command->delete_drain.host, &parts->host);
        return;
    default:
        CHECK(command->kind == COMMAND_PUT_NOTIFIER);
        wire->kind_case = WIRE__COMMAND__KIND_PUT_NOTIFIER;
        wire->put_notifier = put_notifier_to_wire(&command->put_notifier, &parts->put_notifier);
    }
}

/* ---- outcomes ---- */

Wire__FleetNotes *fleet_notes_to_wire(const struct fleet_notes *notes, Wire__FleetNotes *wire)
{
    wire__fleet_notes__init(wire);
    WIRE_SET(wire, revision, notes->revision);
    WIRE_SET(wire, declare_epoch, notes->declare_epoch);
    WIRE_SET(wire, is_drained, notes->is_drained);
    WIRE_SET(wire, n_forgotten, notes->n_forgotten);
    return notes->revision != 0 || notes->n_forgotten != 0 ? wire : NULL;
}

/* ---- snapshots ---- */

static Wire__DrainImage *drain_image_to_wire(const struct drain_image *image, struct fleet_wire *parts)
{
    const struct put_drain_command put = {
        .host = image->host, .actor = image->actor, .reason = image->reason, .ttl_ms = image->ttl_ms};
    Wire__DrainImage *wire = &parts->drain;
    wire__drain_image__init(wire);
    wire->drain = put_drain_to_wire(&put, &parts->put_drain);
    wire->deadline_ms = image->deadline_ms;
    wire->created_wall_ms = image->created_wall_ms;
    return wire;
}

static Wire__JobListImage *job_list_image_to_wire(const struct job_list_image *image, Wire__JobListImage *wire)
{
    wire__job_list_image__init(wire);
    wire->jobs = wire_bytes(image->jobs);
    WIRE_SET(wire, lost_wall_ms, image->lost_wall_ms);
    WIRE_SET(wire, orphan_index, image->orphan_index);
    return wire;
}

static Wire__AgentImage *agent_image_to_wire(const struct agent_image *image, struct fleet_wire *parts)
{
    const struct agent_report report = agent_report_of(image);
    Wire__AgentImage *wire = &parts->agent;
    wire__agent_image__init(wire);
    wire->host = wire_bytes(image->host);
    wire->name = wire_bytes(image->name);
    wire->report = agent_report_to_wire(&report, &parts->report);
    wire->jobs_hash = image->jobs_hash;
    wire->state = (Wire__AgentState)image->state;
    wire->up_index = image->up_index;
    wire->since_wall_ms = image->since_wall_ms;
    wire->seen_wall_ms = image->seen_wall_ms;
    WIRE_SET(wire, last_down_wall_ms, image->last_down_wall_ms);
    return wire;
}

Wire__FleetItem *fleet_item_to_wire(const struct fleet_item *item, struct fleet_wire *parts)
{
    Wire__FleetItem *wire = &parts->item;
    wire__fleet_item__init(wire);
    if (item->kind == FLEET_DRAIN) {
        wire->kind_case = WIRE__FLEET_ITEM__KIND_DRAIN;
        wire->drain = drain_image_to_wire(&item->drain, parts);
    } else if (item->kind == FLEET_JOB_LIST) {
        wire->kind_case = WIRE__FLEET_ITEM__KIND_LIST;
        wire->list = job_list_image_to_wire(&item->list, &parts->list);
    } else {
        wire->kind_case = WIRE__FLEET_ITEM__KIND_AGENT;
        wire->agent = agent_image_to_wire(&item->agent, parts);
    }
    return wire;
}
