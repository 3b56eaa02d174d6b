/* timetable_wire: the messages of timetable.proto, which commands, outcomes and snapshots share. Private to codec. */
#ifndef BATON_CODEC_TIMETABLE_WIRE_H
#define BATON_CODEC_TIMETABLE_WIRE_H

#include "base/error.h"
#include "codec/timetable.pb-c.h"
#include "core/model/image.h"
#include "core/model/outcome.h"

/* ---- encoding ----
 * Messages point to the values' bytes. An arena here has no bound. A function that returns a message returns NULL when there
 * is nothing to write, so that values of rules 1 to 3 keep their bytes. */

struct declaration_wire {
    Wire__Declaration declaration;
    Wire__Definition definition;
    Wire__JobInfo info;
    Wire__Constraints constraints; /* of the same command */
};
Wire__Declaration *declaration_to_wire(const struct declaration *declaration, const struct firing_facts *facts,
                                       struct declaration_wire *wire);
Wire__FiringFacts *firing_facts_to_wire(const struct firing_facts *facts, Wire__FiringFacts *wire);
Wire__Report *report_to_wire(const struct run_report *report, Wire__Report *wire);
void put_timetable_to_wire(const struct put_timetable_command *put, struct declaration_wire *declaration,
                           Wire__PutTimetable *wire);
void delete_timetable_to_wire(const struct delete_timetable_command *command, Wire__DeleteTimetable *wire);
void tick_to_wire(const struct tick_command *tick, Wire__Tick *wire);
void trigger_to_wire(const struct trigger_command *trigger, Wire__Trigger *wire);

Wire__Report *report_to_arena(const struct run_report *report, struct arena *arena);
Wire__AcquireNotes *notes_to_wire(const struct acquire_notes *notes, struct arena *arena, Wire__AcquireNotes *wire);
Wire__FiringView *firing_view_to_wire(const struct firing_view *view, struct arena *arena);
Wire__TimetableView *timetable_view_to_wire(const struct timetable_view *view, struct arena *arena);

Wire__Firing **firings_to_wire(const struct firing_image *firings, size_t n, struct arena *arena);
Wire__TimetableImage *timetable_image_to_wire(const struct timetable_image *image, struct arena *arena);
Wire__Downtime *downtime_to_wire(const struct downtime *downtime, struct arena *arena);

/* ---- decoding ----
 * An absent message (NULL) gives zeros or NULL. Values are not checked here. The first error stays in the reader:
 * ERROR_VERSION for an unknown field, ERROR_INVALID for a list over its limit or a full arena. */

struct wire_reader {
    struct arena *arena;
    enum error error;
};

bool reader_expect(struct wire_reader *reader, bool holds,
                   enum error otherwise); /* false: it has failed, now or before */
void reader_expect_known(struct wire_reader *reader, const ProtobufCMessage *message);

bool report_from_wire(const Wire__Report *wire, struct run_report *report) MUST_CHECK; /* false: an unknown field */
void acquire_firing_from_wire(struct wire_reader *reader, const Wire__Declaration *declaration,
                              const Wire__FiringFacts *facts, struct acquire_command *acquire);
void put_timetable_from_wire(struct wire_reader *reader, const Wire__PutTimetable *wire,
                             struct put_timetable_command *put);
void delete_timetable_from_wire(struct wire_reader *reader, const Wire__DeleteTimetable *wire,
                                struct delete_timetable_command *command);
void tick_from_wire(struct wire_reader *reader, const Wire__Tick *wire, struct tick_command *tick);
void trigger_from_wire(struct wire_reader *reader, const Wire__Trigger *wire, struct trigger_command *trigger);

void notes_from_wire(struct wire_reader *reader, const Wire__AcquireNotes *wire, struct acquire_notes *notes);
const struct firing_view *firing_view_from_wire(struct wire_reader *reader, const Wire__FiringView *wire);
const struct timetable_view *timetable_view_from_wire(struct wire_reader *reader, const Wire__TimetableView *wire);

const struct firing_image *firings_from_wire(struct wire_reader *reader, Wire__Firing *const *wire, size_t n);
void timetable_image_from_wire(struct wire_reader *reader, const Wire__TimetableImage *wire,
                               struct timetable_image *image);
void downtime_from_wire(struct wire_reader *reader, const Wire__Downtime *wire, struct downtime *downtime);

/* ---- validation ---- */

bool seconds_are_valid(int64_t seconds);
/* Only its texts are checked. A definition out of range is the table's to refuse, because it must not stop an acquire. */
bool declaration_is_valid(const struct declaration *declaration, const struct firing_facts *facts);
bool firing_facts_are_valid(const struct firing_facts *facts);
bool report_is_valid(const struct run_report *report);
bool tick_is_valid(const struct tick_command *tick);
bool trigger_is_valid(const struct trigger_command *trigger);

bool notes_are_empty(const struct acquire_notes *notes);
bool notes_are_valid(const struct acquire_notes *notes);
bool firing_view_is_valid(const struct firing_view *view);
bool timetable_view_is_valid(const struct timetable_view *view);

bool firing_is_valid(const struct firing_image *record);
bool timetable_image_is_valid(const struct timetable_image *image);

#endif
