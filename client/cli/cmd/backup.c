/* baton backup: downloads a backup into a temporary file next to FILE, and checks each part as it arrives. Once the
 * file is complete and on disk, it is renamed to FILE. After a damaged or truncated download, the next endpoint is
 * tried. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "cli/api/request.h"
#include "cli/cmd/command.h"
#include "lib/client.h"
#include "shared/backup/framing.h"
#include "shared/system/system.h"

/* The largest part of a backup that is accepted. It leaves room for a newer server to send larger chunks. Only the used
 * pages of the buffer cost memory. */
enum { PART_BYTES_MAX = 16 << 20 };

struct download {
    FILE *file;
    int write_error; /* an errno; 0: none */
    struct backup_checker checker;
    const char *fault; /* the checker's error message; NULL if it found no error */
    uint8_t *part;     /* buffer of `PART_BYTES_MAX` that collects the next part for the checker */
    size_t part_len;
};

static char temporary[PATH_MAX + sizeof "/.baton-XXXXXX"]; /* global, so that the signal handler can remove the file */

static void remove_and_die(int number)
{
    (void)unlink(temporary);
    (void)signal(number, SIG_DFL);
    (void)raise(number);
}

/* Creates the temporary file in `directory`, with mode 600, and installs signal handlers that remove it. Returns NULL
 * with `errno` set on failure. */
static FILE *temporary_open(const char *directory)
{
    static const int stops[] = {SIGHUP, SIGINT, SIGTERM};
    (void)snprintf(temporary, sizeof temporary, "%s/.baton-XXXXXX", directory);
    for (size_t i = 0; i < _Countof(stops); i++) {
        if (signal(stops[i], remove_and_die) == SIG_IGN) { /* an ignored signal stays ignored, as under nohup */
            (void)signal(stops[i], SIG_IGN);
        }
    }
    (void)signal(SIGXFSZ, SIG_IGN);
    int file = mkostemp(temporary, O_CLOEXEC);
    return file >= 0 ? system_require(fdopen(file, "w")) : nullptr;
}

static bool download_append(void *context, const char *bytes, size_t len)
{
    struct download *download = context;
    if (fwrite(bytes, 1, len, download->file) != len) {
        download->write_error = errno;
        return false;
    }
    while (len > 0 && download->fault == nullptr) {
        size_t missing = backup_checker_part_bytes(&download->checker) - download->part_len;
        size_t n = MIN(len, missing);
        memcpy(download->part + download->part_len, bytes, n);
        download->part_len += n;
        bytes += n;
        len -= n;
        if (n == missing) {
            download->fault = backup_checker_advance(&download->checker, download->part);
            download->part_len = 0;
        }
    }
    return download->fault == nullptr;
}

/* Downloads until one backup is complete and valid. It makes at most one attempt per endpoint, and starts each attempt
 * at a different one. Returns false if `write_error` is set, or after reporting another error. */
static bool download_run(struct download *download, struct request *request, const char *route)
{
    struct baton *client = request->client;
    size_t first = client->current;
    for (size_t i = 0; i < client->n_endpoints; i++) {
        struct baton_result result;
        *download = (struct download){
            .file = download->file, .part = download->part, .checker = {.chunk_bytes_max = PART_BYTES_MAX}};
        if (fseek(download->file, 0, SEEK_SET) != 0 || ftruncate(fileno(download->file), 0) != 0) {
            download->write_error = errno;
            return false;
        }
        client->current = (first + i) % client->n_endpoints;
        (void)baton_call_stream(client, route, nullptr, download_append, download, &result);
        if (download->write_error != 0) {
            return false;
        }
        if (download->fault == nullptr && download->checker.next == BACKUP_AT_END) {
            return true;
        }
        if (result.http_status / 100 != 2) {
            request_report_error(request, &result, nullptr);
            return false;
        }
        command_complain("discarded a download at offset %" PRIu64 ": %s", download->checker.bytes,
                         download->fault != nullptr ? download->fault : "the backup is truncated");
    }
    command_complain("no node returned a complete backup: check the nodes' logs and any proxy, and try again");
    request_fail(request, EXIT_UNAVAILABLE);
    return false;
}

/* Makes the rename durable. Errors are ignored: some directories can't be opened or synced, and the file is in place
 * anyway. */
static void directory_sync(const char *directory)
{
    int file = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (file >= 0) {
        (void)fsync(file);
        (void)close(file);
    }
}

static void backup_save(struct request *request, const char *path, const char *route)
{
    char copy[PATH_MAX];
    (void)snprintf(copy, sizeof copy, "%s", path);
    const char *directory = dirname(copy);
    struct download download = {.file = temporary_open(directory)};
    if (download.file == nullptr) {
        (void)system_fail("create a file in", directory);
        request_fail(request, EXIT_OUTPUT);
        return;
    }
    download.part = system_require(malloc(PART_BYTES_MAX));
    if (download_run(&download, request, route) &&
        (fflush(download.file) != 0 || fsync(fileno(download.file)) != 0 || rename(temporary, path) != 0)) {
        download.write_error = errno;
    }
    (void)fclose(download.file);
    free(download.part);
    if (download.write_error != 0) {
        command_complain("can't write %s: %s", path, strerror(download.write_error));
        request_fail(request, EXIT_OUTPUT);
    }
    if (request->code != EXIT_DONE) {
        (void)unlink(temporary);
        return;
    }
    directory_sync(directory);
    request_print(request,
                  json_pack("{s:o?, s:I}", "file", json_string(path), "bytes", (json_int_t)download.checker.bytes),
                  nullptr);
}

int command_backup(int argc, char **argv)
{
    struct request request;
    bool is_stale = false;
    const struct option_entry options[] = {
        {"stale", 0, nullptr, "accept a node's own state, which needs no leader but may lack the last changes",
         .flag = &is_stale},
        {0},
    };
    const struct usage usage = {
        .name = "backup",
        .arguments = "FILE",
        .about = "Downloads the cluster's state, verifies its checksums, and saves it as FILE with mode 600, for\n"
                 "batond restore. A failure leaves an existing FILE as it was. Needs the role admin.",
        .example = "baton backup /srv/backup/baton.backup",
        .exits = "74   FILE can't be written\n"
                 "125  no node returned a complete backup",
        .options = options};
    if (!request_open(&request, &usage, argc, argv)) {
        return request_close(&request);
    }
    const char *name = request.arguments.list[0];
    struct stat status;
    if (name[0] == 0 || strcmp(name, "-") == 0 || name[strlen(name) - 1] == '/' ||
        (stat(name, &status) == 0 && !S_ISREG(status.st_mode))) {
        command_complain("\"%s\" is not a regular file: give a name such as baton.backup", name);
        request_fail(&request, EXIT_USAGE);
        return request_close(&request);
    }
    char target[PATH_MAX]; /* if FILE is a symbolic link, its target is replaced and the link stays */
    backup_save(&request, realpath(name, target) != nullptr ? target : name,
                is_stale ? "/cluster/backup?consistency=stale" : "/cluster/backup");
    return request_close(&request);
}
