/* The systemd unit of the agent that runs the crontab lines which `baton adopt` has moved away from cron. It is
 * separate from baton-agent.service, so that the jobs and the sandbox of that service stay unchanged. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/adopt/adopt.h"
#include "base/client_file.h"
#include "cli/adopt/unit.h"
#include "lib/call.h"
#include "shared/system/errors.h"
#include "shared/system/system.h"
#include "shared/system/text.h"

#define UNIT_FILE "/etc/systemd/system/" ADOPT_UNIT

enum { STARTUP_S = 60 };

/* Sets BATON_CLIENT_CONFIG if it is unset, so that `unit_check_rights` and the unit read their connection settings from
 * the same client file (client.env). The system-wide file is preferred to root's personal one, which may have an admin
 * token. */
static void choose_client_file(void)
{
    const char *named = getenv(CLIENT_FILE_VARIABLE);
    char path[PATH_MAX] = CLIENT_FILE_SYSTEM;
    if ((named == nullptr || named[0] == 0) && (access(path, F_OK) == 0 || client_file_find(path))) {
        (void)setenv(CLIENT_FILE_VARIABLE, path, 1);
    }
}

int unit_run_baton(const char *const arguments[UNIT_ARGUMENTS_MAX], FILE *output)
{
    const char *named = getenv(CLIENT_FILE_VARIABLE);
    char client_file[sizeof CLIENT_FILE_VARIABLE "=" + PATH_MAX];
    (void)snprintf(client_file, sizeof client_file, CLIENT_FILE_VARIABLE "=%s", named != nullptr ? named : "");
    const char *argv[1 + UNIT_ARGUMENTS_MAX + 1] = {"/proc/self/exe"};
    for (int i = 0; i < UNIT_ARGUMENTS_MAX; i++) {
        argv[1 + i] = arguments[i];
    }
    return system_run_with(argv, client_file, output);
}

int unit_check_service(const struct common *service)
{
    choose_client_file();
    const char *options[][2] = {
        {"--endpoint", service->endpoints}, {"--ca-file", service->ca_file}, {"--token-file", service->token_file}};
    char timeout[48];
    (void)snprintf(timeout, sizeof timeout, "--timeout=%llums", (unsigned long long)service->timeout_ms);
    const char *argv[UNIT_ARGUMENTS_MAX] = {"list"};
    int count = 1;
    for (size_t i = 0; i < _Countof(options); i++) {
        if (options[i][1] != nullptr) {
            argv[count++] = options[i][0];
            argv[count++] = options[i][1];
        }
    }
    argv[count] = service->timeout_ms != 0 ? timeout : nullptr;
    return unit_run_baton(argv, nullptr);
}

/* Tests the permission by renewing each lock with a fencing token that was never granted. That changes nothing, but
 * needs the same permission as running the job. */
bool unit_check_rights(const struct common *service, FILE *listing)
{
    if (fseek(listing, 0, SEEK_SET) != 0) {
        return system_fail("read", "the list of jobs");
    }
    struct baton *client;
    if (common_open(service, &client) != OPTIONS_GO_ON) {
        return false;
    }
    json_t *body = system_require(json_pack("{sI}", "token", ((json_int_t)1 << 53) - 1));
    bool is_allowed = true;
    for (char id[256]; fscanf(listing, "%255s%*[^\n]", id) == 1;) {
        char path[PATH_MAX];
        struct baton_result result;
        (void)snprintf(path, sizeof path, "/locks/%s/renew", id);
        struct baton_call call = {.method = "POST", .path = path, .body = body, .may_repeat = true};
        if (baton_call(client, &call, nullptr, &result) != BATON_OK && result.http_status != 409) {
            command_complain("the agent could not run %s: %s", id, result.text);
            is_allowed = false;
        }
    }
    json_decref(body);
    baton_close(client);
    return is_allowed;
}

static bool systemctl(const char *verb, const char *unit)
{
    if (system_run((const char *[]){"systemctl", "--quiet", verb, unit, nullptr}) != 0) {
        command_complain("systemctl %s failed: see journalctl -u " ADOPT_UNIT, verb);
        return false;
    }
    return true;
}

/* Prints `before`, `value` and `after`, with `value` escaped for use inside double quotes in a unit file. Prints
 * nothing if `value` is NULL. */
static void print_quoted(FILE *out, const char *before, const char *value, const char *after)
{
    if (value == nullptr) {
        return;
    }
    (void)fputs(before, out);
    for (; *value != 0; value++) {
        if ((unsigned char)*value < ' ' || *value == '"' || *value == '\\') {
            (void)fprintf(out, "\\x%02x", (unsigned)*value);
        } else {
            (void)fprintf(out, "%s%c", *value == '%' ? "%" : "", *value);
        }
    }
    (void)fputs(after, out);
}

/* Prints `before`, then `path` as an absolute path, and then the closing quote. Prints nothing if `path` is NULL.
 * Symbolic links are not resolved, because secrets are often rotated by changing a link. */
static void print_path(FILE *out, const char *before, const char *path)
{
    char directory[PATH_MAX];
    if (path != nullptr && path[0] != '/') {
        print_quoted(out, before, getcwd(directory, sizeof directory), "/");
        before = "";
    }
    print_quoted(out, before, path, "\"\n");
}

static char *unit_render(const struct common *service)
{
    char program[PATH_MAX];
    char *text = nullptr;
    size_t len;
    FILE *out = system_require(open_memstream(&text, &len));
    (void)fputs("# Written by baton adopt. Change it with: systemctl edit " ADOPT_UNIT "\n"
                "[Unit]\nDescription=baton agent for the lines moved from cron\nWants=network-online.target\n"
                "After=network-online.target nss-user-lookup.target remote-fs.target batond.service\n\n[Service]\n",
                out);
    print_quoted(out, "ExecStart=\"", realpath("/proc/self/exe", program),
                 "\" agent --crontab " ADOPT_DIRECTORY " --system --set output=labelled\n");
    print_quoted(out, "Environment=\"BATON_ENDPOINT=", service->endpoints, "\"\n");
    print_quoted(out, "Environment=\"BATON_HOLDER=", service->holder, "\"\n");
    print_quoted(out, "Environment=\"BATON_PREFIX=", getenv("BATON_PREFIX"), "\"\n");
    if (!text_is_same(getenv(CLIENT_FILE_VARIABLE), CLIENT_FILE_SYSTEM)) {
        print_quoted(out, "Environment=\"" CLIENT_FILE_VARIABLE "=", getenv(CLIENT_FILE_VARIABLE), "\"\n");
    }
    print_path(out, "Environment=\"BATON_CA_FILE=", service->ca_file);
    print_path(out, "Environment=\"BATON_TOKEN_FILE=", service->token_file);
    (void)fputs("Type=exec\nExecReload=/bin/sh -c 'kill -HUP $MAINPID'\nStateDirectory=baton-cron\n"
                "KillMode=process\nKillSignal=SIGUSR1\nTimeoutStopSec=infinity\nDelegate=yes\n"
                "Restart=on-failure\nRestartSec=5\n\n[Install]\nWantedBy=multi-user.target\n",
                out);
    return system_require(fclose(out) == 0 ? text : nullptr);
}

static bool await_agent(void)
{
    for (int waited_s = 0; waited_s < STARTUP_S; waited_s++) {
        (void)sleep(1);
        if (!systemctl("is-active", ADOPT_UNIT)) {
            return false;
        }
        if (receipt_has_agent()) {
            return true;
        }
    }
    command_complain("the agent has not started within %d s: see journalctl -u " ADOPT_UNIT, STARTUP_S);
    return false;
}

bool unit_start(const struct common *service)
{
    char archive[PATH_MAX];
    if (system_find_archive(archive) && strcmp(archive, SYSTEM_PREFIX) != 0) {
        command_complain("the unit would depend on the unpacked archive: run %s/baton setup, and use " SYSTEM_PREFIX
                         "/bin/baton",
                         archive);
        return false;
    }
    struct stat status;
    char *old = system_read(UNIT_FILE, &status);
    char *text = unit_render(service);
    bool is_new = old == nullptr;
    bool is_same = !is_new && strcmp(old, text) == 0 && receipt_has_agent();
    bool is_started = system_write(UNIT_FILE, text, &(struct stat){.st_mode = 0644}) &&
                      systemctl("daemon-reload", nullptr) && systemctl("enable", ADOPT_UNIT) &&
                      systemctl(is_same ? "start" : "restart", ADOPT_UNIT) && await_agent();
    free(old);
    free(text);
    if (!is_started && is_new) {
        (void)unit_remove();
    }
    return is_started;
}

bool unit_reload(void)
{
    return system_has_systemd() && system_run((const char *[]){"systemctl", "is-active", ADOPT_UNIT, nullptr}) == 0 &&
           systemctl("reload", ADOPT_UNIT);
}

bool unit_remove(void)
{
    return access(UNIT_FILE, F_OK) != 0 || !system_has_systemd() ||
           (systemctl("stop", ADOPT_UNIT) && systemctl("disable", ADOPT_UNIT) &&
            (unlink(UNIT_FILE) == 0 || system_fail("remove", UNIT_FILE)) && systemctl("daemon-reload", nullptr));
}
