/* Changing anything here changes ids: see crontab_schedule_id. */
#include <inttypes.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "crontab/crontab.h"

#define NAME_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-"

enum { PROGRAM_BYTES = 32 };

uint64_t crontab_hash(uint64_t hash, const char *text)
{
    do {
        hash = (hash ^ (unsigned char)*text) * UINT64_C(0x100000001b3);
    } while (*text++ != 0);
    return hash;
}

static uint64_t hash_job(const struct crontab_item *job)
{
    uint64_t hash = crontab_hash(CRONTAB_HASH_START, job->timetable);
    return crontab_hash(crontab_hash(hash, job->user != NULL ? job->user : ""), job->command);
}

/* `words` have a space before and after each. */
static bool is_among(const char *word, size_t len, const char *words)
{
    char needle[16];
    return len + 3 <= sizeof needle && snprintf(needle, sizeof needle, " %.*s ", (int)len, word) > 0 &&
           strstr(words, needle) != NULL;
}

/* The first word that says what the line does, as run-parts does in "cd / && run-parts /etc/cron.hourly". */
static const char *find_program(const char *at, size_t *len)
{
    for (;;) {
        at += strspn(at, " \t;&|(){}!\"'");
        *len = strcspn(at, " \t;&|()<>\"'%");
        if (is_among(at, *len, " test [ [[ cd command sleep . source export umask set ")) {
            at += strcspn(at, ";&|");
        } else if (is_among(at, *len, " if then exec ") || memchr(at, '=', *len) != NULL) {
            at += *len;
        } else {
            return at;
        }
    }
}

static void name_program(const char *command, char name[PROGRAM_BYTES])
{
    size_t len;
    const char *program = find_program(command, &len);
    size_t used = 0;
    for (size_t i = 0; i < len; i++) {
        if (program[i] == '/') {
            used = 0;
        } else if (used + 1 < PROGRAM_BYTES && strchr(NAME_CHARACTERS, program[i]) != NULL) {
            name[used++] = program[i];
        }
    }
    name[used] = 0;
}

void crontab_schedule_id(const struct crontab_item *job, char id[CRONTAB_ID_BYTES])
{
    uint64_t hash = hash_job(job);
    char program[PROGRAM_BYTES];
    name_program(job->command, program);
    int len = snprintf(id, CRONTAB_ID_BYTES, "cron.%s-%012" PRIx64, program[0] != 0 ? program : "job",
                       (hash ^ hash >> 48) & UINT64_C(0xffffffffffff));
    if (job->repeats > 0) {
        (void)snprintf(id + len, CRONTAB_ID_BYTES - (size_t)len, "-%d", job->repeats + 1);
    }
}
