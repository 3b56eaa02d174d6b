#include "cli/cmd/synonyms.h"

#include <stdio.h>
#include <string.h>

static const struct {
    const char *program;
    const char *words; /* each has a space before and after it */
    const char *meant;
} synonyms[] = {
    {"baton", " jobs job ps top overview info problems alerts ", "baton status"},
    {"baton", " unlock ", "baton release, or baton revoke for another host's lock"},
    {"baton", " lock mutex elect ", "baton run, or baton acquire"},
    {"baton", " locks leases lease sessions session ", "baton list"},
    {"baton", " ls ", "baton status for jobs, or baton list for locks"},
    {"baton", " get describe inspect ", "baton status JOB, or baton show for a lock"},
    {"baton", " exec flock ", "baton run"},
    {"baton", " start rerun retry restart fire ", "baton trigger"},
    {"baton", " kill cancel abort terminate ", "baton stop"},
    {"baton", " disable suspend hold ", "baton pause"},
    {"baton", " enable unpause unsuspend continue ", "baton resume"},
    {"baton", " silence mute snooze ", "baton ack"},
    {"baton", " unsilence unmute ", "baton unack"},
    {"baton", " cordon maint maintenance ", "baton drain"},
    {"baton", " uncordon ", "baton undrain"},
    {"baton", " extend refresh keepalive keep-alive ", "baton renew"},
    {"baton", " rm remove del delete ", "baton schedule rm"},
    {"baton", " add create set put edit ", "baton schedule set, or baton agent"},
    {"baton", " schedules -l ", "baton schedule list"},
    {"baton", " timers list-timers upcoming ", "baton next"},
    {"baton", " cron crontab import ", "baton agent --crontab, or baton adopt"},
    {"baton", " daemon worker ", "baton agent"},
    {"baton", " check validate lint test ", "baton agent --check"},
    {"baton", " tail output ", "baton logs"},
    {"baton", " event events monitor ", "baton watch"},
    {"baton", " agents workers ", "baton hosts"},
    {"baton", " members peers leader operator ", "baton cluster"},
    {"baton", " node nodes ", "baton cluster, or baton hosts"},
    {"baton", " endpoint ping ", "baton health"},
    {"baton", " snapshot save dump ", "baton backup"},
    {"baton", " restore ", "batond restore"},
    {"baton", " recover ", "batond recover"},
    {"baton", " serve server ", "batond"},
    {"baton", " join ", "batond --join"},
    {"baton", " leave force-leave ", "baton member rm"},
    {"baton", " acl auth user role ", "baton token"},
    {"baton", " version -v ", "baton --version"},
    {"baton schedule", " add create put edit update ", "baton schedule set"},
    {"baton schedule", " show describe info ", "baton schedule get"},
    {"baton schedule", " remove del ", "baton schedule rm"},
    {"baton group", " add create put edit update ", "baton group set"},
    {"baton group", " show describe info ", "baton group get"},
    {"baton group", " remove del delete ", "baton group rm"},
    {"baton host", " list ls get show status ", "baton hosts"},
    {"baton host", " remove del delete ", "baton host rm"},
    {"baton host", " add ", "baton bundle add-host"},
    {"baton member", " list ls get show status ", "baton cluster"},
    {"baton member", " remove del delete leave ", "baton member rm"},
    {"baton member", " add join ", "baton bundle add-node, or batond --join"},
    {"baton token", " add create generate ", "baton token new"},
};

const char *synonym_find(const char *program, const char *word)
{
    char spaced[64];
    (void)snprintf(spaced, sizeof spaced, " %.60s ", word);
    for (size_t i = 0; i < _Countof(synonyms); i++) {
        if (strcmp(synonyms[i].program, program) == 0 && strcasestr(synonyms[i].words, spaced) != nullptr) {
            return synonyms[i].meant;
        }
    }
    return nullptr;
}
