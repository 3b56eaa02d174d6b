/* Decides whether PAM may keep cron from running a user's lines, as on a hardened host. The agent opens no PAM session,
 * so if `baton adopt` moved such lines from cron to the agent, the agent would run lines that cron does not. */
#include <glob.h>
#include <grp.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "agent/adopt/adopt.h"

#define SEPARATORS " \t,"

enum { INCLUDES_MAX = 4, LINE_BYTES = 1024, GROUPS_MAX = 1024 };

/* Returns the next line of `file` that is neither blank nor a comment, or NULL at the end. `file` may be NULL. */
static char *next_line(FILE *file, char line[LINE_BYTES])
{
    while (file != nullptr && fgets(line, LINE_BYTES, file) != nullptr) {
        line[strcspn(line, "#\n")] = 0;
        if (line[strspn(line, SEPARATORS)] != 0) {
            return line + strspn(line, SEPARATORS);
        }
    }
    return nullptr;
}

static void close_file(FILE *file)
{
    if (file != nullptr) {
        (void)fclose(file);
    }
}

/* ---- access.conf ---- */

enum match { MATCH_NO, MATCH_PERHAPS, MATCH_YES };

/* Whether `user` is in the group that `word` names, with or without parentheses. A user with more than GROUPS_MAX
 * groups is assumed to be in it. */
static bool is_in_group(const char *user, const char *word)
{
    char name[LINE_BYTES];
    word += word[0] == '(';
    (void)snprintf(name, sizeof name, "%.*s", (int)strcspn(word, ")"), word);
    const struct group *group = getgrnam(name);
    const struct passwd *account = getpwnam(user);
    if (group == nullptr || account == nullptr) {
        return false;
    }
    gid_t wanted = group->gr_gid;
    gid_t groups[GROUPS_MAX];
    int count = GROUPS_MAX;
    bool is_found = getgrouplist(user, account->pw_gid, groups, &count) < 0;
    for (int i = 0; !is_found && i < count; i++) {
        is_found = groups[i] == wanted;
    }
    return is_found;
}

/* Matches one list of an access.conf rule against `user`. If `user` is NULL, the list is the rule's origins, and is
 * matched against cron, which counts as a local terminal. */
static enum match match_list(char *list, const char *user)
{
    enum match match = MATCH_NO;
    for (const char *word; (word = strsep(&list, SEPARATORS)) != nullptr;) {
        if (strcasecmp(word, "EXCEPT") == 0) {
            enum match exception = match_list(list, user);
            return exception == MATCH_NO ? match : exception == MATCH_YES ? MATCH_NO : MIN(match, MATCH_PERHAPS);
        }
        if (strcasecmp(word, "ALL") == 0 ||
            (user != nullptr ? strcmp(word, user) == 0 : strcasecmp(word, "LOCAL") == 0 || strcmp(word, "cron") == 0)) {
            match = MATCH_YES;
        } else if (user != nullptr ? strchr(word, '@') != nullptr || is_in_group(user, word)
                                   : strcmp(word, "crond") == 0) {
            match = MAX(match, MATCH_PERHAPS);
        }
    }
    return match;
}

/* Whether the rules of pam_access may deny `user` under cron. The first rule that matches decides. */
static bool rules_may_deny(const char *user)
{
    glob_t paths = {0};
    (void)glob("/etc/security/access.conf", 0, nullptr, &paths);
    (void)glob("/etc/security/access.d/*.conf", GLOB_APPEND, nullptr, &paths);
    bool is_allowed = false;
    bool may_deny = false;
    for (size_t i = 0; i < paths.gl_pathc; i++) {
        FILE *file = fopen(paths.gl_pathv[i], "re");
        char line[LINE_BYTES];
        for (char *rest; !is_allowed && !may_deny && (rest = next_line(file, line)) != nullptr;) {
            char sign = strsep(&rest, ":")[0];
            enum match of_user = match_list(strsep(&rest, ":"), user);
            enum match of_origin = match_list(rest, nullptr);
            is_allowed = sign == '+' && of_user == MATCH_YES && of_origin == MATCH_YES;
            may_deny = sign == '-' && of_user != MATCH_NO && of_origin != MATCH_NO;
        }
        close_file(file);
    }
    globfree(&paths);
    return may_deny;
}

/* ---- cron's PAM service ---- */

static bool has_time_rules(void)
{
    char line[LINE_BYTES];
    FILE *file = fopen("/etc/security/time.conf", "re");
    bool has_rule = next_line(file, line) != nullptr;
    close_file(file);
    return has_rule;
}

static bool module_may_deny(const char *line, const char *user)
{
    if (strstr(line, "pam_access.so") != nullptr) {
        return strstr(line, "accessfile=") != nullptr || strstr(line, "sep=") != nullptr || rules_may_deny(user);
    }
    return strstr(line, "pam_listfile.so") != nullptr || (strstr(line, "pam_time.so") != nullptr && has_time_rules());
}

static bool service_may_deny(const char *service, const char *user, int depth)
{
    char line[LINE_BYTES];
    (void)snprintf(line, sizeof line, "%s%s", service[0] == '/' ? "" : "/etc/pam.d/", service);
    FILE *file = depth <= INCLUDES_MAX ? fopen(line, "re") : nullptr;
    bool may_deny = false;
    for (const char *text; !may_deny && (text = next_line(file, line)) != nullptr;) {
        char other[256];
        if (sscanf(text, "@include %255s", other) == 1 || sscanf(text, "account include %255s", other) == 1 ||
            sscanf(text, "account substack %255s", other) == 1) {
            may_deny = service_may_deny(other, user, depth + 1);
        } else {
            may_deny = strncmp(text, "account", strlen("account")) == 0 && module_may_deny(text, user);
        }
    }
    close_file(file);
    return may_deny;
}

/* cronie doesn't ask PAM about root's lines in system crontabs. Its PAM service is named crond, or cronie in Debian's
 * package. */
bool access_may_be_denied(const struct daemon *cron, const char *user, bool is_system_line)
{
    if (cron->kind == DAEMON_DEBIAN) {
        return service_may_deny("cron", user, 0);
    }
    return !(is_system_line && strcmp(user, "root") == 0) &&
           (service_may_deny("crond", user, 0) || service_may_deny("cronie", user, 0));
}
