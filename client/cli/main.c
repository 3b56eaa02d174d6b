/* The `baton` program: looks up the subcommand and runs it. */
#include <errno.h>
#include <fcntl.h>
#include <malloc.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "agent/command.h"
#include "base/client_file.h"
#include "base/environment.h"
#include "cli/adopt/command.h"
#include "cli/cmd/command.h"
#include "cli/fleet/fleet.h"
#include "notify/command.h"

/* The subcommands, in the order in which `--help` lists them. An entry with an empty name is a heading. */
static const struct command commands[] = {
    {"", "everyday commands", nullptr},
    {"status", "show the problems of jobs, hosts and the cluster, or one job", fleet_status},
    {"history", "list a job's firings and who changed it, or summarize all jobs", fleet_history},
    {"report", "list each host's last success and reboot in rolling jobs", fleet_report},
    {"logs", "print or follow the output of a job's run", command_logs},
    {"next", "list the coming firings, or the next round of a rolling job", fleet_next},
    {"trigger", "run a job now, or rerun a past firing", fleet_trigger},
    {"stop", "stop a running job; no other host starts that firing", fleet_stop},
    {"pause", "keep jobs from starting until a given time", fleet_pause},
    {"resume", "end a pause, or the halt of a rolling job", fleet_resume},
    {"ack", "acknowledge a job's problem, so that it raises no alert", fleet_ack},
    {"unack", "end an acknowledgement", fleet_unack},
    {"hosts", "list the hosts that run an agent, or show one", fleet_hosts},
    {"drain", "keep new jobs off a host", fleet_drain},
    {"undrain", "end a drain", fleet_undrain},
    {"", "job and host commands", nullptr},
    {"agent", "run jobs on a timetable, each firing on one host", command_agent},
    {"run", "run a command under a lock; stop it if the lock is lost", command_run},
    {"adopt", "move lines of this host's crontabs from cron to an agent", command_adopt},
    {"notify", "send a message when something breaks or recovers", command_notify},
    {"schedule", "manage policies and timetables: set, get, list, rm", command_schedule},
    {"group", "manage concurrency groups: set, get, list, rm", command_group},
    {"host", "manage hosts: rm", command_host},
    {"watch", "stream events", command_watch},
    {"", "cluster and setup commands", nullptr},
    {"cluster", "show the leader and the status of each member", command_cluster},
    {"health", "check whether a node can serve requests", command_health},
    {"member", "manage cluster members: rm, sync", command_member},
    {"backup", "download and verify a backup of the cluster", command_backup},
    {"init", "create a cluster's CA, and a bundle for each host", command_init},
    {"bundle", "add nodes and hosts, renew certificates, rotate tokens", command_bundle},
    {"setup", "install a bundle for a job host or the admin", command_setup},
    {"service", "run the agent or notifier that setup installed, without systemd", command_service},
    {"token", "create API tokens: new", command_token},
    {"", "low-level and lock commands", nullptr},
    {"acquire", "acquire a lock and print its fencing token, for shell scripts", command_acquire},
    {"renew", "extend a lock", command_renew},
    {"release", "release a lock and report the job's outcome", command_release},
    {"revoke", "revoke a lock from the host that has it", command_revoke},
    {"show", "show who has a lock, and its last run", command_show},
    {"list", "list held locks", command_list},
    {"fence-check", "reject a stale fencing token, using a local file", command_fence_check},
    {"freeze", "like pause, but also for a name that is not a job", command_freeze},
    {"unfreeze", "like resume, but only for exactly this name or prefix", command_unfreeze},
    {"freezes", "list active and planned pauses", command_freezes},
    {"firings", "like history, but only firings, with columns for scripts", command_firings},
    {"runs", "like history, but only runs, with columns for scripts", command_runs},
    {nullptr, nullptr, nullptr},
};

/* Opens /dev/null in place of a closed standard input, output or error. Otherwise the next file or connection would get
 * that descriptor, and receive what the program prints. /dev/null is opened read-only, so that writes to a closed
 * standard output still fail and are noticed. */
static void open_standard_files(void)
{
    int file;
    do {
        file = open("/dev/null", O_RDONLY);
    } while (file >= 0 && file <= STDERR_FILENO);
    (void)close(file);
}

int main(int argc, char **argv)
{
#ifdef M_MXFAST
    /* Disable glibc's fast bins. A parsed page of a list consists of thousands of small blocks, and merging them later
     * would take a quarter of the time of a long list. */
    (void)mallopt(M_MXFAST, 0);
#endif
    open_standard_files();
    environment_trim();
    client_file_anchor_variable();
    int code = command_dispatch("baton", commands, argc, argv);
    /* Subcommands check their own output for write errors. This check covers the output of `--help`. */
    if (fflush(stdout) != 0 && code == EXIT_DONE) {
        command_complain("can't write the output: %s", strerror(errno));
        code = EXIT_OUTPUT;
    }
    return code;
}
