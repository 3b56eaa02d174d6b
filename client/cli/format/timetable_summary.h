/* timetable_summary: flattens the nested JSON objects of timetables and firings into text fields that show.h can
 * print. */
#ifndef BATON_CLI_FORMAT_TIMETABLE_SUMMARY_H
#define BATON_CLI_FORMAT_TIMETABLE_SUMMARY_H

#include "base/format/phrase.h"

/* The fields for printing the result of `timetable_summary` as a record, one line each. */
extern const struct show_field timetable_record_fields[];

/* Returns a new copy of `timetable` in which these fields are printable text: "expression", "last_firing",
 * "last_problem", "last_unplanned", "constraints", "declarers", "conflicts" and "triggers". */
json_t *timetable_summary(const struct output *output, json_t *timetable);

/* Returns a new copy of `firing` with three added text fields: "marks" lists flags such as trigger and forced, "link"
 * names the firing's rerun or original, and "note" combines these with other details. In a pipe, the summary "text" of
 * a rolling job's firing is also put in front of its "message". */
json_t *firing_summary(const struct output *output, json_t *firing);

/* The format, for `phrase`, of the "constraints" object of a timetable or of a job's status. */
extern const struct part constraints_parts[];

#endif
