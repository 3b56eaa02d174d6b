/* options_hint: guesses what the user meant by a word that the command line doesn't accept. Each function returns NULL
 * if it has no good guess. `names` is NULL-terminated, and names of options have no dashes in front. */
#ifndef BATON_BASE_OPTIONS_HINT_H
#define BATON_BASE_OPTIONS_HINT_H

/* Returns the entry of `names` of which `text` is a typing error or a short form. This is stricter than
 * `options_nearest`, because two edits turn a short word into an unrelated one, such as "jobs" into "logs". */
const char *options_hint_typo(const char *text, const char *const *names);

/* Returns the option in `names` that the unknown option `text` stands for, as a synonym or a typing error. */
const char *options_hint_option(const char *text, const char *const *names);

/* Returns the option in `names` of which the surplus argument `text` looks like the value. */
const char *options_hint_argument(const char *text, const char *const *names);

#endif
