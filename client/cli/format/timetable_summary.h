/* timetable_summary: timetables and firings, which are nested objects, flattened for the fields of show.h. */
#ifndef BATON_CLI_FORMAT_TIMETABLE_SUMMARY_H
#define BATON_CLI_FORMAT_TIMETABLE_SUMMARY_H

#include "base/format/phrase.h"

/* The lines of a record for the result of timetable_summary. */
extern const struct show_field timetable_record_fields[];

/* A copy of `timetable` with the text fields "expression", "last_firing", "last_problem", "last_unplanned", "declarers",
 * "conflicts" and "triggers". Returns a new reference. */
json_t *timetable_summary(const struct output *output, json_t *timetable);

/* A copy of `firing` with the text fields "marks" and "note". Returns a new reference. */
json_t *firing_summary(const struct output *output, json_t *firing);

/* For the constraints of a timetable or of a job's status. */
extern const struct part constraints_parts[];

#endif
