/* Agents, drains and notifiers from messages, and which of them may be encoded or accepted. */
#include "codec/wire.h"

/* ---- validation ---- */

static bool agent_is_valid(struct slice host, struct slice name)
{
    return printable_is_valid(host, LIMIT_NAME_BYTES) && name_is_valid(name);
}

static bool jobs_are_valid(struct slice jobs)
{
    bool valid = true;
    for (struct slice id; valid && lines_next(&jobs, &id);) {
        valid = name_is_valid(id);
    }
    return valid;
}

static bool agent_report_is_valid(const struct agent_report *report)
{
    return agent_report_field_out_of_range(report) == NULL && jobs_are_valid(report->jobs) &&
           sentence_is_valid(report->version, LIMIT_AGENT_VERSION_BYTES) &&
           sentence_is_valid(report->cannot_start, SIZE_MAX);
}

static bool heartbeat_is_valid(const struct heartbeat_command *heartbeat)
{
    return agent_is_valid(heartbeat->host, heartbeat->agent) &&
           quota_is_valid(heartbeat->prefixes, heartbeat->max_agents) &&
           (heartbeat->revision != 0 || agent_report_is_valid(&heartbeat->report));
}

static bool put_drain_is_valid(const struct put_drain_command *put)
{
    return printable_is_valid(put->host, LIMIT_NAME_BYTES) && printable_is_valid(put->actor, LIMIT_NAME_BYTES) &&
           put->reason.len > 0 && sentence_is_valid(put->reason, LIMIT_REASON_BYTES) && put->ttl_ms <= LIMIT_FREEZE_MS;
}

static bool put_notifier_is_valid(const struct put_notifier_command *put)
{
    return name_is_valid(put->schedule_id) && optional_sentence_is_valid(put->state, LIMIT_NOTIFIER_BYTES) &&
           optional_printable_is_valid(put->bound_holder, LIMIT_NAME_BYTES) &&
           quota_is_valid(put->quota_prefixes, put->max_schedules);
}

bool fleet_command_is_valid(const struct command *command)
{
    switch (command->kind) {
    case COMMAND_HEARTBEAT:
        return heartbeat_is_valid(&command->heartbeat);
    case COMMAND_AGENT_TIMEOUT:
        return agent_is_valid(command->agent_timeout.host, command->agent_timeout.agent);
    case COMMAND_FORGET_HOST:
        return printable_is_valid(command->forget_host.host, LIMIT_NAME_BYTES);
    case COMMAND_PUT_DRAIN:
        return put_drain_is_valid(&command->put_drain);
    case COMMAND_DELETE_DRAIN:
        return printable_is_valid(command->delete_drain.host, LIMIT_NAME_BYTES);
    default:
        return command->kind == COMMAND_PUT_NOTIFIER && put_notifier_is_valid(&command->put_notifier);
    }
}

/* ---- commands ---- */

static struct agent_report agent_report_from_wire(struct wire_reader *reader, const Wire__AgentReport *wire)
{
    if (wire == NULL) {
        return (struct agent_report){0};
    }
    reader_expect_known(reader, &wire->base);
    return (struct agent_report){.version = wire_slice(wire->version),
                                 .forget_after_ms = wire->forget_after_ms,
                                 .jobs = wire_slice(wire->jobs),
                                 .cannot_start = wire_slice(wire->cannot_start)};
}

static struct heartbeat_command heartbeat_from_wire(struct wire_reader *reader, const Wire__Heartbeat *wire)
{
    reader_expect_known(reader, &wire->base);
    (void)reader_expect(reader, (wire->revision == 0) == (wire->report != NULL), ERROR_INVALID);
    return (struct heartbeat_command){.host = wire_slice(wire->host),
                                      .agent = wire_slice(wire->agent),
                                      .revision = wire->revision,
                                      .report = agent_report_from_wire(reader, wire->report),
                                      .is_stopping = wire->is_stopping != 0,
                                      .prefixes = wire_optional(wire->has_prefixes, wire->prefixes),
                                      .max_agents = wire->max_agents};
}

static struct agent_timeout_command agent_timeout_from_wire(struct wire_reader *reader, const Wire__AgentTimeout *wire)
{
    reader_expect_known(reader, &wire->base);
    return (struct agent_timeout_command){.host = wire_slice(wire->host),
                                          .agent = wire_slice(wire->agent),
                                          .forgets = wire->forgets != 0,
                                          .last_seen_wall_ms = wire->last_seen_wall_ms};
}

static struct host_command host_from_wire(struct wire_reader *reader, const Wire__Host *wire)
{
    reader_expect_known(reader, &wire->base);
    return (struct host_command){.host = wire_slice(wire->host)};
}

static struct put_drain_command put_drain_from_wire(struct wire_reader *reader, const Wire__PutDrain *wire)
{
    reader_expect_known(reader, &wire->base);
    return (struct put_drain_command){.host = wire_slice(wire->host),
                                      .actor = wire_slice(wire->actor),
                                      .reason = wire_slice(wire->reason),
                                      .ttl_ms = wire->ttl_ms};
}

static struct put_notifier_command put_notifier_from_wire(struct wire_reader *reader, const Wire__PutNotifier *wire)
{
    reader_expect_known(reader, &wire->base);
    return (struct put_notifier_command){.schedule_id = wire_slice(wire->schedule_id),
                                         .token = wire->token,
                                         .state = wire_optional(wire->has_state, wire->state),
                                         .bound_holder = wire_optional(wire->has_bound_holder, wire->bound_holder),
                                         .needs_policy = wire->needs_policy != 0,
                                         .quota_prefixes =
                                             wire_optional(wire->has_quota_prefixes, wire->quota_prefixes),
                                         .max_schedules = wire->max_schedules};
}

bool fleet_command_from_wire(struct wire_reader *reader, const Wire__Command *wire, struct command *command)
{
    switch (wire->kind_case) {
    case WIRE__COMMAND__KIND_HEARTBEAT:
        command->kind = COMMAND_HEARTBEAT;
        command->heartbeat = heartbeat_from_wire(reader, wire->heartbeat);
        return true;
    case WIRE__COMMAND__KIND_AGENT_TIMEOUT:
        command->kind = COMMAND_AGENT_TIMEOUT;
        command->agent_timeout = agent_timeout_from_wire(reader, wire->agent_timeout);
        return true;
    case WIRE__COMMAND__KIND_FORGET_HOST:
        command->kind = COMMAND_FORGET_HOST;
        command->forget_host = host_from_wire(reader, wire->forget_host);
        return true;
    case WIRE__COMMAND__KIND_PUT_DRAIN:
        command->kind = COMMAND_PUT_DRAIN;
        command->put_drain = put_drain_from_wire(reader, wire->put_drain);
        return true;
    case WIRE__COMMAND__KIND_DELETE_DRAIN:
        command->kind = COMMAND_DELETE_DRAIN;
        command->delete_drain = host_from_wire(reader, wire->delete_drain);
        return true;
    case WIRE__COMMAND__KIND_PUT_NOTIFIER:
        command->kind = COMMAND_PUT_NOTIFIER;
        command->put_notifier = put_notifier_from_wire(reader, wire->put_notifier);
        return true;
    default:
        return false;
    }
}

/* ---- outcomes ---- */

void fleet_notes_from_wire(struct wire_reader *reader, const Wire__FleetNotes *wire, struct fleet_notes *notes)
{
    *notes = (struct fleet_notes){0};
    if (wire != NULL) {
        reader_expect_known(reader, &wire->base);
        *notes = (struct fleet_notes){.revision = wire->revision,
                                      .declare_epoch = wire->declare_epoch,
                                      .is_drained = wire->is_drained != 0,
                                      .n_forgotten = wire->n_forgotten};
    }
}

/* ---- snapshots ---- */

static struct drain_image drain_image_from_wire(struct wire_reader *reader, const Wire__DrainImage *wire)
{
    reader_expect_known(reader, &wire->base);
    const struct put_drain_command put = put_drain_from_wire(reader, wire->drain);
    (void)reader_expect(reader, put_drain_is_valid(&put), ERROR_INVALID);
    return (struct drain_image){.host = put.host,
                                .actor = put.actor,
                                .reason = put.reason,
                                .ttl_ms = put.ttl_ms,
                                .deadline_ms = wire->deadline_ms,
                                .created_wall_ms = wire->created_wall_ms};
}

static struct job_list_image job_list_image_from_wire(struct wire_reader *reader, const Wire__JobListImage *wire)
{
    reader_expect_known(reader, &wire->base);
    (void)reader_expect(reader, jobs_are_valid(wire_slice(wire->jobs)), ERROR_INVALID);
    return (struct job_list_image){
        .jobs = wire_slice(wire->jobs), .lost_wall_ms = wire->lost_wall_ms, .orphan_index = wire->orphan_index};
}

static struct agent_image agent_image_from_wire(struct wire_reader *reader, const Wire__AgentImage *wire)
{
    reader_expect_known(reader, &wire->base);
    const struct agent_report report = agent_report_from_wire(reader, wire->report);
    (void)reader_expect(reader,
                        agent_is_valid(wire_slice(wire->host), wire_slice(wire->name)) && report.jobs.len == 0 &&
                            agent_report_is_valid(&report),
                        ERROR_INVALID);
    return (struct agent_image){.host = wire_slice(wire->host),
                                .name = wire_slice(wire->name),
                                .version = report.version,
                                .cannot_start = report.cannot_start,
                                .forget_after_ms = report.forget_after_ms,
                                .jobs_hash = wire->jobs_hash,
                                .state = (enum agent_state)wire->state,
                                .up_index = wire->up_index,
                                .since_wall_ms = wire->since_wall_ms,
                                .seen_wall_ms = wire->seen_wall_ms,
                                .last_down_wall_ms = wire->last_down_wall_ms};
}

void fleet_item_from_wire(struct wire_reader *reader, const Wire__FleetItem *wire, struct fleet_item *item)
{
    reader_expect_known(reader, &wire->base);
    if (wire->kind_case == WIRE__FLEET_ITEM__KIND_DRAIN) {
        *item = (struct fleet_item){.kind = FLEET_DRAIN, .drain = drain_image_from_wire(reader, wire->drain)};
    } else if (wire->kind_case == WIRE__FLEET_ITEM__KIND_LIST) {
        *item = (struct fleet_item){.kind = FLEET_JOB_LIST, .list = job_list_image_from_wire(reader, wire->list)};
    } else if (reader_expect(reader, wire->kind_case == WIRE__FLEET_ITEM__KIND_AGENT, ERROR_INVALID)) {
        *item = (struct fleet_item){.kind = FLEET_AGENT, .agent = agent_image_from_wire(reader, wire->agent)};
    }
}
