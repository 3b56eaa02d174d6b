/* journal_file: a journal on disk, so that a changed judge can be tried without simulating again. Only the same build can read it. */
#ifndef BATON_FLEET_JOURNAL_FILE_H
#define BATON_FLEET_JOURNAL_FILE_H

#include "journal.h"

/* Both abort on an I/O error. */
void journal_save(struct journal *journal, FILE *file);
void journal_load(struct journal *journal, FILE *file);

#endif
