// Part of baton/themisdb.hpp, not an interface of its own: the names of locks.
//
// A schedule's lock name has to be the same on every node and in every release, so it depends only on what the
// application has defined.
#ifndef BATON_THEMISDB_NAMES_HPP
#define BATON_THEMISDB_NAMES_HPP

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <set>
#include <string>
#include <tuple>
#include <type_traits>
#include <vector>

#include "baton.hpp"

namespace baton::themisdb::detail
{

// What the adapter needs to know of a schedule to name its lock.
struct Entry {
    std::string id;
    std::string name; // Options::prefix followed by "TENANT:NAME"
    std::string cron;
    std::string work; // the cron expression, the tasks and the window; tells schedules with the same name apart
    std::string description;
    std::int64_t createdMs = 0;
    bool isEnabled = false;
};

// FNV-1a, as eight hexadecimal digits.
inline std::string digestOf(const std::string &text)
{
    std::uint32_t hash = 2166136261U;
    for (const char c : text) {
        hash = (hash ^ static_cast<unsigned char>(c)) * 16777619U;
    }
    char digits[9];
    (void)std::snprintf(digits, sizeof digits, "%08x", static_cast<unsigned>(hash));
    return digits;
}

// ThemisDB's names have no length limit. If `name` is too long for a schedule id, this replaces its end with a digest.
inline std::string shortened(std::string name)
{
    if (scheduleOf(name).size() <= BATON_NAME_MAX) {
        return name;
    }
    const std::string suffix = '@' + digestOf(name);
    name.resize(std::min<std::size_t>(name.size(), BATON_NAME_MAX));
    while (scheduleOf(name + suffix).size() > BATON_NAME_MAX) {
        name.pop_back();
    }
    return name + suffix;
}

// Calls `use(object)` only if that compiles. The caller names a member of `object` in the return type of `use`, so the
// call is skipped if the member doesn't exist. Applications test with mock orchestrators, which may lack the
// members that the adapter can do without.
template <class Object, class Use> void ifPresent(Object &object, const Use &use)
{
    if constexpr (std::is_invocable_v<const Use &, Object &>) {
        use(object);
    }
}

// Builds the Entry of a ThemisDB schedule. A colon in the tenant is percent-encoded, so that two different pairs of
// tenant and name never get the same lock.
template <class Schedule> Entry entryOf(const std::string &prefix, const Schedule &schedule)
{
    Entry entry{schedule.id, prefix, schedule.cron_expression, schedule.cron_expression, "", 0, schedule.enabled};
    for (const char c : schedule.tenant_id) {
        entry.name += c == ':' ? "%3A" : c == '%' ? "%25" : std::string(1, c);
    }
    entry.name = shortened(entry.name + ':' + schedule.name);
    ifPresent(schedule, [&](const auto &own) -> decltype(void(static_cast<int>(own.tasks.front()))) {
        for (const auto task : own.tasks) {
            entry.work += ',' + std::to_string(static_cast<int>(task));
        }
    });
    ifPresent(schedule, [&](const auto &own) -> decltype(void(own.enforce_window)) {
        if (own.enforce_window) {
            entry.work += ';' + std::to_string(own.window_start_hour) + '-' + std::to_string(own.window_end_hour);
        }
    });
    ifPresent(schedule,
              [&](const auto &own) -> decltype(void(own.description)) { entry.description = own.description; });
    ifPresent(schedule,
              [&](const auto &own) -> decltype(void(own.created_at_ms)) { entry.createdMs = own.created_at_ms; });
    return entry;
}

template <class Orchestrator>
auto schedulesOf(Orchestrator &orchestrator, int /* preferred */) -> decltype(orchestrator.listSchedules())
{
    return orchestrator.listSchedules();
}

// The fallback for an orchestrator without listSchedules: returns the schedules that have had a job.
template <class Orchestrator> auto schedulesOf(Orchestrator &orchestrator, long)
{
    std::set<std::string> ids;
    std::vector<std::decay_t<decltype(*orchestrator.getSchedule(""))>> schedules;
    for (const auto &job : orchestrator.listJobs(false)) {
        if (const auto schedule = orchestrator.getSchedule(job.schedule_id);
            schedule && ids.insert(schedule->id).second) {
            schedules.push_back(*schedule);
        }
    }
    return schedules;
}

// Returns `entry` and, if it is enabled, the other enabled schedules that have the same name. Their order is the same
// on every node, except among identical copies, which are interchangeable.
inline std::vector<Entry> namesakesOf(const Entry &entry, const std::vector<Entry> &all)
{
    std::vector<Entry> namesakes{entry};
    for (const Entry &other : all) {
        if (entry.isEnabled && other.isEnabled && other.name == entry.name && other.id != entry.id) {
            namesakes.push_back(other);
        }
    }
    std::sort(namesakes.begin(), namesakes.end(), [](const Entry &a, const Entry &b) {
        return std::tie(a.work, a.description, a.createdMs, a.id) < std::tie(b.work, b.description, b.createdMs, b.id);
    });
    return namesakes;
}

// Returns the schedule's lock name. That is its plain name if no other schedule has it, and otherwise NAME@DIGEST, with
// a digest of Entry::work. A second namesake with the same work gets NAME@DIGEST-2, and so on.
inline std::string lockNameOf(const Entry &entry, const std::vector<Entry> &namesakes)
{
    if (namesakes.size() == 1) {
        return entry.name;
    }
    std::size_t copy = 1;
    for (auto other = namesakes.begin(); other->id != entry.id; ++other) {
        copy += other->work == entry.work ? 1 : 0;
    }
    return shortened(entry.name + '@' + digestOf(entry.work) + (copy > 1 ? '-' + std::to_string(copy) : ""));
}

} // namespace baton::themisdb::detail

#endif
