/* Makes guarded calls with libbaton for ../package_calls.py, which describes the protocol. */
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

#include "baton.h"

enum { MAX_AT_ONCE = 100 };

/* Calls in a row. A client belongs to one thread, so each row has its own. */
struct row {
    struct baton *client;
    pthread_t thread;
    const char *prefix;
    unsigned long first, calls, step, ran;
};

static void require(bool condition)
{
    if (!condition) {
        abort();
    }
}

static void on_event(void *context, struct baton_lock *lock, enum baton_event event, const struct baton_result *result)
{
    (void)context, (void)lock, (void)result;
    require(event == BATON_RENEWED);
}

static void *row_run(void *argument)
{
    struct row *row = argument;
    char schedule[BATON_NAME_MAX + 1];
    const struct baton_timetable timetable = {.cron = getenv("CRON"), .timezone = "UTC"};
    struct baton_request request = {.schedule = schedule, .ttl_ms = 60000};
    if (timetable.cron != nullptr) {
        request.timetable = &timetable;
        request.occurrence = BATON_FIRING;
    }
    const struct baton_options options = {.endpoints = getenv("BATON_ENDPOINT"), .ca_file = getenv("BATON_CA_FILE")};
    require(row->client != nullptr || baton_open(&options, &row->client, nullptr) == BATON_OK);
    for (unsigned long number = row->first; number < row->calls; number += row->step) {
        (void)snprintf(schedule, sizeof schedule, "%s.%lu", row->prefix, number);
        struct baton_lock *lock = nullptr;
        struct baton_result result;
        if (baton_acquire(row->client, &request, &lock, &result) != BATON_OK) {
            require(result.http_status == 409);
            continue;
        }
        require(baton_keep(lock, on_event, nullptr) == BATON_OK);
        row->ran++;
        require(baton_report(lock, &(struct baton_ending){.outcome = BATON_SUCCEEDED}, nullptr) == BATON_OK);
    }
    return nullptr;
}

int main(void)
{
    static struct row rows[MAX_AT_ONCE];
    static char prefix[64];
    char calls[16];
    char at_once[16];
    while (scanf("%63s %15s %15s", prefix, calls, at_once) == 3) {
        const unsigned long count = strtoul(at_once, nullptr, 10);
        require(count <= MAX_AT_ONCE);
        for (unsigned long i = 0; i < count; i++) {
            rows[i] = (struct row){.client = rows[i].client,
                                   .prefix = prefix,
                                   .first = i,
                                   .calls = strtoul(calls, nullptr, 10),
                                   .step = count};
            require(pthread_create(&rows[i].thread, nullptr, row_run, &rows[i]) == 0);
        }
        unsigned long ran = 0;
        for (unsigned long i = 0; i < count; i++) {
            require(pthread_join(rows[i].thread, nullptr) == 0);
            ran += rows[i].ran;
        }
        (void)printf("%lu\n", ran);
        (void)fflush(stdout);
    }
    for (size_t i = 0; i < MAX_AT_ONCE; i++) {
        baton_close(rows[i].client);
    }
    return 0;
}
