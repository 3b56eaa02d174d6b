/* Holds a lock with background renewal, and prints one line for each change:
 *
 *   hold ENDPOINTS HOLDER SCHEDULE TTL_MS [observe|wait]
 *
 * With `wait`, it waits up to a minute for the lock. It prints "granted TOKEN", and then "EVENT LEFT_MS" for each
 * event. When standard input ends, it releases the lock and prints "released STATUS CODE". */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "baton.h"

static void on_log(void *context, enum baton_level level, const char *line)
{
    (void)context;
    (void)fprintf(stderr, "%d %s\n", (int)level, line);
}

static void on_event(void *context, struct baton_lock *lock, enum baton_event event, const struct baton_result *result)
{
    static const char *const names[] = {"lost", "revoked", "near", "over", "renewed"};
    (void)context;
    (void)result;
    printf("%s %llu\n", names[event], (unsigned long long)baton_lock_left_ms(lock));
}

int main(int argc, char **argv)
{
    if (argc < 5) {
        return 64;
    }
    (void)setvbuf(stdout, NULL, _IOLBF, 0);
    struct baton_options options = {.endpoints = argv[1], .holder = argv[2], .timeout_ms = 3000, .log = on_log};
    const char *how = argc > 5 ? argv[5] : "";
    struct baton_request request = {
        .schedule = argv[3], .ttl_ms = strtoull(argv[4], NULL, 10), .wait_ms = strcmp(how, "wait") == 0 ? 60000 : 0};
    struct baton *client = NULL;
    struct baton_lock *lock = NULL;
    struct baton_result result;
    if (baton_open(&options, &client, &result) != BATON_OK ||
        baton_acquire(client, &request, &lock, &result) != BATON_OK) {
        printf("refused %d %s\n", (int)result.status, result.text);
        baton_close(client);
        return 1;
    }
    printf("granted %llu\n", (unsigned long long)baton_lock_token(lock));
    enum baton_status kept =
        strcmp(how, "observe") == 0 ? baton_observe(lock, on_event, NULL) : baton_keep(lock, on_event, NULL);
    char byte = 0;
    while (kept == BATON_OK && read(STDIN_FILENO, &byte, 1) > 0) {
    }
    (void)baton_release(lock, BATON_SUCCEEDED, &result);
    printf("released %d %s\n", (int)result.status, result.code);
    baton_close(client);
    return kept == BATON_OK ? 0 : 1;
}
