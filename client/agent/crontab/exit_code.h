/* exit_code: recognizes shell lines whose exit code does not tell whether the job has succeeded. Cron ignores exit
 * codes, so crontabs have many such lines, but by default baton records every code except 0 as a failure.
 *
 *     [ $(date +%u) = 7 ] && job                exits with 1 on the other days
 *     test ! -d /run/systemd/system && job      exits with 1 on every host with systemd
 *     job | grep -v done                        exits with 1 if all is well, and with 0 if the job prints an error */
#ifndef BATON_AGENT_CRONTAB_EXIT_CODE_H
#define BATON_AGENT_CRONTAB_EXIT_CODE_H

/* If `line` has one of these forms, returns a static warning that says what to write instead. Otherwise returns
 * NULL. */
const char *exit_code_find_warning(const char *line);

#endif
