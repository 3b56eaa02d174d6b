/* Replaces the C library's lookups of users, groups and hosts in a program that brings its own glibc.
 *
 * That glibc would crash if it loaded the host's name service (NSS) modules, which were built for the host's glibc. So
 * it is restricted to the files in /etc and to DNS, and an entry that is not found there is looked up with the host's
 * `getent`. The linker puts these functions in place of glibc's, also for libcurl and libuv; see CMakeLists.txt. In a
 * program that uses the host's glibc, they only forward the call.
 *
 * If `getent` fails or times out, the lookup fails with the errno of `getent_ask`. In that case `getaddrinfo` returns
 * EAI_AGAIN, and `getgrouplist` returns -1 and a count of 0. */
#include <dlfcn.h>
#include <errno.h>
#include <grp.h>
#include <limits.h>
#include <netdb.h>
#include <nss.h>
#include <pwd.h>
#include <shadow.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>

#include "shared/names/getent.h"

#define DECLARE(name) extern typeof(name) __wrap_##name, __real_##name
DECLARE(getpwnam);
DECLARE(getpwuid);
DECLARE(getpwnam_r);
DECLARE(getpwuid_r);
DECLARE(getspnam_r);
DECLARE(getgrnam);
DECLARE(getgrgid);
DECLARE(getgrouplist);
DECLARE(initgroups);
DECLARE(getaddrinfo);

#ifdef BATON_STATIC
#define GLIBC(name) __real_##name
#else
#define GLIBC(name) ((typeof(name) *)dlsym(RTLD_NEXT, #name))
#endif

/* Whether this program brings its own glibc. AT_BASE is 0 if the kernel has loaded no ELF interpreter, which means that
 * the program is static or was started through its own dynamic loader. */
static bool carries_glibc(void)
{
    return getauxval(AT_BASE) == 0;
}

__attribute__((constructor)) static void modules_disable(void)
{
    static const char *const databases[] = {"passwd",  "group",    "initgroups", "shadow",
                                            "gshadow", "services", "protocols",  "networks"};
    if (carries_glibc()) {
        (void)__nss_configure_lookup("hosts", "files dns");
        for (size_t i = 0; i < _Countof(databases); i++) {
            (void)__nss_configure_lookup(databases[i], "files");
        }
    }
}

/* ---- users and groups ---- */

/* Looks up `name` with getent. A name that is a number counts as not found, because getent would treat it as a uid or
 * gid. */
static FILE *ask_by_name(const char *database, const char *name)
{
    char *end = nullptr;
    (void)strtoul(name, &end, 10);
    errno = 0;
    return *end != 0 ? getent_ask(database, name) : nullptr;
}

static FILE *ask_by_id(const char *database, unsigned id)
{
    char key[16];
    (void)snprintf(key, sizeof key, "%u", id);
    return getent_ask(database, key);
}

/* The next three functions parse one entry from getent's output `answer`, and close the stream. If `answer` is NULL,
 * they leave errno as the failed lookup set it. */
static struct passwd *user_read(FILE *answer)
{
    if (answer == nullptr) {
        return nullptr;
    }
    struct passwd *entry = fgetpwent(answer);
    (void)fclose(answer);
    return entry;
}

static struct group *group_read(FILE *answer)
{
    if (answer == nullptr) {
        return nullptr;
    }
    struct group *entry = fgetgrent(answer);
    (void)fclose(answer);
    return entry;
}

static int user_read_into(FILE *answer, struct passwd *entry, char *strings, size_t size, struct passwd **found)
{
    if (answer == nullptr) {
        return errno;
    }
    int error = fgetpwent_r(answer, entry, strings, size, found);
    (void)fclose(answer);
    return error;
}

struct passwd *__wrap_getpwnam(const char *name)
{
    struct passwd *entry = GLIBC(getpwnam)(name);
    return entry != nullptr || !carries_glibc() ? entry : user_read(ask_by_name("passwd", name));
}

struct passwd *__wrap_getpwuid(uid_t uid)
{
    struct passwd *entry = GLIBC(getpwuid)(uid);
    return entry != nullptr || !carries_glibc() ? entry : user_read(ask_by_id("passwd", uid));
}

struct group *__wrap_getgrnam(const char *name)
{
    struct group *entry = GLIBC(getgrnam)(name);
    return entry != nullptr || !carries_glibc() ? entry : group_read(ask_by_name("group", name));
}

struct group *__wrap_getgrgid(gid_t gid)
{
    struct group *entry = GLIBC(getgrgid)(gid);
    return entry != nullptr || !carries_glibc() ? entry : group_read(ask_by_id("group", gid));
}

/* Whether a reentrant glibc lookup, which gave `found` and `error`, found no entry in the files, so that getent must be
 * tried. ENOENT means that the file itself, such as /etc/passwd, is missing. */
static bool files_lack(const void *found, int error)
{
    return found == nullptr && (error == 0 || error == ENOENT) && carries_glibc();
}

int __wrap_getpwnam_r(const char *name, struct passwd *entry, char *strings, size_t size, struct passwd **found)
{
    int error = GLIBC(getpwnam_r)(name, entry, strings, size, found);
    return files_lack(*found, error) ? user_read_into(ask_by_name("passwd", name), entry, strings, size, found) : error;
}

int __wrap_getpwuid_r(uid_t uid, struct passwd *entry, char *strings, size_t size, struct passwd **found)
{
    int error = GLIBC(getpwuid_r)(uid, entry, strings, size, found);
    return files_lack(*found, error) ? user_read_into(ask_by_id("passwd", uid), entry, strings, size, found) : error;
}

int __wrap_getspnam_r(const char *name, struct spwd *entry, char *strings, size_t size, struct spwd **found)
{
    int error = GLIBC(getspnam_r)(name, entry, strings, size, found);
    if (!files_lack(*found, error)) {
        return error;
    }
    FILE *answer = getent_ask("shadow", name);
    if (answer == nullptr) {
        return errno;
    }
    error = fgetspent_r(answer, entry, strings, size, found);
    (void)fclose(answer);
    return error;
}

/* ---- a user's groups ---- */

/* Parses the output of `getent initgroups`, "NAME GID...", which includes the groups from /etc/group. Stores `primary`
 * and the other groups in `groups`, at most `room` in all. Returns the full count, which may exceed `room`. */
static int groups_read(FILE *answer, const char *user, gid_t primary, gid_t *groups, int room)
{
    if (room > 0) {
        groups[0] = primary;
    }
    int count = 1;
    char word[16];
    (void)fseek(answer, (long)strlen(user), SEEK_SET); /* skip the name, which may contain spaces */
    while (fscanf(answer, " %15[0-9]", word) == 1) {
        gid_t gid = (gid_t)strtoul(word, nullptr, 10);
        if (gid != primary && count++ < room) {
            groups[count - 1] = gid;
        }
    }
    return count;
}

/* Unlike the other lookups, this one prefers getent to the files, unless nsswitch.conf names no other source. A list
 * from /etc/group may be incomplete, because a local user can also belong to groups in a directory service such as
 * LDAP. */
int __wrap_getgrouplist(const char *user, gid_t primary, gid_t *groups, int *count)
{
    bool asks = carries_glibc() && !getent_is_redundant("group");
    FILE *answer = asks ? getent_ask("initgroups", user) : nullptr;
    if (answer == nullptr && (!asks || errno == 0)) {
        return GLIBC(getgrouplist)(user, primary, groups, count);
    }
    if (answer == nullptr) {
        *count = 0;
        return -1;
    }
    int room = *count;
    *count = groups_read(answer, user, primary, groups, room);
    (void)fclose(answer);
    return *count <= room ? *count : -1;
}

int __wrap_initgroups(const char *user, gid_t primary)
{
    if (!carries_glibc()) {
        return GLIBC(initgroups)(user, primary);
    }
    int count = NGROUPS_MAX;
    gid_t *groups = calloc(NGROUPS_MAX, sizeof *groups);
    bool is_listed = groups != nullptr && __wrap_getgrouplist(user, primary, groups, &count) >= 0;
    int result = is_listed ? setgroups((size_t)count, groups) : -1;
    free(groups);
    return result;
}

/* ---- hosts ---- */

/* Builds an addrinfo list from the output of `getent ahosts`, which has one line for each address and socket type, with
 * the address first. glibc's `getaddrinfo` converts each address. The resulting lists can be joined because
 * `freeaddrinfo` frees a list node by node. Returns NULL if no address matches `hints`. */
static struct addrinfo *addresses_read(FILE *answer, const char *service, struct addrinfo hints)
{
    struct addrinfo *first = nullptr;
    struct addrinfo **end = &first;
    char address[128];
    char previous[sizeof address] = "";
    hints.ai_flags |= AI_NUMERICHOST;
    while (fscanf(answer, "%127s%*[^\n]", address) == 1) {
        struct addrinfo *more = nullptr;
        if (strcmp(address, previous) != 0 && GLIBC(getaddrinfo)(address, service, &hints, &more) == 0) {
            for (*end = more; *end != nullptr;) {
                end = &(*end)->ai_next;
            }
        }
        memcpy(previous, address, strlen(address) + 1);
    }
    return first;
}

int __wrap_getaddrinfo(const char *host, const char *service, const struct addrinfo *hints, struct addrinfo **found)
{
    int error = GLIBC(getaddrinfo)(host, service, hints, found);
    const struct addrinfo wanted = hints != nullptr ? *hints : (struct addrinfo){0};
    bool is_missing = error == EAI_NONAME || error == EAI_NODATA || error == EAI_AGAIN || error == EAI_FAIL;
    if (!is_missing || host == nullptr || (wanted.ai_flags & AI_NUMERICHOST) != 0 || !carries_glibc() ||
        getent_is_redundant("hosts")) {
        return error;
    }
    FILE *answer = getent_ask("ahosts", host);
    if (answer == nullptr) {
        return errno == 0 ? error : EAI_AGAIN;
    }
    *found = addresses_read(answer, service, wanted);
    (void)fclose(answer);
    return *found != nullptr ? 0 : error;
}
