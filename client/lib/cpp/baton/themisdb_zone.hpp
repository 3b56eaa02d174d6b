// Part of baton/themisdb.hpp, not an interface of its own: the IANA name of the process's time zone.
//
// A candidate name is accepted only if its rules are the ones in use. In a container, /etc/localtime often links to one
// zone but contains another, because cp and bind mounts follow the link and replace the file that it points to.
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

// Returns a zone file's current rule, which is its last line (RFC 8536). Unlike the rest of the file, that line is the
// same in most releases of tzdata.
inline std::string ruleOf(const std::filesystem::path &path)
{
    std::ifstream file(path, std::ios::binary);
    std::string rule;
    for (std::string line; std::getline(file, line);) {
        rule = line;
    }
    return rule;
}

// Whether a zone's file was replaced by another zone's: it is a mount point, or it is named UTC or GMT. Call this only
// if local time isn't UTC, and the file has the local rules.
inline bool isReplaced(const std::filesystem::path &path)
{
    std::error_code error;
    const std::filesystem::path real = std::filesystem::canonical(path, error);
    std::ifstream mounts("/proc/self/mountinfo");
    for (std::string line; std::getline(mounts, line);) {
        // The mount point is the second path in the line.
        if (line.find(' ' + real.string() + ' ', line.find(" /") + 1) != std::string::npos) {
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

// Returns the IANA name of the zone that localtime uses, or "" if no name can be found.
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
