/* Encodes and decodes the frames of forwarded requests: a follower's operations, the leader's outcomes, cancellations
 * of waits, and read indexes. A frame of operations or outcomes carries a batch, whose items are packed one by one
 * directly into its bytes.
 *
 * A refused acquire's outcome lists the lock's holders. */
#include "codec/frame_wire.h"
#include "codec/layouts.h"

static_assert(OPERATION_APPLIED == (int)WIRE__OPERATION_STATUS__OPERATION_APPLIED, "number on the wire");
static_assert(OPERATION_NO_LEADER == (int)WIRE__OPERATION_STATUS__OPERATION_NO_LEADER, "number on the wire");
static_assert(OPERATION_NOT_READY == (int)WIRE__OPERATION_STATUS__OPERATION_NOT_READY, "number on the wire");
static_assert(OPERATION_OVERLOADED == (int)WIRE__OPERATION_STATUS__OPERATION_OVERLOADED, "number on the wire");
static_assert(OPERATION_UNKNOWN == (int)WIRE__OPERATION_STATUS__OPERATION_UNKNOWN, "number on the wire");
static_assert(OPERATION_CANCELLED == (int)WIRE__OPERATION_STATUS__OPERATION_CANCELLED, "number on the wire");
static_assert(OPERATION_FORBIDDEN == (int)WIRE__OPERATION_STATUS__OPERATION_FORBIDDEN, "number on the wire");
static_assert(PERMIT_READ == (int)WIRE__PERMIT_ROLE__PERMIT_READ, "number on the wire");
static_assert(PERMIT_LOCK == (int)WIRE__PERMIT_ROLE__PERMIT_LOCK, "number on the wire");
static_assert(PERMIT_ADMIN == (int)WIRE__PERMIT_ROLE__PERMIT_ADMIN, "number on the wire");

/* An upper bound for the fields that a frame has besides its items: the run id, the sequence number or index, and the
 * term. It is added to the size of every item, so that a frame is never longer than the sum of those sizes. */
#define FRAME_OVERHEAD_BYTES 36u

static bool status_is_valid(int status)
{
    return status >= OPERATION_APPLIED && status <= OPERATION_FORBIDDEN;
}

static bool wait_is_valid(const struct frame_operation *operation)
{
    return operation->wait_ms <= LIMIT_WAIT_MS &&
           (operation->wait_ms == 0 || operation->command.kind == COMMAND_ACQUIRE);
}

/* Appends the message `part` to `body` and returns 0. If `body` is NULL, returns the message's packed size instead.
 * Closes the writer in both cases. */
static size_t part_finish(const ProtobufCMessage *part, struct wire_writer *writer, struct buffer *body)
{
    size_t size = body == nullptr ? wire_size(part) : 0;
    if (body != nullptr) {
        wire_append(part, body);
    }
    wire_writer_close(writer);
    return size;
}

/* ---- permits ---- */

struct permit_wire {
    Wire__Permit permit;
    ProtobufCBinaryData prefixes[LIMIT_TOKEN_PREFIXES];
};

static bool permit_is_valid(const struct permit *permit)
{
    if (!name_is_valid(permit->name) || permit->role < PERMIT_READ || permit->role > PERMIT_ADMIN ||
        permit->n_prefixes < 1 || permit->n_prefixes > LIMIT_TOKEN_PREFIXES) {
        return false;
    }
    for (size_t i = 0; i < permit->n_prefixes; i++) {
        if (permit->prefixes[i].len > 0 && !name_is_valid(permit->prefixes[i])) {
            return false;
        }
    }
    return optional_printable_is_valid(permit->holder, LIMIT_NAME_BYTES);
}

static void permit_to_wire(const struct permit *permit, struct permit_wire *wire)
{
    CHECK(permit_is_valid(permit));
    wire__permit__init(&wire->permit);
    wire->permit.name = wire_bytes(permit->name);
    wire->permit.role = (Wire__PermitRole)permit->role;
    for (size_t i = 0; i < permit->n_prefixes; i++) {
        wire->prefixes[i] = wire_bytes(permit->prefixes[i]);
    }
    wire->permit.n_prefixes = permit->n_prefixes;
    wire->permit.prefixes = wire->prefixes;
    wire->permit.has_holder = slice_is_present(permit->holder);
    wire->permit.holder = wire_bytes(permit->holder);
}

/* Decodes an optional permit, and sets `*taken` to NULL if there is none. Returns false if the permit is invalid or the
 * arena is full. */
static bool permit_from_wire(const Wire__Permit *wire, struct arena *arena, const struct permit **taken)
{
    *taken = nullptr;
    if (wire == nullptr) {
        return true;
    }
    if (!wire_is_known(&wire->base) || wire->n_prefixes > LIMIT_TOKEN_PREFIXES) {
        return false;
    }
    struct permit *permit = arena_alloc(arena, sizeof *permit);
    struct slice *prefixes = arena_alloc(arena, (wire->n_prefixes + 1) * sizeof *prefixes);
    if (permit == nullptr || prefixes == nullptr) {
        return false;
    }
    for (size_t i = 0; i < wire->n_prefixes; i++) {
        prefixes[i] = wire_slice(wire->prefixes[i]);
    }
    *permit = (struct permit){
        .name = wire_slice(wire->name),
        .role = (enum permit_role)wire->role,
        .prefixes = prefixes,
        .n_prefixes = wire->n_prefixes,
        .holder = wire_optional(wire->has_holder, wire->holder),
    };
    *taken = permit;
    return permit_is_valid(permit);
}

/* ---- operations ---- */

/* Appends one operation to `body` as an `Operations` message of its own, which protobuf merges with the preceding ones.
 * If `body` is NULL, only returns the size. */
static size_t operation_pack(const struct frame_operation *operation, struct buffer *body)
{
    CHECK(wait_is_valid(operation));
    struct wire_writer writer;
    wire_writer_init(&writer, true);
    Wire__Command command;
    command_to_wire(&operation->command, &writer, &command);
    Wire__Operation wire;
    wire__operation__init(&wire);
    wire.number = operation->number;
    wire.has_wait_ms = operation->wait_ms != 0;
    wire.wait_ms = operation->wait_ms;
    wire.command = &command;
    struct permit_wire permit;
    if (operation->permit != nullptr) {
        permit_to_wire(operation->permit, &permit);
        wire.permit = &permit.permit;
    }
    Wire__Operation *operations[] = {&wire};
    Wire__Operations part;
    wire__operations__init(&part);
    part.n_operations = 1;
    part.operations = operations;
    return part_finish(&part.base, &writer, body);
}

size_t frame_operation_size(const struct frame_operation *operation)
{
    return operation_pack(operation, nullptr) + FRAME_OVERHEAD_BYTES;
}

void frame_encode_operations(const struct frame *frame, struct buffer *body)
{
    const struct frame_operations *operations = &frame->operations;
    Wire__Operations head;
    wire__operations__init(&head);
    head.has_run_id = true;
    head.run_id = wire_fixed(operations->run_id, sizeof operations->run_id);
    head.has_sequence = true;
    head.sequence = operations->sequence;
    head.has_term = operations->term != 0;
    head.term = operations->term;
    wire_append(&head.base, body);
    for (size_t i = 0; i < operations->n_operations; i++) {
        (void)operation_pack(&operations->operations[i], body);
    }
}

bool frame_decode_operations(struct slice body, struct arena *arena, struct frame *frame)
{
    ProtobufCAllocator allocator = wire_allocator(arena);
    const Wire__Operations *wire = wire__operations__unpack(&allocator, body.len, body.base);
    struct frame_operations *operations = &frame->operations;
    if (wire == nullptr || !wire_is_known(&wire->base) || !wire->has_run_id || !wire->has_sequence ||
        !wire_take_fixed(wire->run_id, operations->run_id, sizeof operations->run_id)) {
        return false;
    }
    operations->sequence = wire->sequence;
    operations->term = wire->term;
    struct frame_operation *items = arena_alloc(arena, wire->n_operations * sizeof *items);
    if (items == nullptr) {
        return false;
    }
    for (size_t i = 0; i < wire->n_operations; i++) {
        const Wire__Operation *operation = wire->operations[i];
        items[i].number = operation->number;
        items[i].wait_ms = operation->wait_ms;
        if (!wire_is_known(&operation->base) ||
            command_from_wire(operation->command, arena, &items[i].command) != ERROR_NONE ||
            !permit_from_wire(operation->permit, arena, &items[i].permit) || !wait_is_valid(&items[i])) {
            return false;
        }
    }
    operations->operations = items;
    operations->n_operations = wire->n_operations;
    return true;
}

/* ---- outcomes ---- */

/* Like `operation_pack`, for one result. If `shared` is not NULL, an earlier result carries this outcome's holders, so
 * they are omitted here. */
static size_t operation_result_pack(const struct frame_operation_result *result, const struct outcome *shared,
                                    struct buffer *body)
{
    CHECK(status_is_valid((int)result->status));
    struct wire_writer writer;
    wire_writer_init(&writer, true);
    Wire__OperationResult wire;
    wire__operation_result__init(&wire);
    wire.number = result->number;
    wire.status = (Wire__OperationStatus)result->status;
    if (result->status == OPERATION_APPLIED) {
        wire.outcome = outcome_to_wire(&result->outcome, shared, &writer);
    }
    wire.has_holders_of = result->holders_of != 0;
    wire.holders_of = result->holders_of;
    Wire__OperationResult *results[] = {&wire};
    Wire__Outcomes part;
    wire__outcomes__init(&part);
    part.n_results = 1;
    part.results = results;
    return part_finish(&part.base, &writer, body);
}

/* The minimum size that is counted for each renewal's result in a batch. The shortest result has five bytes, but takes
 * most of a KiB once decoded. Without this minimum, a frame full of them would take hundreds of MiB. */
#define RENEWAL_COUNTED_BYTES 128u

size_t frame_operation_result_size(const struct frame_operation_result *result)
{
    const struct outcome *shared = result->holders_of == 0 ? nullptr : &result->outcome;
    size_t size = operation_result_pack(result, shared, nullptr);
    size_t counted = result->status == OPERATION_APPLIED ? result->outcome.n_results * RENEWAL_COUNTED_BYTES : 0;
    return (size > counted ? size : counted) + FRAME_OVERHEAD_BYTES;
}

/* Sets `*shared` to the earlier outcome whose holders `results[i]` shares, or to NULL if it shares none. Returns false
 * if `holders_of` is invalid: it must refer to an earlier result that has holders, and only an applied result may use
 * it. */
static bool find_shared(const struct frame_operation_result *results, size_t i, const struct outcome **shared)
{
    const struct frame_operation_result *result = &results[i];
    *shared = nullptr;
    if (result->holders_of == 0) {
        return true;
    }
    if (result->holders_of > i || result->status != OPERATION_APPLIED) {
        return false;
    }
    *shared = &results[result->holders_of - 1].outcome;
    return (*shared)->n_holders > 0;
}

void frame_encode_outcomes(const struct frame *frame, struct buffer *body)
{
    const struct frame_outcomes *outcomes = &frame->outcomes;
    Wire__Outcomes head;
    wire__outcomes__init(&head);
    head.has_run_id = true;
    head.run_id = wire_fixed(outcomes->run_id, sizeof outcomes->run_id);
    head.has_index = true;
    head.index = outcomes->index;
    wire_append(&head.base, body);
    for (size_t i = 0; i < outcomes->n_results; i++) {
        const struct outcome *shared;
        CHECK(find_shared(outcomes->results, i, &shared));
        (void)operation_result_pack(&outcomes->results[i], shared, body);
    }
}

/* Decodes `wire` into `results[i]`. The earlier results must already be decoded, because this one may share their
 * holders. */
static bool operation_result_from_wire(const Wire__OperationResult *wire, struct frame_operation_result *results,
                                       size_t i, struct arena *arena)
{
    bool applied = wire->status == WIRE__OPERATION_STATUS__OPERATION_APPLIED;
    if (!wire_is_known(&wire->base) || !status_is_valid((int)wire->status) || applied != (wire->outcome != nullptr)) {
        return false;
    }
    struct frame_operation_result *result = &results[i];
    *result = (struct frame_operation_result){
        .number = wire->number,
        .status = (enum operation_status)wire->status,
        .holders_of = wire->holders_of,
    };
    const struct outcome *shared;
    if (!find_shared(results, i, &shared)) {
        return false;
    }
    return !applied || outcome_from_wire(wire->outcome, shared, arena, &result->outcome) == ERROR_NONE;
}

bool frame_decode_outcomes(struct slice body, struct arena *arena, struct frame *frame)
{
    ProtobufCAllocator allocator = wire_allocator(arena);
    const Wire__Outcomes *wire = wire__outcomes__unpack(&allocator, body.len, body.base);
    struct frame_outcomes *outcomes = &frame->outcomes;
    if (wire == nullptr || !wire_is_known(&wire->base) || !wire->has_run_id || !wire->has_index ||
        !wire_take_fixed(wire->run_id, outcomes->run_id, sizeof outcomes->run_id)) {
        return false;
    }
    outcomes->index = wire->index;
    struct frame_operation_result *items = arena_alloc(arena, wire->n_results * sizeof *items);
    if (items == nullptr) {
        return false;
    }
    for (size_t i = 0; i < wire->n_results; i++) {
        if (!operation_result_from_wire(wire->results[i], items, i, arena)) {
            return false;
        }
    }
    outcomes->results = items;
    outcomes->n_results = wire->n_results;
    return true;
}

/* ---- cancellations ---- */

void frame_encode_cancel(const struct frame *frame, struct buffer *body)
{
    const struct frame_cancel *cancel = &frame->cancel;
    CHECK(cancel->n_numbers >= 1 && cancel->n_numbers <= LIMIT_CANCELS);
    Wire__Cancel wire;
    wire__cancel__init(&wire);
    wire.run_id = wire_fixed(cancel->run_id, sizeof cancel->run_id);
    wire.n_numbers = cancel->n_numbers;
    wire.numbers = (uint64_t *)cancel->numbers; /* protobuf-c only reads the array */
    wire_append(&wire.base, body);
}

bool frame_decode_cancel(struct slice body, struct arena *arena, struct frame *frame)
{
    ProtobufCAllocator allocator = wire_allocator(arena);
    const Wire__Cancel *wire = wire__cancel__unpack(&allocator, body.len, body.base);
    struct frame_cancel *cancel = &frame->cancel;
    if (wire == nullptr || !wire_is_known(&wire->base) || wire->n_numbers < 1 || wire->n_numbers > LIMIT_CANCELS ||
        !wire_take_fixed(wire->run_id, cancel->run_id, sizeof cancel->run_id)) {
        return false;
    }
    cancel->numbers = wire->numbers;
    cancel->n_numbers = wire->n_numbers;
    return true;
}

/* ---- read indexes ---- */

void frame_encode_read_index(const struct frame *frame, struct buffer *body)
{
    const struct frame_read_index *read_index = &frame->read_index;
    CHECK(read_index->n_waiting_of <= LIMIT_READ_COUNTS);
    ProtobufCBinaryData waiting_of[LIMIT_READ_COUNTS];
    for (size_t i = 0; i < read_index->n_waiting_of; i++) {
        CHECK(name_is_valid(read_index->waiting_of[i]));
        waiting_of[i] = wire_bytes(read_index->waiting_of[i]);
    }
    Wire__ReadIndex wire;
    wire__read_index__init(&wire);
    wire.run_id = wire_fixed(frame->read_index.run_id, sizeof frame->read_index.run_id);
    wire.number = frame->read_index.number;
    wire.n_waiting_of = read_index->n_waiting_of;
    wire.waiting_of = waiting_of;
    wire_append(&wire.base, body);
}

bool frame_decode_read_index(struct slice body, struct arena *arena, struct frame *frame)
{
    ProtobufCAllocator allocator = wire_allocator(arena);
    const Wire__ReadIndex *wire = wire__read_index__unpack(&allocator, body.len, body.base);
    struct frame_read_index *read_index = &frame->read_index;
    if (wire == nullptr || !wire_is_known(&wire->base) || wire->n_waiting_of > LIMIT_READ_COUNTS ||
        !wire_take_fixed(wire->run_id, read_index->run_id, sizeof read_index->run_id)) {
        return false;
    }
    struct slice *waiting_of = arena_alloc(arena, wire->n_waiting_of * sizeof *waiting_of);
    if (waiting_of == nullptr) {
        return false;
    }
    for (size_t i = 0; i < wire->n_waiting_of; i++) {
        waiting_of[i] = wire_slice(wire->waiting_of[i]);
        if (!name_is_valid(waiting_of[i])) {
            return false;
        }
    }
    read_index->number = wire->number;
    read_index->waiting_of = waiting_of;
    read_index->n_waiting_of = wire->n_waiting_of;
    return true;
}

void frame_encode_read_index_result(const struct frame *frame, struct buffer *body)
{
    const struct frame_read_index_result *result = &frame->read_index_result;
    CHECK(status_is_valid((int)result->status) && result->n_waiting <= LIMIT_READ_COUNTS);
    Wire__ReadIndexResult wire;
    wire__read_index_result__init(&wire);
    wire.run_id = wire_fixed(result->run_id, sizeof result->run_id);
    wire.number = result->number;
    wire.status = (Wire__OperationStatus)result->status;
    wire.index = result->index;
    wire.n_waiting = result->n_waiting;
    wire.waiting = (uint64_t *)result->waiting; /* protobuf-c only reads the array */
    wire_append(&wire.base, body);
}

bool frame_decode_read_index_result(struct slice body, struct arena *arena, struct frame *frame)
{
    ProtobufCAllocator allocator = wire_allocator(arena);
    const Wire__ReadIndexResult *wire = wire__read_index_result__unpack(&allocator, body.len, body.base);
    struct frame_read_index_result *result = &frame->read_index_result;
    if (wire == nullptr || !wire_is_known(&wire->base) || !status_is_valid((int)wire->status) ||
        wire->n_waiting > LIMIT_READ_COUNTS || !wire_take_fixed(wire->run_id, result->run_id, sizeof result->run_id)) {
        return false;
    }
    result->number = wire->number;
    result->status = (enum operation_status)wire->status;
    result->index = wire->index;
    result->waiting = wire->waiting;
    result->n_waiting = wire->n_waiting;
    return true;
}
