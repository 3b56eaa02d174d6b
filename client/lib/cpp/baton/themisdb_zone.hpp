// Part of baton/themisdb.hpp, not an interface of its own: the IANA name of the process's time zone.
//
// A name counts only if its rules are the ones in use. In a container, /etc/localtime often links to one zone and holds another:
// cp and bind mounts follow the link, and replace the zone that it names.
#ifndef BATON_THEMISDB_ZONE_HPP
#define BATON_THEMISDB_ZONE_HPP

#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <string>
#include <system_error>

namespace baton::themisdb::detail
{

// Whether local time is UTC throughout the coming year.
inline bool isLocalTimeUtc()
{
    tzset();
    for (std::time_t week = 0; week <= 52; week++) {
        const std::time_t at = std::time(nullptr) + week * 7 * 86400;
        std::tm local{};
        if (localtime_r(&at, &local) == nullptr || local.tm_gmtoff != 0) {
            return false;
        }
    }
    return true;
}

// A zone file's current rule, which is its last line (RFC 8536). Unlike the rest, it is the same in most releases of tzdata.
inline std::string ruleOf(const std::filesystem::path &path)
{
    std::ifstream file(path, std::ios::binary);
    std::string rule;
    for (std::string line; std::getline(file, line);) {
        rule = line;
    }
    return rule;
}

// Whether a zone's file no longer has the rules of its name, given that local time isn't UTC.
inline bool isReplaced(const std::filesystem::path &path)
{
    std::error_code error;
    const std::filesystem::path real = std::filesystem::canonical(path, error);
    std::ifstream mounts("/proc/self/mountinfo");
    for (std::string line; std::getline(mounts, line);) {
        if (line.find(' ' + real.string() + ' ', line.find(" /") + 1) != std::string::npos) { // as the second path
            return true;
        }
    }
    return real.filename() == "UTC" || real.filename() == "GMT";
}

inline std::string zoneNameIn(const std::filesystem::path &path)
{
    const std::string text = path.string();
    const std::size_t at = text.rfind("zoneinfo/");
    return at != std::string::npos ? text.substr(at + sizeof "zoneinfo") : "";
}

// The name of the zone that localtime uses; empty if it has none.
inline std::string localZone()
{
    if (isLocalTimeUtc()) {
        return "UTC";
    }
    const char *variable = std::getenv("TZ");
    const char *directory = std::getenv("TZDIR");
    const std::filesystem::path setting =
        variable != nullptr ? variable + (*variable == ':' ? 1 : 0) : "/etc/localtime";
    const std::filesystem::path zones = directory != nullptr && *directory != 0 ? directory : "/usr/share/zoneinfo";
    const std::string rule = ruleOf(zones / setting); // an absolute setting replaces `zones`
    std::string configured;
    std::ifstream("/etc/timezone") >> configured;
    std::error_code error;
    for (std::string name : {setting.is_absolute() ? zoneNameIn(setting) : setting.string(),
                             zoneNameIn(std::filesystem::read_symlink(setting, error)),
                             zoneNameIn(std::filesystem::canonical(setting, error)), configured}) {
        name.erase(0, name.rfind("posix/", 0) == 0 ? sizeof "posix" : 0);
        if (!name.empty() && !rule.empty() && ruleOf(zones / name) == rule && !isReplaced(zones / name)) {
            return name;
        }
    }
    return "";
}

} // namespace baton::themisdb::detail

#endif
