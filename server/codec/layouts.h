/* layouts: declares the layouts and value rules (layout.h) that several files of codec use, and the functions that
 * convert commands and outcomes to and from protobuf-c messages. Private to codec. */
#ifndef BATON_CODEC_LAYOUTS_H
#define BATON_CODEC_LAYOUTS_H

#include "codec/command.pb-c.h"
#include "codec/layout.h"
#include "core/model/image.h"
#include "core/model/outcome.h"

/* ---- field_rules.c ---- */

extern const struct rule name_rule;       /* a schedule id, or the name of a job, group, member or agent */
extern const struct rule holder_rule;     /* a holder, a host or an actor */
extern const struct rule declarer_rule;   /* the host that declared a timetable; empty if it is anonymous */
extern const struct rule occurrence_rule; /* an occurrence or an idempotency key */
extern const struct rule metadata_rule;
extern const struct rule message_rule; /* free text, which may be empty */
extern const struct rule reason_rule;  /* free text, which must not be empty */
extern const struct rule scope_rule;   /* the scope of a freeze */
extern const struct rule freeze_ttl_rule;
extern const struct rule pause_start_rule;
extern const struct rule drain_ttl_rule;
extern const struct rule group_slots_rule;
extern const struct rule seconds_rule;   /* an instant, in seconds since the epoch */
extern const struct rule gap_count_rule; /* how many of a job's past due times a tick command reports as one range */
extern const struct rule run_outcome_rule;
extern const struct rule firing_reason_rule;
extern const struct rule phase_rule;
extern const struct rule obstacle_name_rule;
extern const struct rule job_list_rule;
extern const struct rule agent_version_rule;
extern const struct rule cannot_start_rule;
extern const struct rule notifier_state_rule;
extern const struct rule ack_causes_rule;

bool quota_is_valid(struct slice prefixes, uint64_t most);

/* ---- part_layouts.c: parts that commands, outcomes and snapshots share ---- */

extern const struct layout policy_layout, constraints_layout, report_layout, definition_layout, job_info_layout,
    declaration_layout, firing_layout, reboot_obstacle_layout;

/* Validates a timetable that the lock table has already accepted, as it appears in an outcome or a snapshot. The
 * definition's numbers must be in range. `unplanned_occurrence` and `unplanned_holder` must be both present or both
 * absent. */
bool stored_timetable_is_valid(const struct timetable_definition *definition, struct slice unplanned_occurrence,
                               struct slice unplanned_holder);

/* ---- command_layouts.c ---- */

extern const struct layout acquire_layout, origin_layout;

const struct layout *command_layout(enum command_kind kind); /* NULL for COMMAND_NOOP */
static inline void *command_body(const struct command *command)
{
    return (void *)&command->acquire; /* all members of the union have this address */
}

/* Converts a command to its message. `writer` must have `validates` set, so that an invalid command aborts only this
 * process, which has the bug. Once in the log, such a command would stop every node (law 9 in ARCHITECTURE.md). */
void command_to_wire(const struct command *command, struct wire_writer *writer, Wire__Command *wire);
enum error command_from_wire(const Wire__Command *wire, struct arena *arena, struct command *command) MUST_CHECK;

/* ---- outcome_layouts.c ---- */

extern const struct layout outcome_layout, grant_layout;

/* Converts an outcome to its message. If `shared` is not NULL, it is an earlier outcome in the same frame that lists
 * the same lock holders. The message then omits the holders, and `outcome_from_wire` takes them from its `shared`. */
Wire__Outcome *outcome_to_wire(const struct outcome *outcome, const struct outcome *shared, struct wire_writer *writer);
enum error outcome_from_wire(const Wire__Outcome *wire, const struct outcome *shared, struct arena *arena,
                             struct outcome *outcome) MUST_CHECK;

/* ---- outcome_rules.c: the required and allowed parts of an outcome (the layouts check their content) ---- */

/* The maximum length of an outcome's `field`, which names an invalid request field or a limit. Real names are short.
 * The bound keeps a hostile peer from filling a log line. */
#define OUTCOME_FIELD_BYTES LIMIT_NAME_BYTES

bool outcome_is_valid(const struct outcome *outcome, const struct outcome *shared);
/* Returns true if the outcome needs no `AcquireNotes` message. That message holds `notes`, and also the obstacle (the
 * API's `blocked_by`) that follows from the outcome's code (core/model/released_outcome.h). */
bool notes_are_empty(const struct outcome *outcome);

/* ---- snapshot_layouts.c ---- */

extern const struct layout schedule_image_layout, group_image_layout, freeze_image_layout, drain_image_layout,
    job_list_image_layout, agent_image_layout, action_image_layout, node_image_layout, removal_image_layout,
    planned_pause_layout, downtime_layout, lost_periods_layout;

#endif
