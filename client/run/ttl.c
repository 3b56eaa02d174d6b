#include "run/ttl.h"

#include <string.h>
#include <sys/param.h>

#include "lib/result.h"

static uint64_t at_least_stoppable(const struct run_options *options, uint64_t ttl_ms)
{
    uint64_t least_ms = spec_least_ttl_ms(&options->spec);
    return ttl_ms > least_ms ? ttl_ms : least_ms;
}

/* An upgrade must outlast an outage. A dead host keeps its turn for this long anyway if it dies in its reboot. */
static uint64_t default_with_reboot_ms(const struct spec *spec)
{
    uint64_t usual_ms = spec->estimate_ms != 0 ? spec->estimate_ms + spec->margin_ms : RUN_TTL_MS;
    return MAX(usual_ms, spec->verify_timeout_ms + spec->margin_ms);
}

/* A takeover waits for the TTL, so with --attempts a policy's shorter estimate is worth the extra request that it costs to
 * learn that there is none. */
static uint64_t default_ms(const struct run_options *options)
{
    if (options->spec.reboot_if != NULL) {
        return at_least_stoppable(options, default_with_reboot_ms(&options->spec));
    }
    if (options->spec.estimate_ms != 0) {
        return options->spec.has_margin
                   ? at_least_stoppable(options, options->spec.estimate_ms + options->spec.margin_ms)
                   : 0;
    }
    bool has_default = run_options_serve_firing(options) || options->spec.is_rolling;
    return has_default && options->spec.attempts <= 1 ? at_least_stoppable(options, RUN_TTL_MS) : 0;
}

struct ttl ttl_choose(const struct run_options *options)
{
    if (options->spec.ttl_ms != 0) {
        return (struct ttl){.ms = options->spec.ttl_ms};
    }
    bool may_adapt = run_options_serve_firing(options) || options->spec.is_rolling || options->kubernetes_job != NULL;
    return (struct ttl){.ms = default_ms(options), .may_adapt = may_adapt};
}

bool ttl_adapt(struct ttl *ttl, const struct run_options *options, const struct acquire_reply *refusal)
{
    const struct baton_result *result = &refusal->result;
    uint64_t ttl_ms = 0;
    if (!ttl->may_adapt || result->status != BATON_REFUSED) {
        return false;
    }
    if (ttl->ms == 0 && result_has_string(refusal->response, "field", "ttl_ms")) {
        ttl->ms = at_least_stoppable(options, RUN_TTL_MS);
        return true;
    }
    if (strcmp(result->code, "ttl_too_short") == 0) {
        ttl_ms = result->minimum_ms;
    } else if (strcmp(result->code, "ttl_too_long") == 0 && ttl->ms != 0) {
        (void)result_number(refusal->response, "maximum_ms", &ttl_ms);
    }
    if (ttl_ms == 0) {
        return false;
    }
    *ttl = (struct ttl){.ms = ttl_ms};
    return true;
}
