/* token_expiry: the check runs for every authenticated request, so its log lines are limited to one an hour for each
 * API token and client address. The warning before a token expires and the rejection afterwards are limited separately,
 * so a recent warning doesn't suppress the line about a rejection. */
#include "service/token_expiry.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "base/checksum.h"
#include "core/model/instant.h"
#include "service/response.h"
#include "service/service_private.h"

#define WARNING_PERIOD_MS (30 * 86400000LL)

enum { LOG_INTERVAL_MS = 3600000, PROBES = 16 };

/* Records a use. Returns false if it must not be logged: it was logged recently, or there is no free slot for it. */
static bool log_admit(struct token_expiry_log *log, struct logged_use use, uint64_t now_ms)
{
    struct logged_use *vacant = nullptr;
    for (size_t i = 0; i < PROBES; i++) {
        struct logged_use *slot = &log->uses[(use.hash + i) % LIMIT_TOKEN_ADDRESSES];
        if (slot->until_ms <= now_ms) {
            vacant = slot;
        } else if (slot->hash == use.hash) {
            return false;
        }
    }
    if (vacant != nullptr) {
        *vacant = use;
    }
    return vacant != nullptr;
}

static void log_use(const struct request *request, const char *expires, bool has_expired)
{
    struct service *service = request->service;
    uint8_t address[HTTP_ADDRESS_BYTES];
    exchange_client_address(request->exchange, address);
    uint64_t seed = checksum_64_seeded(request->token->digest, TOKEN_DIGEST_BYTES, has_expired ? 1 : 0);
    uint64_t now_ms = loop_mono_ms(service->options.loop);
    const struct logged_use use = {checksum_64_seeded(address, sizeof address, seed), now_ms + LOG_INTERVAL_MS};
    if (log_admit(&service->token_expiry_log, use, now_ms)) {
        char client[INET6_ADDRSTRLEN] = "";
        static const uint8_t mapped[12] = {[10] = 0xff, [11] = 0xff};
        bool is_v4 = memcmp(address, mapped, sizeof mapped) == 0;
        (void)inet_ntop(is_v4 ? AF_INET : AF_INET6, is_v4 ? address + sizeof mapped : address, client, sizeof client);
        log_warning(service->options.log, has_expired ? "expired token rejected" : "token in use expires soon",
                    LOG_SLICE("token", request->token->permit.name), LOG_TEXT("expires", expires),
                    LOG_TEXT("client", client));
    }
}

bool token_expiry_check(struct request *request)
{
    int64_t expires_ms = request->token->expires_ms;
    int64_t wall_ms = loop_wall_ms(request->service->options.loop);
    if (wall_ms < expires_ms - WARNING_PERIOD_MS) {
        return true;
    }
    bool has_expired = wall_ms >= expires_ms;
    char expires[INSTANT_TEXT_BYTES];
    instant_render(expires_ms / 1000, expires);
    log_use(request, expires, has_expired);
    if (has_expired) {
        char detail[128];
        (void)snprintf(detail, sizeof detail, "The API token expired at %s. Install a current token or bundle.",
                       expires);
        request_refuse(request, API_UNAUTHENTICATED, detail);
    }
    return !has_expired;
}
