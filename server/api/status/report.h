/* report: renders the response of GET /report row by row, over several iterations of the event loop. A row is the state
 * of one host in one rolling job. */
#ifndef BATON_API_STATUS_REPORT_H
#define BATON_API_STATUS_REPORT_H

#include "api/api.h"
#include "core/report.h"

void api_render_report_begin(int64_t wall_ms, struct api_answer *answer);
void api_render_report_row(const struct report_row *row, struct api_answer *answer);
void api_render_report_end(const struct report_reader *reader, struct api_answer *answer);

#endif
