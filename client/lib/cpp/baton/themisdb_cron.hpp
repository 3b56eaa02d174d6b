// Part of baton/themisdb.hpp, not an interface of its own: cron expressions as ThemisDB evaluates them.
//
// ThemisDB's dialect differs from baton's. Times are local, and a sixth field is the year. A day field counts as
// restricted whenever it excludes a day, even if it begins with an asterisk; if both day fields are restricted, a date
// needs to match only one. A step may be larger than its field's range.
#ifndef BATON_THEMISDB_CRON_HPP
#define BATON_THEMISDB_CRON_HPP

#include <array>
#include <cctype>
#include <charconv>
#include <climits>
#include <cstdlib>
#include <ctime>
#include <map>
#include <optional>
#include <set>
#include <sstream>
#include <string>
#include <vector>

namespace baton::themisdb::detail
{

class Cron
{
  public:
    // Returns std::nullopt if the expression cannot be parsed, or has no planned times (@reboot).
    static std::optional<Cron> parse(const std::string &expression)
    {
        Cron cron;
        std::istringstream words(expandMacro(expression));
        for (std::string word; words >> word;) {
            cron.texts_.push_back(word);
        }
        if (cron.texts_.size() != year && cron.texts_.size() != year + 1) {
            return std::nullopt;
        }
        for (std::size_t field = 0; field < cron.texts_.size(); field++) {
            std::istringstream items(cron.texts_[field]);
            for (std::string item; std::getline(items, item, ',');) {
                if (!cron.add(field, item)) {
                    return std::nullopt;
                }
            }
        }
        return cron;
    }

    // Whether the expression fires in the minute of `at`, in local time.
    bool matches(std::time_t at) const
    {
        std::tm local{};
        localtime_r(&at, &local);
        const bool onDay = has(day, local.tm_mday);
        const bool onWeekday = has(weekday, local.tm_wday);
        return has(minute, local.tm_min) && has(hour, local.tm_hour) && has(month, local.tm_mon + 1) &&
               (isFull(day) || isFull(weekday) ? onDay && onWeekday : onDay || onWeekday) &&
               (values_[year].empty() || has(year, local.tm_year + 1900));
    }

    // Returns the time at which baton plans the firing of the minute `at`. Of a time that the clock shows twice, a
    // timetable has only the first, unless it matches all hours.
    std::time_t firstPassOf(std::time_t at) const
    {
        const long before = offsetAt(at - 86400);
        const std::time_t first = at - (before - offsetAt(at));
        return !isFull(hour) && first < at && offsetAt(first) == before ? first : at;
    }

    // Whether the minute `at` has a firing of its own, rather than the repetition of one.
    bool hasFiring(std::time_t at) const
    {
        return matches(at) && firstPassOf(at) == at;
    }

    // Returns an expression with the same firings in baton's dialect, except that the year is dropped. A field keeps
    // its text if baton reads that the same way. Nodes that declare different texts are in conflict, so the result
    // must be the same in every release of the adapter.
    std::string translated() const
    {
        std::string kept;
        std::string listed;
        for (std::size_t field = minute; field < year; field++) {
            const std::string space = field == minute ? "" : " ";
            kept += space + (isPortable(field) ? texts_[field] : listOf(field));
            listed += space + listOf(field);
        }
        return kept.size() <= longestExpression ? kept : listed;
    }

  private:
    static constexpr std::size_t longestExpression = 512; // the longest expression that the service accepts
    static constexpr std::size_t minute = 0, hour = 1, day = 2, month = 3, weekday = 4, year = 5;
    static constexpr std::array<int, 6> lowest{0, 0, 1, 1, 0, 1970};
    static constexpr std::array<int, 6> highest{59, 23, 31, 12, 6, 2199};

    static long offsetAt(std::time_t at)
    {
        std::tm local{};
        localtime_r(&at, &local);
        return local.tm_gmtoff;
    }

    static std::string expandMacro(const std::string &expression)
    {
        static const std::map<std::string, std::string> macros{
            {"@hourly", "0 * * * *"},  {"@daily", "0 0 * * *"},  {"@midnight", "0 0 * * *"}, {"@weekly", "0 0 * * 0"},
            {"@monthly", "0 0 1 * *"}, {"@yearly", "0 0 1 1 *"}, {"@annually", "0 0 1 1 *"}};
        const auto found = macros.find(expression.substr(0, expression.find_first_of(" \t")));
        return found != macros.end() ? found->second : expression;
    }

    // Parses a number, or the name of a month or weekday. Returns -1 for anything else.
    static int valueOf(std::size_t field, std::string text)
    {
        int value = -1;
        const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
        if (error == std::errc{}) {
            return end == text.data() + text.size() ? value : -1;
        }
        for (char &c : text) {
            c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
        }
        const std::string names = field == month     ? " jan feb mar apr may jun jul aug sep oct nov dec"
                                  : field == weekday ? " sun mon tue wed thu fri sat"
                                                     : "";
        const std::size_t at = text.size() >= 3 ? names.find(' ' + text.substr(0, 3)) : std::string::npos;
        return at != std::string::npos ? lowest[field] + static_cast<int>(at / 4) : -1;
    }

    // Adds the values of one list item to the field: *, N or N-M, with an optional /STEP. Returns false if the item is
    // invalid.
    bool add(std::size_t field, const std::string &item)
    {
        const std::size_t slash = item.find('/');
        const std::string range = item.substr(0, slash);
        const std::size_t dash = range.find('-');
        // ThemisDB ignores what follows the step's digits.
        const long long step = slash != std::string::npos ? std::strtoll(&item[slash + 1], nullptr, 10) : 1;
        const int first = range == "*" ? lowest[field] : valueOf(field, range.substr(0, dash));
        const int impliedLast = range == "*" || slash != std::string::npos ? highest[field] : first;
        const int last = dash != std::string::npos ? valueOf(field, range.substr(dash + 1)) : impliedLast;
        if (step < 1 || step > INT_MAX || first < lowest[field] || last < first ||
            last > (field == weekday ? 7 : highest[field])) {
            return false;
        }
        hasLongStep_[field] = hasLongStep_[field] || step > sizeOf(field);
        for (long long value = first; value <= last; value += step) {
            values_[field].insert(static_cast<int>(field == weekday ? value % 7 : value));
        }
        return true;
    }

    bool has(std::size_t field, int value) const
    {
        return values_[field].count(value) != 0;
    }

    static int sizeOf(std::size_t field)
    {
        return highest[field] - lowest[field] + 1;
    }

    bool isFull(std::size_t field) const
    {
        return static_cast<int>(values_[field].size()) == sizeOf(field);
    }

    // Whether baton accepts the field's text, and reads it as ThemisDB does.
    bool isPortable(std::size_t field) const
    {
        const std::string &text = texts_[field];
        if ((field == day || field == weekday) && (isFull(field) || text.find('/') != std::string::npos)) {
            return false;
        }
        std::size_t digits = 0;
        bool isInStep = false;
        for (const char c : text) {
            digits = c >= '0' && c <= '9' ? digits + 1 : 0;
            if (digits > 2 || (isInStep && digits == 0 && c != ',')) {
                return false;
            }
            isInStep = c == '/' || (isInStep && c != ',');
        }
        return !hasLongStep_[field] && text.back() != ',';
    }

    std::string listOf(std::size_t field) const
    {
        if (isFull(field)) {
            return "*";
        }
        std::string list;
        for (const int value : values_[field]) {
            list += (list.empty() ? "" : ",") + std::to_string(value);
        }
        return list;
    }

    std::vector<std::string> texts_;
    std::array<std::set<int>, 6> values_;
    std::array<bool, 6> hasLongStep_{};
};

} // namespace baton::themisdb::detail

#endif
