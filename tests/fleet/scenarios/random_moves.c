/* Random histories of a job whose hosts change its time. Each seed is another history, and `--seeds N` plays N of them.
 *
 * The checks know only which hosts were due in which minute, and what really ran. In every history, the job must run
 * exactly once in each minute in which an undrained host is due. Minute 0 is 03:00. Hosts ask as a minute begins, and are changed 20 s later. */
#include <string.h>
#include <sys/param.h>

#include "harness/harness.h"

enum { HOSTS_MAX = 20, TIMETABLES = 4, LINES_MAX = 2, MINUTES_MAX = 512 };

/* A timetable: bit N stands for minute N of every hour. */
typedef uint64_t times_t;

/* The job as a host has it. */
struct crontab {
    times_t lines[LINES_MAX]; /* 0: there is no second line */
    bool passes_list;         /* each line passes the times of both, instead of only its own */
};

enum client {
    CLIENT_NONE,   /* the place of this host is free */
    CLIENT_SCRIPT, /* lets the service name the firing */
    CLIENT_RUN,    /* `baton run` under cron, which names its own firing */
    CLIENT_AGENT,  /* also names its own, and declares its timetable in advance */
};

struct member {
    enum client client;
    const char *name;
    struct crontab crontab;
    bool is_ephemeral;    /* it has a new name for every run */
    bool keeps_timetable; /* it asks not to replace another timetable */
    bool is_stray;        /* it is scrapped after its next request */
    bool is_drained;
    struct agent *agent;
};

static struct {
    struct rng rng;
    times_t timetables[TIMETABLES];
    struct member members[HOSTS_MAX];
    int names;
    int minute; /* the next one to play */
    bool job_fails;
    int executions_seen;
    int runs[MINUTES_MAX]; /* by the minute for which they were planned */
    struct buffer story;
} history;

/* Stops the history at its first breach, and tells what led to it. */
#define require(condition) require_at(HERE, condition, #condition)

static void require_at(struct place place, bool holds, const char *condition)
{
    if (!holds) {
        expect_at(place, false, format("%s, after this history:\n%.*s", condition, SLICE_PRINT(history.story)));
        scenario_abort("the history ends here");
    }
}

static void tell(const char *text)
{
    buffer_printf(&history.story, "  %s\n", text);
}

static int draw(int least, int most)
{
    return least + (int)rng_below(&history.rng, (uint64_t)(most - least) + 1);
}

static bool chance(int percent)
{
    return draw(1, 100) <= percent;
}

/* ---- timetables ---- */

static bool times_have(times_t times, int minute)
{
    return (times >> ((minute % 60 + 60) % 60) & 1) != 0;
}

static times_t times_every(int period, int offset)
{
    times_t times = 0;
    for (int minute = offset % period; minute < 60; minute += period) {
        times |= UINT64_C(1) << minute;
    }
    return times;
}

static const char *times_cron(times_t times)
{
    const char *list = "";
    for (int minute = 0; minute < 60; minute++) {
        list = times_have(times, minute) ? format("%s,%d", list, minute) : list;
    }
    return format("%s * * * *", list + 1);
}

static int period_draw(void)
{
    static const int periods[] = {3, 4, 5, 6, 10};
    return periods[draw(0, 4)];
}

/* Draws a timetable with this period, with another one, or with uneven gaps. */
static times_t times_draw(int period)
{
    times_t times = times_every(chance(50) ? period : chance(80) ? period_draw() : 20, draw(0, 59));
    return chance(20) ? times | times_every(15, draw(0, 59)) : times;
}

static struct crontab one_line(times_t times)
{
    return (struct crontab){.lines = {times}};
}

/* With so few timetables, many moves are rollbacks. */
static struct crontab crontab_draw(void)
{
    const int first = draw(0, chance(50) ? 1 : TIMETABLES - 1);
    struct crontab crontab = one_line(history.timetables[first]);
    if (chance(30)) {
        crontab.lines[1] = history.timetables[(first + draw(1, TIMETABLES - 1)) % TIMETABLES];
        crontab.passes_list = chance(50);
    }
    return crontab;
}

static const char *crontab_list(const struct crontab *crontab)
{
    const char *first = times_cron(crontab->lines[0]);
    return crontab->lines[1] == 0 ? first : format("%s; %s", first, times_cron(crontab->lines[1]));
}

static const char *crontab_text(const struct crontab *crontab)
{
    bool has_own_times = crontab->lines[1] != 0 && !crontab->passes_list;
    return format("'%s'%s", crontab_list(crontab), has_own_times ? " as two lines" : "");
}

/* Returns the period of timetables 0 and 1, which are regular and have no firing in common. */
static int history_begin(void)
{
    rng_seed(&history.rng, scenario_seed(), 0);
    int period = period_draw();
    int offset = draw(0, period - 1);
    history.timetables[0] = times_every(period, offset);
    history.timetables[1] = times_every(period, offset + draw(1, period - 1));
    history.timetables[2] = times_draw(period);
    history.timetables[3] = times_draw(period);
    program_install(EVERY_HOST, "task", 5 * SECOND_MS, 0);
    advance_to("03:00:20");
    history.minute = 1;
    return period;
}

/* ---- hosts ---- */

static const char *member_machine(const struct member *member)
{
    return format("m%d", (int)(member - history.members));
}

/* An agent has no lines, so it always has a list. */
static const char *member_yaml(const struct member *member)
{
    return format("jobs: [{job: job, cron: '%s', shell: task}]", crontab_list(&member->crontab));
}

static void member_start(struct member *member)
{
    static const char *const clients[] = {
        [CLIENT_SCRIPT] = "script", [CLIENT_RUN] = "baton run", [CLIENT_AGENT] = "agent"};
    member->name = format("h%d", ++history.names);
    member->is_drained = false;
    tell(format("%s starts: %s%s, %s", member->name, clients[member->client],
                member->keeps_timetable ? " that keeps the timetable" : "", crontab_text(&member->crontab)));
    if (member->client == CLIENT_AGENT) {
        member->agent = agent_create(member_machine(member), member_yaml(member));
        member->agent->variables = format("BATON_HOLDER=%s", member->name);
        agent_launch(member->agent);
    }
}

/* An agent may withdraw its declaration first, stop in order, or die. */
static void member_end(const struct member *member)
{
    bool is_agent = member->client == CLIENT_AGENT;
    bool withdraws = is_agent && chance(30);
    bool dies = is_agent && chance(50);
    tell(format("%s %s%s", member->name, withdraws ? "withdraws and " : "", dies ? "dies" : "stops"));
    if (withdraws) {
        agent_reload(member->agent, "jobs: []");
    }
    if (is_agent) {
        (dies ? agent_kill : agent_stop)(member->agent);
    }
}

static struct member member_draw(struct crontab crontab)
{
    struct member member = {.client = (enum client)draw(CLIENT_SCRIPT, CLIENT_AGENT), .crontab = crontab};
    member.is_ephemeral = member.client != CLIENT_AGENT && chance(30);
    member.keeps_timetable = member.client != CLIENT_AGENT && chance(20);
    return member;
}

/* Does nothing if there is no room. */
static void member_add(struct member added)
{
    for (struct member *member = history.members; member < history.members + HOSTS_MAX; member++) {
        if (member->client == CLIENT_NONE) {
            *member = added;
            member_start(member);
            return;
        }
    }
}

static void member_remove(struct member *member)
{
    if (member->client != CLIENT_NONE) {
        member_end(member);
        member->client = CLIENT_NONE;
    }
}

/* Edits the job on the host, or replaces the host with one of another name. */
static void member_move(struct member *member, struct crontab crontab, bool is_replaced)
{
    if (member->client == CLIENT_NONE) {
        return;
    }
    member->crontab = crontab;
    if (is_replaced) {
        member_end(member);
        member_start(member);
        return;
    }
    tell(format("%s moves to %s", member->name, crontab_text(&crontab)));
    if (member->client == CLIENT_AGENT) {
        agent_reload(member->agent, member_yaml(member));
    }
}

static void member_toggle_drain(struct member *member)
{
    if (member->client != CLIENT_NONE && !member->is_ephemeral) {
        member->is_drained = !member->is_drained;
        tell(format("%s is %s", member->name, member->is_drained ? "drained" : "undrained"));
        baton_ok(member->is_drained ? "drain %s --for 12h" : "undrain %s", member->name);
    }
}

static void members_add(struct crontab crontab)
{
    for (int count = draw(1, 3); count > 0; count--) {
        member_add(member_draw(crontab));
    }
}

static void members_move(struct crontab crontab)
{
    bool are_replaced = chance(40);
    for (int i = 0; i < HOSTS_MAX; i++) {
        member_move(&history.members[i], crontab, are_replaced);
    }
}

static void members_remove(void)
{
    for (int i = 0; i < HOSTS_MAX; i++) {
        member_remove(&history.members[i]);
    }
}

/* Gives each of the first `count` hosts one line with this period and a minute of its own. A missing host is added, and
 * keeps its name. */
static void members_spread(int count, int period)
{
    const int offset = draw(0, period - 1);
    const int step = draw(1, period / count);
    for (int i = 0; i < count; i++) {
        const struct crontab crontab = one_line(times_every(period, offset + i * step));
        if (history.members[i].client != CLIENT_NONE) {
            member_move(&history.members[i], crontab, false);
        } else {
            struct member member = member_draw(crontab);
            member.is_ephemeral = false;
            member_add(member);
        }
    }
}

static void stray_add(struct crontab crontab)
{
    struct member stray = member_draw(crontab);
    stray.is_stray = true;
    member_add(stray);
}

/* ---- a minute ---- */

static int64_t minute_ms(int minute)
{
    return time_ms("03:00") + minute * MINUTE_MS;
}

static const char *minute_text(int minute)
{
    return format("%02d:%02d", 3 + minute / 60, minute % 60);
}

/* An agent that starts in a minute of its timetable still asks for that firing. Its run is seen a minute later. */
static void run_record(const char *holder, const char *occurrence)
{
    tell(format("%s runs %s%s", holder, occurrence, history.job_fails ? ", and fails" : ""));
    int planned = history.minute - (strcmp(occurrence, occurrence_of(minute_text(history.minute))) != 0);
    require(strcmp(occurrence, occurrence_of(minute_text(planned))) == 0);
    history.runs[planned]++;
    require(history.runs[planned] == 1);
}

static void script_ask(const struct member *member, const char *cron)
{
    unsigned status = http_status("POST /locks/job {'holder': '%s', 'ttl_ms': 60000, 'occurrence': '@firing', "
                                  "'timetable': {'cron': '%s', 'timezone': 'UTC', 'replace': %s}}",
                                  member->name, cron, member->keeps_timetable ? "false" : "true");
    tell(format("%s gets %u", member->name, status));
    require(status == 201 || status == 409);
    if (status == 201) {
        const json_t *grant = json_array_get(json_object_get(lock_of("job"), "holders"), 0);
        run_record(member->name, json_text(grant, "occurrence"));
        peer_release("job", json_integer_value(json_object_get(grant, "token")),
                     history.job_fails ? "failed" : "succeeded");
    }
}

static bool member_is_due(const struct member *member)
{
    const times_t *lines = member->crontab.lines;
    return member->client != CLIENT_NONE && times_have(lines[0] | lines[1], history.minute);
}

static void line_start(struct member *member, times_t line)
{
    const char *cron = member->crontab.passes_list ? crontab_list(&member->crontab) : times_cron(line);
    member->name = member->is_ephemeral ? format("h%d", ++history.names) : member->name;
    tell(format("%s: %s is due for '%s'", minute_text(history.minute), member->name, cron));
    if (member->client == CLIENT_SCRIPT) {
        script_ask(member, cron);
    } else if (member->client == CLIENT_RUN) {
        baton_start(member_machine(member), "run job --holder %s --cron '%s' --timezone UTC %s -- task", member->name,
                    cron, member->keeps_timetable ? "--keep-timetable" : "");
    }
}

static void member_ask(struct member *member)
{
    for (int i = 0; i < LINES_MAX; i++) {
        if (times_have(member->crontab.lines[i], history.minute)) {
            line_start(member, member->crontab.lines[i]);
        }
    }
}

static bool status_names(const char *code)
{
    return strcmp(json_text(json_object_get(http("GET /status/job"), "cause"), "code"), code) == 0;
}

static void minute_judge(void)
{
    require(!status_names("runs_twice")); /* every host names its firings after its timetable */
    for (; history.executions_seen < execution_count("task"); history.executions_seen++) {
        const struct execution *run = execution("task", history.executions_seen);
        run_record(execution_variable(run, "BATON_HOLDER"), execution_variable(run, "BATON_OCCURRENCE"));
    }
    for (struct member *member = history.members; member < history.members + HOSTS_MAX; member++) {
        if (member_is_due(member) && !member->is_drained) {
            require(history.runs[history.minute] == 1);
        }
        if (member_is_due(member) && member->is_stray) {
            member_remove(member);
        }
    }
}

static void minute_play(void)
{
    CHECK(history.minute < MINUTES_MAX && os_now_ms() < minute_ms(history.minute));
    advance_by(minute_ms(history.minute) - os_now_ms());
    for (int i = 0, first = draw(0, HOSTS_MAX - 1); i < HOSTS_MAX; i++) {
        struct member *member = &history.members[(first + i) % HOSTS_MAX];
        if (member_is_due(member)) {
            advance_by(draw(0, 500));
            member_ask(member);
        }
    }
    advance_by(minute_ms(history.minute) + 20 * SECOND_MS - os_now_ms());
    minute_judge();
    history.minute++;
}

static void minutes_play(int count)
{
    for (int i = 0; i < count; i++) {
        minute_play();
    }
}

/* ---- histories ---- */

static void job_set_failing(bool fails)
{
    tell(fails ? "runs fail from now on" : "runs succeed from now on");
    history.job_fails = fails;
    program_install(EVERY_HOST, "task", 5 * SECOND_MS, fails ? 3 : 0);
}

static void change_draw(void)
{
    const struct crontab crontab = crontab_draw();
    struct member *member = &history.members[draw(0, 3)];
    const int kind = draw(1, 100);
    if (kind <= 15) {
        members_move(crontab);
    } else if (kind <= 30) {
        member_move(member, crontab, chance(40));
    } else if (kind <= 50) {
        member_add(member_draw(crontab)); /* a canary */
    } else if (kind <= 60) {
        stray_add(crontab);
    } else if (kind <= 75) {
        member_toggle_drain(member);
    } else if (kind <= 82) {
        member_move(member, member->crontab, true);
    } else if (kind <= 92) {
        member_remove(member);
    } else {
        job_set_failing(!history.job_fails);
    }
}

static void changes_play(int count, int period)
{
    members_add(crontab_draw());
    for (int i = 0; i < count; i++) {
        minutes_play(draw(1, chance(50) ? period : 3 * period));
        change_draw();
    }
    minutes_play(draw(1, 3 * period));
}

/* minute_judge checks this in all other histories too. */
SCENARIO(the_job_runs_whenever_a_host_is_due)
{
    changes_play(12, history_begin());
}

SCENARIO(one_move_on_all_hosts_is_no_problem)
{
    int period = history_begin();
    int from = draw(0, TIMETABLES - 1);
    members_add(one_line(history.timetables[from]));
    minutes_play(draw(1, 4 * period));
    members_move(one_line(history.timetables[(from + draw(1, TIMETABLES - 1)) % TIMETABLES]));
    for (int i = 0; i < 4 * period; i++) {
        minute_play();
        require(!status_names("timetable_outdated"));
    }
}

/* Without a list, only hosts that keep their names show that each of them has both lines. */
SCENARIO(the_same_two_lines_on_all_hosts_are_no_problem)
{
    int period = history_begin();
    const times_t first = history.timetables[0];
    const times_t second = history.timetables[draw(1, TIMETABLES - 1)] & ~first; /* a firing runs only one line */
    const struct crontab crontab = {{first, second}, .passes_list = chance(30)};
    for (int count = draw(1, chance(80) ? 4 : HOSTS_MAX); count > 0; count--) {
        struct member member = member_draw(crontab);
        if (!crontab.passes_list) {
            member.client = (enum client)draw(CLIENT_SCRIPT, CLIENT_RUN);
            member.is_ephemeral = false;
        }
        member_add(member);
    }
    for (int i = 0; i < 6 * period; i++) {
        minute_play();
        require(strcmp(json_text(http("GET /status/job"), "state"), "failing") != 0);
    }
}

/* Gives `count` hosts a minute each, and requires the problem from the end of the second period on. */
static void disagreement_play(int count, int period)
{
    members_spread(count, period);
    minutes_play(2 * period);
    for (int i = 0; i < 2 * period; i++) {
        require(status_names("timetable_outdated"));
        minute_play();
    }
}

/* The disagreement begins with the job, or after any other history. */
SCENARIO(hosts_with_a_minute_each_are_a_problem_from_the_second_period_on)
{
    int period = history_begin();
    if (chance(50)) {
        changes_play(4, period);
        job_set_failing(false);
        members_remove();
    }
    period = chance(50) ? period : HOSTS_MAX;
    disagreement_play(draw(2, period), period);
}

/* The old times are not due again for a while, so none of them has missed a firing. */
SCENARIO(hosts_that_all_move_and_still_disagree_are_a_problem_from_the_second_period_on)
{
    history_begin();
    const int count = draw(2, 10);
    disagreement_play(count, 20);
    disagreement_play(count, count <= 5 && chance(50) ? 5 : 10);
}
