/* environment: the BATON_* variables, as environment files from any editor deliver them. */
#ifndef BATON_BASE_ENVIRONMENT_H
#define BATON_BASE_ENVIRONMENT_H

/* Removes a BOM before the name or value of each BATON_* variable, and blanks and line ends around the value. Changes the
 * process's environment, so call it before any thread starts. */
void environment_trim(void);

#endif
