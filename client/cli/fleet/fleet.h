/* fleet: the commands that show and manage jobs and hosts. */
#ifndef BATON_CLI_FLEET_FLEET_H
#define BATON_CLI_FLEET_FLEET_H

struct request;

/* The entry points of the subcommands. `argv[0]` is the subcommand's name, and each returns the exit code. */
int fleet_status(int argc, char **argv);
int fleet_next(int argc, char **argv);
int fleet_hosts(int argc, char **argv);
int fleet_host_rm(int argc, char **argv);
int fleet_drain(int argc, char **argv);
int fleet_undrain(int argc, char **argv);
int fleet_pause(int argc, char **argv);
int fleet_resume(int argc, char **argv);
int fleet_stop(int argc, char **argv);
int fleet_trigger(int argc, char **argv);
int fleet_ack(int argc, char **argv);
int fleet_unack(int argc, char **argv);
int fleet_history(int argc, char **argv);
int fleet_report(int argc, char **argv);

/* Call this after ending a pause. If the command's argument is `*` and all jobs are still paused, it prints a warning.
 * That can happen after a restore from a backup, which pauses all jobs: ending that pause brings back any planned pause
 * of all jobs that covers the present time. */
void fleet_warn_if_all_stay_paused(struct request *request);

#endif
