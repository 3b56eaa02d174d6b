#include "agent/config/unit.h"

#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/sandbox.h"

#define PACKAGED_FILE "/etc/baton/agent.yaml"
#define PACKAGED_UNIT "/lib/systemd/system/baton-agent.service"
#define DROP_INS      "/etc/systemd/system/baton-agent.service.d/*.conf"

bool unit_is_elsewhere(const struct config *config)
{
    return getenv("STATE_DIRECTORY") == nullptr && strcmp(config->path, PACKAGED_FILE) == 0 &&
           (access(PACKAGED_UNIT, F_OK) == 0 || access("/usr/local" PACKAGED_UNIT, F_OK) == 0);
}

/* Whether the last assignment to KEY in the unit's drop-in files is `setting`, which has the form "KEY=value". */
static bool drop_ins_set(const char *setting)
{
    glob_t files = {0};
    size_t key_len = strcspn(setting, "=") + 1;
    bool is_set = false;
    (void)glob(DROP_INS, 0, nullptr, &files);
    for (size_t i = 0; i < files.gl_pathc; i++) {
        FILE *file = fopen(files.gl_pathv[i], "re");
        if (file == nullptr) {
            continue;
        }
        for (char line[256]; fgets(line, sizeof line, file) != nullptr;) {
            line[strcspn(line, " \r\n")] = 0;
            is_set = strncmp(line, setting, key_len) == 0 ? strcmp(line, setting) == 0 : is_set;
        }
        (void)fclose(file);
    }
    globfree(&files);
    return is_set;
}

bool unit_is_root(void)
{
    return drop_ins_set("User=root");
}

/* For the packaged unit to allow set-user-ID programs, its drop-in files must turn off both settings, because for a
 * user other than root, SystemCallFilter= implies NoNewPrivileges. */
bool unit_blocks_setuid(const struct config *config)
{
    return unit_is_elsewhere(config) ? !drop_ins_set("NoNewPrivileges=no") || !drop_ins_set("SystemCallFilter=")
                                     : sandbox_is_active();
}
