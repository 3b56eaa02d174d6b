/* layouts: the layouts and rules that several files of codec use, and commands and outcomes as messages. Private to codec. */
#ifndef BATON_CODEC_LAYOUTS_H
#define BATON_CODEC_LAYOUTS_H

#include "codec/command.pb-c.h"
#include "codec/layout.h"
#include "core/model/image.h"
#include "core/model/outcome.h"

/* ---- field_rules.c ---- */

extern const struct rule name_rule;       /* a schedule id, a job, a group, a member or an agent */
extern const struct rule holder_rule;     /* also a host or an actor */
extern const struct rule declarer_rule;   /* a holder, or empty for an anonymous declarer */
extern const struct rule occurrence_rule; /* also an idempotency key */
extern const struct rule metadata_rule;
extern const struct rule message_rule; /* free text, which may be empty */
extern const struct rule reason_rule;  /* free text, which may not */
extern const struct rule scope_rule;   /* of a freeze */
extern const struct rule freeze_ttl_rule;
extern const struct rule pause_start_rule;
extern const struct rule drain_ttl_rule;
extern const struct rule group_slots_rule;
extern const struct rule seconds_rule;   /* an instant */
extern const struct rule gap_count_rule; /* of a tick */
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

/* What holds for a timetable that the lock table has accepted, in an outcome or a snapshot. */
bool stored_timetable_is_valid(const struct timetable_definition *definition, struct slice unplanned_occurrence,
                               struct slice unplanned_holder);

/* ---- command_layouts.c ---- */

extern const struct layout acquire_layout, origin_layout;

const struct layout *command_layout(enum command_kind kind); /* NULL for COMMAND_NOOP */
static inline void *command_body(const struct command *command)
{
    return (void *)&command->acquire; /* all members of the union begin here */
}

/* A command that breaks a rule would stop every node once it is in the log (law 9). So the writer must validate, and the one
 * process that has the bug aborts. */
void command_to_wire(const struct command *command, struct wire_writer *writer, Wire__Command *wire);
enum error command_from_wire(const Wire__Command *wire, struct arena *arena, struct command *command) MUST_CHECK;

/* ---- outcome_layouts.c ---- */

extern const struct layout outcome_layout, grant_layout;

/* `shared`: another outcome of the frame, which carries this one's holders; NULL: it carries them itself. */
Wire__Outcome *outcome_to_wire(const struct outcome *outcome, const struct outcome *shared, struct wire_writer *writer);
enum error outcome_from_wire(const Wire__Outcome *wire, const struct outcome *shared, struct arena *arena,
                             struct outcome *outcome) MUST_CHECK;

/* ---- outcome_rules.c: which parts an outcome must and may have. The layouts check the parts themselves. ---- */

/* A wrong field's name is short; a bound keeps a hostile one from filling a log line. */
#define OUTCOME_FIELD_BYTES LIMIT_NAME_BYTES

bool outcome_is_valid(const struct outcome *outcome, const struct outcome *shared);
bool notes_are_empty(const struct outcome *outcome); /* on the wire, where they include the obstacle */

/* ---- snapshot_layouts.c ---- */

extern const struct layout schedule_image_layout, group_image_layout, freeze_image_layout, drain_image_layout,
    job_list_image_layout, agent_image_layout, action_image_layout, node_image_layout, removal_image_layout,
    planned_pause_layout, downtime_layout;

#endif
