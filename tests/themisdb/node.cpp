// One database node for test_themisdb.py. It reads JSON lines: its configuration and first schedule, then one line per job or
// other action, and one per task of a job. It prints events as JSON lines. At the end of its input it destroys the orchestrator,
// or calls exit.
#include <baton/themisdb.hpp>

#include <future>
#include <jansson.h>
#include <sys/wait.h>

#include "orchestrator.hpp"
#include "scheduler.hpp"

using namespace themis::maintenance;

namespace
{

struct Input {
    std::unique_ptr<json_t, void (*)(json_t *)> json{json_loadf(stdin, JSON_DISABLE_EOF_CHECK, nullptr), json_delete};

    std::string text(const char *key) const
    {
        const char *value = json_string_value(json_object_get(json.get(), key));
        return value != nullptr ? value : "";
    }
    std::int64_t number(const char *key) const
    {
        return json_integer_value(json_object_get(json.get(), key));
    }
    bool flag(const char *key) const
    {
        return json_is_true(json_object_get(json.get(), key));
    }
};

void emit(json_t *event)
{
    char *line = json_dumps(event, JSON_COMPACT);
    (void)std::printf("%s\n", line);
    (void)std::fflush(stdout);
    std::free(line);
    json_decref(event);
}

void logLine(baton_level level, const char *line)
{
    static const char *const levels[] = {"debug", "info", "warning", "error"};
    emit(json_pack("{ss ss ss}", "event", "log", "level", levels[level], "line", line));
}

std::string runTask(Orchestrator &orchestrator, const std::string &schedule, std::uint64_t token)
{
    emit(json_pack("{ss sI}", "event", "task", "token", static_cast<json_int_t>(token)));
    const Input task;
    if (task.flag("cancel")) {
        orchestrator.cancelJob(orchestrator.listJobs(true).at(0).id);
    }
    if (task.flag("delete")) {
        orchestrator.deleteSchedule(schedule);
    }
    if (task.text("throw") == "exception") {
        throw std::runtime_error("corruption");
    }
    if (task.text("throw") == "number") {
        throw 1;
    }
    return task.text("error");
}

struct Handler final : IMaintenanceTaskHandler {
    Orchestrator::Task task;

    std::string execute(const std::string &, MaintenanceTaskType) override
    {
        return task();
    }
    std::string handlerName() const override
    {
        return "test";
    }
};

MaintenanceScheduleEntry entryOf(const Input &input)
{
    MaintenanceScheduleEntry entry;
    entry.name = input.text("name");
    entry.tenant_id = input.text("tenant");
    entry.cron_expression = input.text("cron");
    entry.tasks = {static_cast<MaintenanceTaskType>(input.number("task_type"))};
    entry.enabled = !input.flag("disabled");
    entry.lock_ttl_ms = input.number("ttl_ms");
    return entry;
}

baton::themisdb::Options optionsOf(const Input &config)
{
    baton::themisdb::Options options;
    options.nodeId = config.text("node");
    options.tokenFile = config.text("token_file");
    options.log = logLine;
    options.attempts = config.number("attempts") != 0 ? config.number("attempts") : options.attempts;
    options.timeoutMs = config.number("timeout_ms") != 0 ? config.number("timeout_ms") : options.timeoutMs;
    options.minTtlMs = config.number("min_ttl_ms") != 0 ? config.number("min_ttl_ms") : options.minTtlMs;
    options.lateMs = config.number("late_ms") != 0 ? config.number("late_ms") : options.lateMs;
    options.shutdownMs = config.number("shutdown_ms") != 0 ? config.number("shutdown_ms") : options.shutdownMs;
    options.estimateMs = [&config](const baton::themisdb::Schedule &schedule) {
        return config.number(("estimate_ms of " + schedule.tenant + " " + schedule.name).c_str());
    };
    options.eachHost = [&config](const baton::themisdb::Schedule &schedule) {
        baton::themisdb::EachHost each;
        each.group = config.text("group");
        const std::string prefix = config.text("each_host");
        return !prefix.empty() && schedule.name.rfind(prefix, 0) == 0 ? std::optional(each) : std::nullopt;
    };
    return options;
}

void runJob(Orchestrator &orchestrator, const std::string &schedule, const Input &line)
{
    static const char *const states[] = {"pending", "running", "succeeded", "failed", "cancelled", "skipped"};
    OrchestratorJob job;
    job.schedule_id = schedule;
    job.started_at_ms = line.number("started_at_ms");
    job.forced = line.flag("forced");
    std::vector<Orchestrator::Task> tasks(line.number("tasks"), orchestrator.taskOf(MaintenanceTaskType::MVCC_CLEANUP));
    if (line.flag("has_unhandled_task")) {
        tasks.emplace_back(nullptr);
    }
    std::future<void> canceller;
    if (line.flag("next_line_cancels")) {
        canceller = std::async(std::launch::async, [&orchestrator] {
            (void)Input();
            orchestrator.cancelJob(orchestrator.listJobs(true).at(0).id);
        });
    }
    const auto began = std::chrono::steady_clock::now();
    const auto state = orchestrator.execute(job, !line.flag("outside_window"), tasks);
    const std::chrono::duration<double> took = std::chrono::steady_clock::now() - began;
    emit(json_pack("{ss sI ss sf}", "event", "job", "schedule", static_cast<json_int_t>(line.number("schedule")),
                   "state", states[static_cast<int>(state)], "seconds", took.count()));
}

// The scheduler starts the job that `line` describes on every tick, until a line without a time ends its minute.
void setDue(themis::TaskScheduler &scheduler, Orchestrator &orchestrator, const std::string &schedule, Input line)
{
    const auto job = std::make_shared<Input>(std::move(line));
    const std::function<void()> run = [&orchestrator, schedule, job] { runJob(orchestrator, schedule, *job); };
    scheduler.setDue(std::to_string(job->number("schedule")), job->number("started_at_ms") != 0 ? run : nullptr);
}

// True in the child. The parent waits for its end.
bool forkChild()
{
    const pid_t child = fork();
    if (child != 0) {
        int status = -1;
        (void)waitpid(child, &status, 0);
        emit(json_pack("{ss si}", "event", "child", "status", status));
    }
    return child == 0;
}

void serve(const Input &config)
{
    Orchestrator orchestrator;
    orchestrator.debug = [](const std::string &line) { logLine(BATON_DEBUG, line.c_str()); };
    orchestrator.onCancel = [] { emit(json_pack("{ss}", "event", "cancelled")); };
    const auto lock = baton::themisdb::attach(orchestrator, config.text("endpoints"), optionsOf(config));

    std::vector<std::string> schedules{orchestrator.createSchedule(entryOf(config))};
    std::string schedule;
    const auto handler = std::make_shared<Handler>();
    handler->task = [&] { return runTask(orchestrator, schedule, lock->token(schedule)); };
    if (config.flag("registers_directly")) {
        orchestrator.registerTaskHandler(MaintenanceTaskType::MVCC_CLEANUP, handler);
    } else {
        baton::themisdb::registerTaskHandler(orchestrator, MaintenanceTaskType::MVCC_CLEANUP, handler);
    }

    themis::TaskScheduler scheduler;
    if (config.number("tick_ms") != 0) {
        scheduler.start(std::chrono::milliseconds(config.number("tick_ms")));
    }
    for (Input line; line.json; line = Input()) {
        schedule = schedules.at(line.number("schedule"));
        if (const std::string action = line.text("do"); action == "create") {
            schedules.push_back(orchestrator.createSchedule(entryOf(line)));
        } else if (action == "due") {
            setDue(scheduler, orchestrator, schedule, std::move(line));
        } else if (action == "stop") {
            line.flag("scheduler_first") ? lock->stopWaiting() : orchestrator.stop();
            scheduler.stop();
            emit(json_pack("{ss}", "event", "stopped"));
        } else if (action != "fork") {
            runJob(orchestrator, schedule, line);
        } else if (forkChild()) {
            return;
        }
    }
    emit(json_pack("{ss}", "event", "stopping"));
    if (config.flag("calls_exit")) {
        std::exit(0);
    }
}

} // namespace

int main()
{
    try {
        serve(Input());
    } catch (const std::invalid_argument &error) {
        emit(json_pack("{ss ss}", "event", "invalid", "message", error.what()));
    }
    return 0;
}
