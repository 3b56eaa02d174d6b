/* Writes the planned files without overwriting the operator's edits. It detects an edit by comparing the installed file
 * with the digest that an earlier setup has recorded.
 *
 * The tokens file lists the API tokens that a node accepts. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <grp.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "shared/setup/setup_private.h"
#include "shared/system/errors.h"

/* Whether `text`, which was read from the installed file, is a version that setup wrote, according to the digest under
 * `files` in `setup->record`. The function first updates that digest if `text` equals the planned text, or is what an
 * interrupted setup was about to write (`pending`). */
static bool is_own_text(struct setup *setup, const struct setup_file *file, const char *text)
{
    const char *digest = setup_digest(setup, text);
    if (strcmp(text, file->text) == 0 || text_is_same(digest, field_get(setup_section(setup, "pending"), file->name))) {
        field_set(setup_section(setup, "files"), file->name, digest);
    }
    return text_is_same(digest, field_get(setup_section(setup, "files"), file->name));
}

/* Whether a token in `lines` has the same name as a token in `text`. batond would reject a tokens file with both. */
static bool tokens_collide(struct setup *setup, const char *text, const char *lines)
{
    const char *all = setup_format(setup, "\n%s", text);
    for (const char *at = lines; *(at += strspn(at, " \t\r\n")) != 0; at += strcspn(at, "\n")) {
        if (*at != '#' && strstr(all, setup_format(setup, "\n%.*s ", (int)strcspn(at, " \t\r\n"), at)) != nullptr) {
            return true;
        }
    }
    return false;
}

/* Returns the lines that were appended to what setup wrote, for example by `baton token new`. `installed` is the file's
 * current text. Only the tokens file and .env files may have such lines. Returns NULL for any other file, for a file
 * that was changed in another way, or if an appended token has a name that the bundle uses too. */
static const char *appended_lines(struct setup *setup, const struct setup_file *file, const char *installed)
{
    bool is_tokens = strcmp(file->name, "tokens") == 0;
    if (!is_tokens && strstr(file->name, ".env") == nullptr) {
        return nullptr;
    }
    char *prefix = system_require(strdup(installed));
    size_t len = strlen(prefix);
    while (len > 0 && !(prefix[len - 1] == '\n' && is_own_text(setup, file, prefix))) {
        prefix[--len] = 0;
    }
    free(prefix);
    return len == 0 || (is_tokens && tokens_collide(setup, file->text, installed + len)) ? nullptr : installed + len;
}

/* Whether `text` is a single line and `installed` is the same line, apart from trailing white space. That happens when
 * --webhook-file names the installed file itself. */
static bool is_same_line(const char *installed, const char *text)
{
    size_t len = strcspn(text, "\n");
    return strcmp(text + len, "\n") == 0 && strncmp(installed, text, len) == 0 &&
           strspn(installed + len, " \r\n") == strlen(installed + len);
}

static enum file_state file_compare(struct setup *setup, struct setup_file *file)
{
    const char *path = setup_path(setup, file->name);
    struct stat status;
    if (lstat(path, &status) != 0) {
        return FILE_MISSING;
    }
    const char *installed = setup_read(setup, path);
    if (installed != nullptr) {
        bool is_own = is_own_text(setup, file, installed) || is_same_line(installed, file->text);
        const char *appended = is_own ? "" : appended_lines(setup, file, installed);
        if (appended != nullptr && strcmp(installed, setup_format(setup, "%s%s", file->text, appended)) == 0) {
            return FILE_CURRENT;
        }
        if (appended != nullptr && S_ISREG(status.st_mode)) {
            file->appended = appended;
            return FILE_OUTDATED;
        }
    }
    const char *digest = setup_digest(setup, file->text);
    bool is_merged = text_is_same(digest, field_get(setup_section(setup, "offered"), file->name)) &&
                     access(setup_format(setup, "%s.new", path), F_OK) != 0;
    return is_merged || text_is_same(digest, field_get(setup_section(setup, "files"), file->name)) ? FILE_EDITED
                                                                                                   : FILE_CONFLICT;
}

bool install_token_expires(struct setup *setup, const char *tokens, const char *digest)
{
    const char *line = tokens != nullptr ? strstr(tokens, digest) : nullptr;
    return line != nullptr &&
           strstr(setup_format(setup, "%.*s", (int)strcspn(line, "#\n"), line), "expires=") != nullptr;
}

/* Whether the operator's edits to the tokens file would keep a token of an earlier bundle valid, although this bundle
 * drops it or gives it an expiry time. Also adds this bundle's tokens to the record. */
static bool tokens_keep_revoked(struct setup *setup, const struct setup_file *file)
{
    enum { DIGEST_CHARACTERS = 64 };
    json_t *issued = setup_section(setup, "tokens");
    for (const char *word = file->text; *(word += strspn(word, " \n")) != 0; word += strcspn(word, " \n")) {
        if (strspn(word, "0123456789abcdef") == DIGEST_CHARACTERS) {
            field_set(issued, setup_format(setup, "%.*s", DIGEST_CHARACTERS, word), "");
        }
    }
    const char *kept = file->state == FILE_OUTDATED ? file->appended : setup_read(setup, setup_path(setup, file->name));
    for (void *at = json_object_iter(issued); kept != nullptr && at != nullptr;
         at = json_object_iter_next(issued, at)) {
        const char *digest = json_object_iter_key(at);
        bool lacks_expiry =
            install_token_expires(setup, file->text, digest) && !install_token_expires(setup, kept, digest);
        if (strstr(kept, digest) != nullptr && (strstr(file->text, digest) == nullptr || lacks_expiry)) {
            return true;
        }
    }
    return false;
}

struct setup_file *install_add(struct setup *setup, const char *name, const char *text, const char *group)
{
    struct setup_file *file = &setup->files[setup->file_count++];
    *file = (struct setup_file){.name = name, .text = text, .appended = "", .group = group};
    file->state = file_compare(setup, file);
    if (strcmp(name, "tokens") == 0 && tokens_keep_revoked(setup, file)) {
        file->state = FILE_CONFLICT;
    }
    return file;
}

const struct setup_file *install_find(const struct setup *setup, const char *name)
{
    for (int i = 0; i < setup->file_count; i++) {
        if (strcmp(setup->files[i].name, name) == 0) {
            return &setup->files[i];
        }
    }
    return nullptr;
}

bool install_changes(const struct setup *setup, const char *name)
{
    const struct setup_file *file = install_find(setup, name);
    return file != nullptr && (file->state == FILE_MISSING || file->state == FILE_OUTDATED);
}

bool install_needs_reload(struct setup *setup, const char *name)
{
    const struct setup_file *file = install_find(setup, name);
    return install_changes(setup, name) || (file != nullptr && file->state != FILE_CONFLICT &&
                                            field_get(setup_section(setup, "offered"), name) != nullptr);
}

static bool directory_is_empty(const char *path)
{
    DIR *directory = opendir(path);
    if (directory == nullptr) {
        return false;
    }
    bool is_empty = true;
    for (const struct dirent *entry; is_empty && (entry = readdir(directory)) != nullptr;) {
        const char *name = entry->d_name;
        is_empty = strcmp(name, ".") == 0 || strcmp(name, "..") == 0 || strcmp(name, "lost+found") == 0;
    }
    (void)closedir(directory);
    return is_empty;
}

bool install_directory(struct setup *setup, const char *path, mode_t mode, const char *user)
{
    mode_t mask = umask(022);
    for (const char *slash = strchr(path + 1, '/'); slash != nullptr && slash[1] != 0; slash = strchr(slash + 1, '/')) {
        (void)mkdir(setup_format(setup, "%.*s", (int)(slash - path), path), 0755);
    }
    bool is_new = mkdir(path, mode) == 0;
    (void)umask(mask);
    if (!is_new && errno != EEXIST) {
        return system_fail("create", path);
    }
    const struct passwd *owner =
        setup->is_system && user != nullptr && directory_is_empty(path) ? getpwnam(user) : nullptr;
    return owner == nullptr || chown(path, owner->pw_uid, owner->pw_gid) == 0 ||
           system_fail("change the owner of", path);
}

int install_lock(struct setup *setup, const char *path, mode_t mode)
{
    if (!install_directory(setup, path, mode, nullptr)) {
        return -1;
    }
    int lock = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (lock < 0) {
        (void)system_fail("open", path);
    } else if (flock(lock, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
        command_say("waiting for another setup, which has locked %s", path);
        (void)flock(lock, LOCK_EX);
    }
    return lock;
}

/* Returns the owner and mode for an installed file. Without `group_name`, everybody may read it. Otherwise it is a
 * secret that only this group may read, or only the owner if the group does not exist or `setup->is_system` is
 * false. */
static struct stat file_access(const struct setup *setup, const char *group_name)
{
    const struct group *group = setup->is_system && group_name != nullptr ? getgrnam(group_name) : nullptr;
    mode_t secret_mode = group != nullptr ? 0640 : 0600;
    return (struct stat){.st_uid = geteuid(),
                         .st_gid = group != nullptr ? group->gr_gid : getegid(),
                         .st_mode = group_name == nullptr ? 0644 : secret_mode};
}

static bool file_repair(const char *path, const struct stat *wanted)
{
    struct stat status;
    if (lstat(path, &status) != 0 || !S_ISREG(status.st_mode) ||
        (status.st_uid == wanted->st_uid && status.st_gid == wanted->st_gid &&
         (status.st_mode & 07777) == wanted->st_mode)) {
        return true;
    }
    if (lchown(path, wanted->st_uid, wanted->st_gid) != 0 || chmod(path, wanted->st_mode) != 0) {
        return system_fail("set the owner and mode of", path);
    }
    command_say("restored the owner and mode of %s", path);
    return true;
}

static bool file_update(struct setup *setup, const char *path, const char *text, const struct stat *wanted)
{
    return text_is_same(setup_read(setup, path), text) ? file_repair(path, wanted) : system_write(path, text, wanted);
}

bool install_save_record(struct setup *setup)
{
    const struct stat private = {.st_uid = geteuid(), .st_gid = getegid(), .st_mode = 0600};
    char *text = system_require(json_dumps(setup->record, JSON_INDENT(2) | JSON_SORT_KEYS));
    bool is_saved = file_update(setup, setup_path(setup, "setup.state"), setup_format(setup, "%s\n", text), &private);
    free(text);
    return is_saved;
}

static bool file_install(struct setup *setup, const struct setup_file *file)
{
    const char *path = setup_path(setup, file->name);
    const char *offer = setup_format(setup, "%s.new", path);
    const struct stat wanted = file_access(setup, file->group);
    json_t *offered = setup_section(setup, "offered");
    if (file->state == FILE_CONFLICT) {
        field_set(offered, file->name, setup_digest(setup, file->text));
        return file_update(setup, offer, file->text, &wanted);
    }
    if (json_object_del(offered, file->name) == 0) {
        (void)unlink(offer);
    }
    field_set(setup_section(setup, "files"), file->name, setup_digest(setup, file->text));
    field_set(setup_section(setup, "pending"), file->name, nullptr);
    if (file->state == FILE_EDITED) {
        return true;
    }
    return file->state == FILE_CURRENT
               ? file_repair(path, &wanted)
               : system_write(path, setup_format(setup, "%s%s", file->text, file->appended), &wanted);
}

static bool data_mark_install(struct setup *setup)
{
    const char *path = setup_format(setup, "%s/" SETUP_DATA_MARK, setup->data_directory);
    const char *mark = preflight_data_mark(setup);
    const struct stat public = file_access(setup, nullptr);
    return text_is_same(setup_read(setup, path), mark) ||
           (install_directory(setup, setup->data_directory, 0700, "batond") && system_write(path, mark, &public));
}

/* Makes /etc/baton usable for the services. Creates the group `baton`, which nothing else does if the packages are not
 * installed. Also opens up a directory that was created under umask 077, which the services could not enter. */
static bool system_access_prepare(const struct setup *setup)
{
    if (!accounts_add_group("baton")) {
        command_say(
            "there is no group baton, so only root can read the token; create the group and repeat this command");
    }
    struct stat status;
    return stat(setup->directory, &status) != 0 || (status.st_mode & 0011) == 0011 ||
           chmod(setup->directory, (status.st_mode & 07777) | 0055) == 0 ||
           system_fail("set the mode of", setup->directory);
}

static void temporary_files_remove(struct setup *setup)
{
    glob_t paths = {0};
    (void)glob(setup_path(setup, ".baton-??????"), 0, nullptr, &paths);
    for (size_t i = 0; i < paths.gl_pathc; i++) {
        (void)unlink(paths.gl_pathv[i]);
    }
    globfree(&paths);
}

bool install_files(struct setup *setup)
{
    const char *written = "";
    for (int i = 0; i < setup->file_count; i++) {
        const struct setup_file *file = &setup->files[i];
        if (install_changes(setup, file->name)) {
            field_set(setup_section(setup, "pending"), file->name, setup_digest(setup, file->text));
            written = setup_format(setup, "%s %s", written, file->name);
        }
    }
    temporary_files_remove(setup);
    bool is_done = (!setup->is_system || system_access_prepare(setup)) &&
                   (setup->self == nullptr || data_mark_install(setup)) && install_save_record(setup);
    for (int i = 0; is_done && i < setup->file_count; i++) {
        is_done = file_install(setup, &setup->files[i]);
    }
    if (!is_done || !install_save_record(setup)) {
        return false;
    }
    command_say("%s: %s%s", setup->directory, written[0] == 0 ? "unchanged" : "wrote", written);
    return true;
}

bool install_report_edits(struct setup *setup)
{
    bool is_complete = true;
    for (int i = 0; i < setup->file_count; i++) {
        const char *path = setup_path(setup, setup->files[i].name);
        if (setup->files[i].state == FILE_EDITED) {
            command_say("kept %s, which was edited; to get the bundle's version, delete it and repeat this command",
                        path);
        } else if (setup->files[i].state == FILE_CONFLICT) {
            bool is_pair = strstr("node.pem node.key", setup->files[i].name) != nullptr;
            command_complain("%s was not updated, because %s was edited. The bundle's version is %s.new: move it into "
                             "place, or merge and delete it. Then repeat this command",
                             path, is_pair ? "the certificate or its key" : "it", path);
            if (strcmp(setup->files[i].name, "tokens") == 0) {
                command_complain(
                    "until then, this node lacks new tokens, and still accepts revoked and rotated tokens");
            }
            is_complete = false;
        }
    }
    return is_complete;
}
