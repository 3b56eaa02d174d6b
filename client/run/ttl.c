/* Chooses the TTL that `baton run` requests. The *margin* is added to the estimate for safety. */
#include "run/ttl.h"

#include <string.h>
#include <sys/param.h>

#include "lib/result.h"

static uint64_t at_least_stoppable(const struct run_options *options, uint64_t ttl_ms)
{
    uint64_t least_ms = spec_least_ttl_ms(&options->spec);
    return ttl_ms > least_ms ? ttl_ms : least_ms;
}

/* Without --ttl, a job with `reboot_if` gets a TTL of at least `verify_timeout` plus the margin. Its command is
 * typically a system upgrade, which should not be stopped because an outage of the service prevents renewals. The long
 * TTL costs little: a host that dies during its reboot keeps the job's other hosts waiting for that long anyway. */
static uint64_t default_with_reboot_ms(const struct spec *spec)
{
    uint64_t usual_ms = spec->estimate_ms != 0 ? spec->estimate_ms + spec->margin_ms : RUN_TTL_MS;
    return MAX(usual_ms, spec->verify_timeout_ms + spec->margin_ms);
}

/* Returns the TTL to request without --ttl, or 0 to let the service compute it from the estimate.
 *
 * With several --attempts and no --estimate, the result is 0 rather than RUN_TTL_MS. Another host can take over from a
 * dead one only when the TTL has passed, and the estimate in the schedule's policy may give a shorter TTL. If the
 * policy has no estimate, that costs one extra request (see `ttl_adapt`). */
static uint64_t default_ms(const struct run_options *options)
{
    if (options->spec.reboot_if != nullptr) {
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
    bool may_adapt =
        run_options_serve_firing(options) || options->spec.is_rolling || options->kubernetes_job != nullptr;
    return (struct ttl){.ms = default_ms(options), .may_adapt = may_adapt};
}

bool ttl_adapt(struct ttl *ttl, const struct run_options *options, const struct acquire_reply *refusal)
{
    const struct baton_result *result = &refusal->result;
    uint64_t ttl_ms = 0;
    bool is_too_long = strcmp(result->code, "ttl_too_long") == 0;
    bool may_change = ttl->may_adapt || (ttl->may_shorten && is_too_long);
    if (!may_change || result->status != BATON_REFUSED) {
        return false;
    }
    if (ttl->ms == 0 && result_has_string(refusal->response, "field", "ttl_ms")) {
        ttl->ms = at_least_stoppable(options, RUN_TTL_MS);
        return true;
    }
    if (strcmp(result->code, "ttl_too_short") == 0) {
        ttl_ms = result->minimum_ms;
    } else if (is_too_long && ttl->ms != 0) {
        (void)result_number(refusal->response, "maximum_ms", &ttl_ms);
    }
    if (ttl_ms == 0) {
        return false;
    }
    *ttl = (struct ttl){.ms = ttl_ms};
    return true;
}
