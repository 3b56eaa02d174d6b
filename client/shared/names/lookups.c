/* The C library's lookups of users, groups and hosts, for a program that carries its own glibc.
 *
 * That glibc would crash in the name service modules of the host's. So it reads only the files and DNS, and the host's getent is
 * asked for what they lack. The linker puts these functions in place of glibc's, also for libcurl and libuv; see CMakeLists.txt.
 * In a program that uses the host's glibc, they only pass the call on.
 *
 * A lookup whose answer is unknown fails with the errno of getent_ask. That includes getgrouplist, which then returns -1 and a
 * count of 0. */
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

#define DECLARE(name) extern __typeof__(name) __wrap_##name, __real_##name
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
#define GLIBC(name) ((__typeof__(name) *)dlsym(RTLD_NEXT, #name))
#endif

/* The kernel has loaded no interpreter: the program is static, or was started through a loader of its own. */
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
        for (size_t i = 0; i < sizeof databases / sizeof databases[0]; i++) {
            (void)__nss_configure_lookup(databases[i], "files");
        }
    }
}

/* ---- users and groups ---- */

/* getent takes a number for an id, so it cannot be asked for such a name. */
static FILE *ask_by_name(const char *database, const char *name)
{
    char *end = NULL;
    (void)strtoul(name, &end, 10);
    errno = 0;
    return *end != 0 ? getent_ask(database, name) : NULL;
}

static FILE *ask_by_id(const char *database, unsigned id)
{
    char key[16];
    (void)snprintf(key, sizeof key, "%u", id);
    return getent_ask(database, key);
}

/* Each of these readers closes `answer`, and leaves errno alone if that is NULL. */
static struct passwd *user_read(FILE *answer)
{
    if (answer == NULL) {
        return NULL;
    }
    struct passwd *entry = fgetpwent(answer);
    (void)fclose(answer);
    return entry;
}

static struct group *group_read(FILE *answer)
{
    if (answer == NULL) {
        return NULL;
    }
    struct group *entry = fgetgrent(answer);
    (void)fclose(answer);
    return entry;
}

static int user_read_into(FILE *answer, struct passwd *entry, char *strings, size_t size, struct passwd **found)
{
    if (answer == NULL) {
        return errno;
    }
    int error = fgetpwent_r(answer, entry, strings, size, found);
    (void)fclose(answer);
    return error;
}

struct passwd *__wrap_getpwnam(const char *name)
{
    struct passwd *entry = GLIBC(getpwnam)(name);
    return entry != NULL || !carries_glibc() ? entry : user_read(ask_by_name("passwd", name));
}

struct passwd *__wrap_getpwuid(uid_t uid)
{
    struct passwd *entry = GLIBC(getpwuid)(uid);
    return entry != NULL || !carries_glibc() ? entry : user_read(ask_by_id("passwd", uid));
}

struct group *__wrap_getgrnam(const char *name)
{
    struct group *entry = GLIBC(getgrnam)(name);
    return entry != NULL || !carries_glibc() ? entry : group_read(ask_by_name("group", name));
}

struct group *__wrap_getgrgid(gid_t gid)
{
    struct group *entry = GLIBC(getgrgid)(gid);
    return entry != NULL || !carries_glibc() ? entry : group_read(ask_by_id("group", gid));
}

/* After a reentrant lookup. ENOENT: the file itself is missing. */
static bool files_lack(const void *found, int error)
{
    return found == NULL && (error == 0 || error == ENOENT) && carries_glibc();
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
    if (answer == NULL) {
        return errno;
    }
    error = fgetspent_r(answer, entry, strings, size, found);
    (void)fclose(answer);
    return error;
}

/* ---- a user's groups ---- */

/* `answer` is "NAME GID...", with the groups of the files too. Returns their number with `primary`, even beyond `room`. */
static int groups_read(FILE *answer, const char *user, gid_t primary, gid_t *groups, int room)
{
    if (room > 0) {
        groups[0] = primary;
    }
    int count = 1;
    char word[16];
    (void)fseek(answer, (long)strlen(user), SEEK_SET); /* the name may contain spaces */
    while (fscanf(answer, " %15[0-9]", word) == 1) {
        gid_t gid = (gid_t)strtoul(word, NULL, 10);
        if (gid != primary && count++ < room) {
            groups[count - 1] = gid;
        }
    }
    return count;
}

/* The files cannot tell whether their list is complete: a local user can be in a directory's groups. */
int __wrap_getgrouplist(const char *user, gid_t primary, gid_t *groups, int *count)
{
    bool asks = carries_glibc() && !getent_is_redundant("group");
    FILE *answer = asks ? getent_ask("initgroups", user) : NULL;
    if (answer == NULL && (!asks || errno == 0)) {
        return GLIBC(getgrouplist)(user, primary, groups, count);
    }
    if (answer == NULL) {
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
    bool is_listed = groups != NULL && __wrap_getgrouplist(user, primary, groups, &count) >= 0;
    int result = is_listed ? setgroups((size_t)count, groups) : -1;
    free(groups);
    return result;
}

/* ---- hosts ---- */

/* `answer` has a line for each address and socket type, which begins with the address. glibc frees a list node by node, so
 * its lists can be joined. NULL: no address suits `hints`. */
static struct addrinfo *addresses_read(FILE *answer, const char *service, struct addrinfo hints)
{
    struct addrinfo *first = NULL;
    struct addrinfo **end = &first;
    char address[128];
    char previous[sizeof address] = "";
    hints.ai_flags |= AI_NUMERICHOST;
    while (fscanf(answer, "%127s%*[^\n]", address) == 1) {
        struct addrinfo *more = NULL;
        if (strcmp(address, previous) != 0 && GLIBC(getaddrinfo)(address, service, &hints, &more) == 0) {
            for (*end = more; *end != NULL;) {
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
    const struct addrinfo wanted = hints != NULL ? *hints : (struct addrinfo){0};
    bool is_missing = error == EAI_NONAME || error == EAI_NODATA || error == EAI_AGAIN || error == EAI_FAIL;
    if (!is_missing || host == NULL || (wanted.ai_flags & AI_NUMERICHOST) != 0 || !carries_glibc() ||
        getent_is_redundant("hosts")) {
        return error;
    }
    FILE *answer = getent_ask("ahosts", host);
    if (answer == NULL) {
        return errno == 0 ? error : EAI_AGAIN;
    }
    *found = addresses_read(answer, service, wanted);
    (void)fclose(answer);
    return *found != NULL ? 0 : error;
}
