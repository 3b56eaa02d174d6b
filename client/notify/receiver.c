#include "notify/receiver.h"

#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/param.h>

#include "base/clock.h"
#include "lib/client.h"

bool receiver_is_configured(const struct receiver *receiver)
{
    return receiver->url_file != nullptr || receiver->command != nullptr;
}

bool receiver_is_ready(const struct receiver *receiver, uint64_t now_ms)
{
    return receiver_is_configured(receiver) && !receiver->is_busy && now_ms >= receiver->retry_ms;
}

const struct message_format *receiver_format(struct receiver *receiver)
{
    char url[SECRET_BYTES_MAX + 1];
    if (receiver->url_file != nullptr && !receiver->has_format && webhook_read_url(receiver, url)) {
        receiver->format.body = body_format_of_url(url);
    }
    explicit_bzero(url, sizeof url);
    return &receiver->format;
}

static void *receiver_send(void *context)
{
    struct receiver *receiver = context;
    (receiver->command != nullptr ? shell_send : webhook_send)(receiver);
    atomic_store(&receiver->is_done, true);
    (void)eventfd_write(receiver->done_fd, 1);
    return nullptr;
}

void receiver_start(struct receiver *receiver, struct message message, int done_fd)
{
    receiver->message = message;
    receiver->attempt = (struct attempt){0};
    receiver->done_fd = done_fd;
    receiver->is_busy = true;
    atomic_store(&receiver->is_done, false);
    if (!client_start_thread(&receiver->thread, receiver_send, receiver)) {
        abort();
    }
}

uint64_t receiver_back_off_ms(uint64_t failures, uint64_t retry_after_ms)
{
    uint64_t back_off_ms = (uint64_t)RETRY_FIRST_MS << MIN(failures - 1, 16);
    return MAX(MIN(back_off_ms, RETRY_MAX_MS), MIN(retry_after_ms, RETRY_AFTER_MAX_MS));
}

bool receiver_finish(struct receiver *receiver)
{
    (void)pthread_join(receiver->thread, nullptr);
    const struct attempt *attempt = &receiver->attempt;
    message_close(&receiver->message);
    receiver->is_busy = false;
    receiver->failures = attempt->is_accepted ? 0 : receiver->failures + 1;
    /* Halve the size limit after each message that is refused as too large. If the shortest message is refused too, its
     * length was not the reason, so return to the full size. */
    if (attempt->is_accepted ||
        (attempt->is_too_large && message_text_limit(&receiver->format) == MESSAGE_SHORTEST_BYTES)) {
        receiver->format.halvings = 0;
    } else if (attempt->is_too_large) {
        receiver->format.halvings++;
    }
    if (!attempt->is_accepted) {
        receiver->retry_ms = clock_boot_ms() + receiver_back_off_ms(receiver->failures, attempt->retry_after_ms);
    }
    return attempt->is_accepted;
}
