/* An agent starts while its host holds a turn, but the state directory has no usable record of that turn. */
#include <sys/stat.h>
#include <unistd.h>

#include "scenario.h"

#define PATCH                                                                                                          \
    "jobs: [{job: patch, " NIGHTLY ", hosts: each, shell: work 1m, reboot_if: is-due, reboot_command: 'true',"         \
    " verify: is-up}]"

/* Starts a turn on host a, and advances until its command has ended. */
static struct agent *start_turn(bool reboots)
{
    program_install("a", "is-due", 100, reboots ? 0 : 1);
    program_install("a", "is-up", 5 * MINUTE_MS, 0);
    struct agent *agent = agent_start("a", PATCH);
    advance_to("03:02");
    return agent;
}

static const char *record_of(const struct agent *agent)
{
    return format("%s/locks/1", agent->directory);
}

static void expect_loss_after_boot(struct agent *agent)
{
    machine_power_off(host("a"));
    machine_power_on(host("a"));
    agent_launch(agent);
    expect_firing("patch@a", "03:00", "{'state': 'failed', 'reason': 'unverified'}");
    expect_contains(output_of(baton("status patch")), "back without its stored turn");
    expect_contains(warnings_of(agent), "STATE_DIRECTORY");
}

SCENARIO(a_turn_fails_at_once_if_its_record_is_gone)
{
    struct agent *a = start_turn(true);
    expect_int(unlink(record_of(a)), 0);
    expect_loss_after_boot(a);
}

SCENARIO(a_turn_fails_at_once_if_its_record_is_garbage)
{
    struct agent *a = start_turn(false);
    write_file(record_of(a), slice_of("these six words are no record"));
    expect_loss_after_boot(a);
}

SCENARIO(a_turn_fails_at_once_if_its_record_is_cut_short)
{
    struct agent *a = start_turn(true);
    expect_int(truncate(record_of(a), 100), 0);
    expect_loss_after_boot(a);
}

/* A directory in place of the record makes the write fail, even for root. */
SCENARIO(a_turn_fails_at_once_if_its_record_cannot_be_written)
{
    struct agent *a = start_turn(true);
    expect_int(unlink(record_of(a)), 0);
    expect_int(mkdir(record_of(a), 0700), 0);
    expect_loss_after_boot(a);
}

SCENARIO(a_turn_whose_process_lives_needs_no_record)
{
    struct agent *a = start_turn(false);
    agent_kill(a);
    expect_int(unlink(record_of(a)), 0);
    agent_launch(a);
    advance_to("03:07");
    expect_text(attempts_of("patch@a"), "a succeeded");
}

SCENARIO(the_turn_of_another_agent_is_left_alone)
{
    agent_stop(start_turn(true));
    agent_start("a", PATCH);
    expect_json(lock_of("patch@a"), "{'holders': [{'phase': 'rebooting'}]}");
}

SCENARIO(the_turn_of_a_cloned_machine_is_left_alone)
{
    struct agent *clone = agent_create("clone", PATCH);
    clone->path = start_turn(true)->path;
    clone->variables = "BATON_HOLDER=a";
    agent_launch(clone);
    expect_json(lock_of("patch@a"), "{'holders': [{'phase': 'rebooting'}]}");
}

SCENARIO(the_turn_of_a_script_is_left_alone)
{
    http("POST /locks/patch@a {'holder': 'a', 'ttl_ms': 60000, 'constraints': {'job': 'patch'}}");
    http("POST /locks/patch@a/renew {'token': 1, 'phase': 'rebooting'}");
    agent_start("a", PATCH);
    expect_json(lock_of("patch@a"), "{'holders': [{'phase': 'rebooting'}]}");
}
