#include "codec/wire.h"

SAME_NUMBER(MEMBERSHIP_NONE, WIRE__MEMBERSHIP__MEMBERSHIP_NONE);
SAME_NUMBER(MEMBERSHIP_ACTIVE, WIRE__MEMBERSHIP__MEMBERSHIP_ACTIVE);
SAME_NUMBER(MEMBERSHIP_GHOST, WIRE__MEMBERSHIP__MEMBERSHIP_GHOST);

static bool optional_name_is_valid(struct slice name)
{
    return !slice_is_present(name) || name_is_valid(name);
}

/* ---- constraints ---- */

Wire__Constraints *constraints_to_wire(const struct constraints *constraints, bool is_present, Wire__Constraints *wire)
{
    if (!is_present) {
        return NULL;
    }
    wire__constraints__init(wire);
    WIRE_SET_BYTES(wire, job, constraints->job);
    WIRE_SET_BYTES(wire, group, constraints->group);
    WIRE_SET_BYTES(wire, after, constraints->after);
    WIRE_SET(wire, pause_ms, constraints->pause_ms);
    WIRE_SET(wire, parallel, constraints->parallel);
    WIRE_SET(wire, halts, constraints->halts);
    return wire;
}

struct constraints constraints_from_wire(struct wire_reader *reader, const Wire__Constraints *wire)
{
    if (wire == NULL) {
        return (struct constraints){0};
    }
    reader_expect_known(reader, &wire->base);
    return (struct constraints){
        .job = wire_optional(wire->has_job, wire->job),
        .group = wire_optional(wire->has_group, wire->group),
        .after = wire_optional(wire->has_after, wire->after),
        .pause_ms = wire->pause_ms,
        .parallel = wire->parallel,
        .halts = wire->halts != 0,
    };
}

bool constraints_are_valid(const struct constraints *constraints)
{
    bool valid = optional_name_is_valid(constraints->job) && optional_name_is_valid(constraints->group);
    struct slice rest = constraints->after;
    struct slice parent;
    for (size_t n = 0; valid && rest.len > 0; n++) {
        valid = n < LIMIT_PARENTS && lines_next(&rest, &parent) && name_is_valid(parent);
    }
    return valid;
}

/* ---- parents ---- */

Wire__ParentFacts *parent_facts_to_wire(const struct parent_facts *facts, Wire__ParentFacts *wire)
{
    if (facts->hash == 0) {
        return NULL;
    }
    wire__parent_facts__init(wire);
    wire->hash = facts->hash;
    wire->at_s = facts->at_s;
    wire->instants_s = (int64_t *)facts->instants_s; /* only read */
    wire->n_instants_s = LIMIT_PARENTS;
    while (wire->n_instants_s > 0 && facts->instants_s[wire->n_instants_s - 1] == 0) {
        wire->n_instants_s--;
    }
    return wire;
}

struct parent_facts parent_facts_from_wire(struct wire_reader *reader, const Wire__ParentFacts *wire)
{
    if (wire == NULL || !reader_expect(reader, wire->hash != 0 && wire->n_instants_s <= LIMIT_PARENTS, ERROR_INVALID)) {
        return (struct parent_facts){0};
    }
    reader_expect_known(reader, &wire->base);
    struct parent_facts facts = {.hash = wire->hash, .at_s = wire->at_s};
    for (size_t i = 0; i < wire->n_instants_s; i++) {
        facts.instants_s[i] = wire->instants_s[i];
    }
    return facts;
}

bool parent_facts_are_valid(const struct parent_facts *facts)
{
    if (facts->hash == 0) {
        return true;
    }
    bool valid = seconds_are_valid(facts->at_s);
    for (size_t i = 0; valid && i < LIMIT_PARENTS; i++) {
        valid = seconds_are_valid(facts->instants_s[i]);
    }
    return valid;
}

/* ---- snapshots ---- */

Wire__RollingImage *rolling_to_wire(const struct rolling_image *image, struct rolling_wire *parts)
{
    if (!rolling_is_used(image)) {
        return NULL;
    }
    Wire__RollingImage *wire = &parts->image;
    wire__rolling_image__init(wire);
    wire->constraints =
        constraints_to_wire(&image->constraints, !constraints_are_empty(&image->constraints), &parts->constraints);
    WIRE_SET(wire, membership, (Wire__Membership)image->membership);
    WIRE_SET(wire, rest_end_ms, image->rest_end_ms);
    WIRE_SET_BYTES(wire, rest_group, image->rest_group);
    WIRE_SET(wire, halt_token, image->halt.token);
    WIRE_SET_BYTES(wire, halt_holder, image->halt.holder);
    WIRE_SET_BYTES(wire, halt_group, image->halt.group);
    WIRE_SET(wire, halt_since_wall_ms, image->halt.since_wall_ms);
    WIRE_SET(wire, halt_reason, (Wire__FiringReason)image->halt.reason);
    return wire;
}

static bool halt_is_valid(const struct halt_image *halt)
{
    if (halt->token == 0) {
        return !slice_is_present(halt->holder) && !slice_is_present(halt->group) && halt->since_wall_ms == 0 &&
               halt->reason == FIRING_REASON_NONE;
    }
    return printable_is_valid(halt->holder, LIMIT_NAME_BYTES) && optional_name_is_valid(halt->group) &&
           firing_reason_is_failure(halt->reason);
}

struct rolling_image rolling_from_wire(struct wire_reader *reader, const Wire__RollingImage *wire)
{
    if (wire == NULL) {
        return (struct rolling_image){0};
    }
    reader_expect_known(reader, &wire->base);
    const struct rolling_image image = {
        .constraints = constraints_from_wire(reader, wire->constraints),
        .membership = (enum membership)wire->membership,
        .rest_end_ms = wire->rest_end_ms,
        .rest_group = wire_optional(wire->has_rest_group, wire->rest_group),
        .halt = {.token = wire->halt_token,
                 .holder = wire_optional(wire->has_halt_holder, wire->halt_holder),
                 .group = wire_optional(wire->has_halt_group, wire->halt_group),
                 .since_wall_ms = wire->halt_since_wall_ms,
                 .reason = (enum firing_reason)wire->halt_reason},
    };
    bool valid = rolling_is_used(&image) && constraints_are_valid(&image.constraints) &&
                 (unsigned)image.membership <= MEMBERSHIP_GHOST && optional_name_is_valid(image.rest_group) &&
                 halt_is_valid(&image.halt);
    (void)reader_expect(reader, valid, ERROR_INVALID);
    return image;
}
