/* Built against an installed libbaton, as a user would. */
#include <baton.h>
#include <stdio.h>

int main(void)
{
    struct baton_options options = {.endpoints = "http://127.0.0.1:1", .holder = "a", .timeout_ms = 100};
    struct baton_request request = {.schedule = "s", .ttl_ms = 60000};
    struct baton *client = NULL;
    struct baton_lock *lock = NULL;
    if (baton_open(&options, &client, NULL) == BATON_OK &&
        baton_acquire(client, &request, &lock, NULL) == BATON_UNAVAILABLE) {
        puts("lock service unavailable");
    }
    baton_close(client);
    return 0;
}
