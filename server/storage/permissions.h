/* permissions: finds files that this process's user may not use, typically because root created them, and words the
 * repair. The callers must not report such files as damage, or an operator might delete the last copy of the data. */
#ifndef BATON_STORAGE_PERMISSIONS_H
#define BATON_STORAGE_PERMISSIONS_H

#include "base/error.h"

enum permissions_need { PERMISSIONS_READ, PERMISSIONS_WRITE };

/* Checks `path`, which is a data directory or a backup, and the directories above it. In a data directory, it checks
 * only storage's own files. Returns true if the user lacks a permission, and then overwrites `text` with the file, its
 * owner and the repair. */
bool permissions_explain(const char *path, enum permissions_need need, struct error_text *text);

#endif
