/* A granted lock: its memory, its renewal and its deadline, which is the time until which the job may rely on the
 * lock. */
#include "lib/lock.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "lib/call.h"
#include "lib/client.h"
#include "lib/result.h"

enum { PAGE_SLOTS = 510 }; /* makes `struct deadline_page` 4 KiB */

struct deadline_page {
    uint64_t n_taken;
    uint64_t n_references; /* one for each lock, and one for the client while this is its current page */
    _Atomic uint64_t slots[PAGE_SLOTS];
};

_Atomic uint64_t *deadline_page_take(struct deadline_page **current)
{
    if (*current == NULL || (*current)->n_taken == PAGE_SLOTS) {
        struct deadline_page *fresh =
            mmap(NULL, sizeof *fresh, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
        if (fresh == MAP_FAILED) {
            return NULL;
        }
        fresh->n_references = 1;
        deadline_page_drop(*current);
        *current = fresh;
    }
    struct deadline_page *page = *current;
    page->n_references++;
    return &page->slots[page->n_taken++];
}

void deadline_page_drop(struct deadline_page *page)
{
    if (page != NULL && --page->n_references == 0) {
        (void)munmap(page, sizeof *page);
    }
}

struct baton_lock *lock_allocate(struct baton *client)
{
    struct baton_lock *lock = calloc(1, sizeof *lock);
    if (lock == NULL) {
        return NULL;
    }
    lock->deadline_ns = deadline_page_take(&client->deadline_page);
    if (lock->deadline_ns == NULL) {
        free(lock);
        return NULL;
    }
    lock->deadline_page = client->deadline_page;
    return lock;
}

bool lock_read(const json_t *answer, const char *schedule, const char *holder, struct lock_terms *terms)
{
    return result_has_string(answer, "schedule_id", schedule) && result_has_string(answer, "holder", holder) &&
           result_number(answer, "token", &terms->token) && terms->token > 0 &&
           result_number(answer, "ttl_ms", &terms->ttl_ms) && terms->ttl_ms > 0 &&
           result_number(answer, "remaining_ms", &terms->remaining_ms);
}

/* Updates the lock's deadline after a renewal, and returns the renewal's final status. A renewal without a response may
 * still have taken effect, so the deadline can move earlier (see deadline_in_doubt). A response that describes another
 * lock counts as no response. */
static enum baton_status take_renewal(struct baton_lock *lock, const json_t *answer, struct deadline_terms *terms,
                                      struct baton_result *result, enum baton_status status)
{
    struct lock_terms got;
    if (status == BATON_OK && lock_read(answer, lock->schedule, lock->client->holder, &got) &&
        got.token == lock->token) {
        terms->remaining_ms = got.remaining_ms;
        lock->sent_ns = terms->first_sent_ns;
        atomic_store(lock->deadline_ns, deadline_of(terms));
        return BATON_OK;
    }
    if (status == BATON_OK) {
        status = result_set(result, BATON_UNAVAILABLE, "the response isn't a renewal of this lock");
    }
    if (status == BATON_UNAVAILABLE && terms->first_sent_ns != 0) {
        atomic_store(lock->deadline_ns, deadline_in_doubt(atomic_load(lock->deadline_ns), terms));
    }
    return status;
}

enum baton_status lock_renew(struct baton_lock *lock, struct baton *client, uint64_t ttl_ms, uint64_t timeout_ms,
                             json_t **answer, struct baton_result *result)
{
    char path[sizeof "/locks//renew" + BATON_NAME_MAX];
    (void)snprintf(path, sizeof path, "/locks/%s/renew", lock->schedule);
    ttl_ms = ttl_ms != 0 ? ttl_ms : lock->ttl_ms;
    json_t *body = json_pack("{s:I,s:I}", "token", (json_int_t)lock->token, "ttl_ms", (json_int_t)ttl_ms);
    struct baton_call call = {.method = "POST",
                              .path = path,
                              .body = body,
                              .timeout_ms = timeout_ms,
                              .may_repeat = true,
                              .is_for_held_lock = true};
    *answer = NULL;
    enum baton_status status = body != NULL ? baton_call(client, &call, answer, result)
                                            : result_set(result, BATON_INVALID, "no memory for a renewal");
    json_decref(body);
    struct deadline_terms terms = {
        .first_sent_ns = call.first_sent_ns,
        .last_sent_ns = call.last_sent_ns,
        .ttl_ms = ttl_ms,
        .grace_ms = lock->grace_ms,
    };
    return take_renewal(lock, *answer, &terms, result, status);
}

bool lock_is_revoked(const json_t *refusal)
{
    return result_has_string(json_object_get(refusal, "run"), "outcome", "revoked");
}

bool lock_is_still_reserved(const struct baton_lock *lock, const json_t *refusal)
{
    return lock_is_revoked(refusal) && result_has_string(refusal, "holder", lock->client->holder);
}

enum baton_status baton_renew(struct baton_lock *lock, uint64_t ttl_ms, struct baton_result *result)
{
    if (lock->keeper != NULL) {
        return result_set(result, BATON_INVALID, "this lock is already being renewed in the background");
    }
    if (ttl_ms > DEADLINE_MS_MAX) {
        return result_set(result, BATON_INVALID, "ttl_ms: at most 2^53");
    }
    json_t *answer;
    enum baton_status status = lock_renew(lock, lock->client, ttl_ms, 0, &answer, result);
    if (status == BATON_REFUSED && result_has_string(answer, "code", "lock_lost") &&
        !lock_is_still_reserved(lock, answer)) {
        atomic_store(lock->deadline_ns, 0);
    }
    json_decref(answer);
    return status;
}

void baton_forget(struct baton_lock *lock)
{
    if (lock == NULL || lock->client->process != getpid()) {
        return; /* a forked child has no renewal thread to join, and its memory is freed when it exits */
    }
    keeper_close(lock->keeper);
    struct baton_lock **at = &lock->client->locks;
    while (*at != lock) {
        at = &(*at)->next;
    }
    *at = lock->next;
    deadline_page_drop(lock->deadline_page);
    free(lock);
}

uint64_t baton_lock_left_ms(const struct baton_lock *lock)
{
    return deadline_left_ms(atomic_load(lock->deadline_ns), deadline_now_ns());
}

uint64_t baton_lock_deadline_ns(const struct baton_lock *lock)
{
    return atomic_load(lock->deadline_ns);
}

uint64_t baton_lock_token(const struct baton_lock *lock)
{
    return lock->token;
}

const char *baton_lock_occurrence(const struct baton_lock *lock)
{
    return lock->occurrence[0] != 0 ? lock->occurrence : NULL;
}

const char *baton_lock_planned_at(const struct baton_lock *lock)
{
    return result_nonempty(lock->planned_at);
}
