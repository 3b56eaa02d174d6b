/* offline: works on a data directory while no node runs. It loads the lock table as a starting node would, describes
 * log entries, and writes a directory from which a new one-node cluster can start. */
#include "replica/offline.h"

#include <string.h>

#include "codec/entry.h"
#include "codec/snapshot.h"
#include "replica/cluster/bootstrap.h"
#include "replica/libraft/workarounds.h"
#include "replica/snapshot/snapshot.h"
#include "replica/startup.h"
#include "replica/state/address.h"
#include "replica/state/feature_version.h"

/* ---- reading the state ---- */

static enum error load_snapshot(struct storage *storage, struct lock_table *table, struct error_text *text)
{
    struct storage_snapshot_reader *reader;
    struct storage_snapshot_info info;
    struct buffer chunk;
    enum error error = storage_snapshot_open(storage, &reader, text);
    if (error != ERROR_NONE) {
        return error;
    }
    struct snapshot_decoder *decoder = snapshot_decoder_open(table);
    storage_snapshot_reader_info(reader, &info);
    buffer_init(&chunk);
    for (uint64_t i = 0; error == ERROR_NONE && i < info.chunks; i++) {
        error = storage_snapshot_read(reader, i, &chunk, text);
        if (error == ERROR_NONE) {
            error = snapshot_decoder_chunk(decoder, buffer_slice(&chunk), text);
        }
    }
    if (error == ERROR_NONE) {
        error = snapshot_decoder_finish(decoder, text);
    }
    snapshot_decoder_close(decoder);
    buffer_close(&chunk);
    storage_snapshot_reader_close(reader);
    return error == ERROR_NONE ? snapshots_check_index(table, &info, text) : error;
}

static enum error apply_entry(struct lock_table *table, struct slice bytes, uint64_t index, struct arena *arena,
                              struct error_text *text)
{
    struct entry entry;
    struct error_text why = {{0}};
    arena_clear(arena);
    enum error error = entry_decode(bytes, arena, &entry, &why);
    if (error != ERROR_NONE) {
        return error_set(text, error, "entry %llu can't be decoded: %.400s", (unsigned long long)index, why.text);
    }
    if (!feature_version_fits(table, &entry)) {
        return error_set(text, ERROR_CORRUPT, "entry %llu needs a feature version that no earlier entry enabled",
                         (unsigned long long)index);
    }
    const struct apply_context context = {
        .index = index,
        .now_ms = entry.now_ms,
        .wall_ms = entry.wall_ms,
        .no_growth = entry.no_growth,
        .wall_is_agreed = entry.wall_is_agreed,
    };
    lock_table_advance(table, &context);
    for (size_t i = 0; i < entry.n_commands; i++) {
        struct outcome outcome = {0};
        lock_table_apply(table, &context, &entry.commands[i], &outcome);
    }
    return ERROR_NONE;
}

enum error offline_load(struct storage *storage, struct lock_table *table, struct error_text *text)
{
    struct storage_loaded loaded;
    struct arena arena;
    storage_loaded(storage, &loaded);
    enum error error = loaded.snapshot.index == 0 ? ERROR_NONE : load_snapshot(storage, table, text);
    arena_init(&arena, ENTRY_MEMORY_FACTOR * LIMIT_ENTRY_BYTES);
    for (size_t i = 0; i < loaded.n_entries && error == ERROR_NONE; i++) {
        uint64_t index = loaded.first_index + i;
        if (index > loaded.snapshot.index && loaded.entries[i].type == RAFT_COMMAND) {
            error = apply_entry(table, loaded.entries[i].data, index, &arena, text);
        }
    }
    arena_close(&arena);
    return error;
}

/* ---- descriptions of members and entries ---- */

static const char *role_name(int role)
{
    return role == RAFT_VOTER ? "voter" : role == RAFT_STANDBY ? "standby" : "spare";
}

static size_t take_members(const struct raft_configuration *configuration, struct offline_member *members)
{
    size_t n = 0;
    for (unsigned i = 0; i < configuration->n && n < LIMIT_MEMBERS; i++) {
        struct address address;
        if (address_parse(configuration->servers[i].address, &address)) {
            struct offline_member *member = &members[n++];
            *member = (struct offline_member){.role = role_name(configuration->servers[i].role)};
            memcpy(member->name, address.name, sizeof member->name);
            memcpy(member->raft, address.raft, sizeof member->raft);
            memcpy(member->http, address.http, sizeof member->http);
        }
    }
    return n;
}

size_t offline_members(const struct storage *storage, struct offline_member members[LIMIT_MEMBERS])
{
    struct raft_configuration configuration;
    if (!configuration_on_disk(storage, &configuration)) {
        return 0;
    }
    size_t n = take_members(&configuration, members);
    raft_configuration_close(&configuration);
    return n;
}

/* The parts of a command's description, which reads "VERB OBJECT for PERSON". `object` and `person` may be absent. */
struct words {
    const char *verb;
    struct slice object;
    struct slice person;
};

/* The switch has no default, so that the compiler reports a missing kind. */
static struct words words_of(const struct command *command)
{
    switch (command->kind) {
    case COMMAND_NOOP:
        return (struct words){.verb = "tick"};
    case COMMAND_LEADER:
        return (struct words){.verb = "a leader begins"};
    case COMMAND_RULES:
        return (struct words){.verb = "raise the rules"};
    case COMMAND_ACQUIRE:
        return (struct words){"acquire", command->acquire.schedule_id, command->acquire.holder};
    case COMMAND_RENEW:
        return (struct words){.verb = "renew", .object = command->renew.schedule_id};
    case COMMAND_RELEASE:
        return (struct words){.verb = "release", .object = command->release.schedule_id};
    case COMMAND_RENEW_BATCH:
        return (struct words){.verb = "renew many"};
    case COMMAND_REVOKE:
        return (struct words){"revoke", command->revoke.schedule_id, command->revoke.actor};
    case COMMAND_PUT_SCHEDULE:
        return (struct words){.verb = "set schedule", .object = command->put_schedule.schedule_id};
    case COMMAND_DELETE_SCHEDULE:
        return (struct words){.verb = "delete schedule", .object = command->delete_schedule.schedule_id};
    case COMMAND_PUT_GROUP:
        return (struct words){.verb = "set group", .object = command->put_group.name};
    case COMMAND_DELETE_GROUP:
        return (struct words){.verb = "delete group", .object = command->delete_group.name};
    case COMMAND_PUT_FREEZE:
        return (struct words){"freeze", command->put_freeze.scope, command->put_freeze.actor};
    case COMMAND_DELETE_FREEZE:
        return (struct words){.verb = "lift the freeze of", .object = command->delete_freeze.scope};
    case COMMAND_ADD_MEMBER:
        return (struct words){.verb = "add member", .object = command->add_member.name};
    case COMMAND_REMOVE_MEMBER:
        return (struct words){.verb = "remove member", .object = command->remove_member.name};
    case COMMAND_END_CHANGE:
        return (struct words){.verb = "the members are changed"};
    case COMMAND_TRANSFER:
        return (struct words){.verb = "transfer leadership", .object = command->transfer.to};
    case COMMAND_PUT_TIMETABLE:
        return (struct words){"set timetable", command->put_timetable.schedule_id, command->put_timetable.holder};
    case COMMAND_DELETE_TIMETABLE:
        return (struct words){"delete timetable", command->delete_timetable.schedule_id,
                              command->delete_timetable.holder};
    case COMMAND_TICK:
        return (struct words){.verb = "update the firings of", .object = command->tick.schedule_id};
    case COMMAND_TRIGGER:
        return (struct words){"trigger", command->trigger.schedule_id, command->trigger.actor};
    case COMMAND_CLEAR_OCCURRENCES:
        return (struct words){.verb = "clear the occurrences of", .object = command->clear_occurrences.schedule_id};
    case COMMAND_PURGE_SCHEDULE:
        return (struct words){.verb = "purge schedule", .object = command->purge_schedule.schedule_id};
    case COMMAND_HEARTBEAT:
        return (struct words){.verb = "heartbeat of", .object = command->heartbeat.host};
    case COMMAND_AGENT_TIMEOUT:
        return (struct words){.verb = "time out an agent of", .object = command->agent_timeout.host};
    case COMMAND_PUT_NODE:
        return (struct words){.verb = "set the boot id of", .object = command->put_node.name};
    case COMMAND_FORGET_HOST:
        return (struct words){.verb = "remove host", .object = command->forget_host.host};
    case COMMAND_PUT_DRAIN:
        return (struct words){"drain", command->put_drain.host, command->put_drain.actor};
    case COMMAND_DELETE_DRAIN:
        return (struct words){.verb = "undrain", .object = command->delete_drain.host};
    case COMMAND_PUT_NOTIFIER:
        return (struct words){.verb = "set notifier", .object = command->put_notifier.schedule_id};
    case COMMAND_RESUME:
        return (struct words){"resume", command->resume.schedule_id, command->resume.host};
    case COMMAND_PUT_ACK:
        return (struct words){.verb = "acknowledge", .object = command->put_ack.schedule_id};
    case COMMAND_DELETE_ACK:
        return (struct words){.verb = "delete the acknowledgement of", .object = command->delete_ack.schedule_id};
    }
    return (struct words){.verb = "?"}; /* not reached: entry_decode rejects other kinds */
}

static void describe_commands(const struct entry *entry, struct buffer *text)
{
    for (size_t i = 0; i < entry->n_commands; i++) {
        const struct words words = words_of(&entry->commands[i]);
        buffer_printf(text, "%s%s", i == 0 ? "" : ", ", words.verb);
        if (slice_is_present(words.object)) {
            buffer_printf(text, " %.*s", SLICE_PRINT(words.object));
        }
        if (slice_is_present(words.person)) {
            buffer_printf(text, " for %.*s", SLICE_PRINT(words.person));
        }
    }
}

static void describe_change(const struct storage_entry *entry, struct buffer *text)
{
    struct raft_configuration configuration;
    struct raft_buffer encoded = {.base = (void *)entry->data.base, .len = entry->data.len};
    if (!guards_configuration_valid(entry->data.base, entry->data.len) ||
        raft_configuration_decode(&encoded, &configuration) != 0) {
        buffer_printf(text, "members that can't be read");
        return;
    }
    buffer_printf(text, "members:");
    for (unsigned i = 0; i < configuration.n; i++) {
        const char *address = configuration.servers[i].address;
        buffer_printf(text, "%s %.*s (%s)", i == 0 ? "" : ",", (int)strcspn(address, " "), address,
                      role_name(configuration.servers[i].role));
    }
    raft_configuration_close(&configuration);
}

void offline_describe(const struct storage_entry *entry, struct buffer *text)
{
    struct arena arena;
    struct entry decoded;
    struct error_text why = {{0}};
    if (entry->type != RAFT_COMMAND) {
        if (entry->type == RAFT_CHANGE) {
            describe_change(entry, text);
        } else {
            buffer_printf(text, "barrier");
        }
        return;
    }
    arena_init(&arena, ENTRY_MEMORY_FACTOR * LIMIT_ENTRY_BYTES);
    if (entry_decode(entry->data, &arena, &decoded, &why) == ERROR_NONE) {
        describe_commands(&decoded, text);
    } else {
        buffer_printf(text, "can't be decoded: %s", why.text);
    }
    arena_close(&arena);
}

/* ---- a new cluster ---- */

static void published(struct storage_publish *publish, enum error error)
{
    struct offline_founding *founding = publish->data;
    founding->done(founding, error);
}

static enum error write_table(struct offline_founding *founding, struct storage_snapshot_writer *writer)
{
    struct lock_table_snapshot *snapshot = lock_table_take_snapshot(founding->table);
    struct snapshot_encoder *encoder = snapshot_encoder_open(snapshot);
    struct buffer chunk;
    enum error error = ERROR_NONE;
    buffer_init(&chunk);
    while (error == ERROR_NONE && snapshot_encoder_next(encoder, &chunk)) {
        error = storage_snapshot_write(writer, buffer_slice(&chunk), &founding->text);
    }
    buffer_close(&chunk);
    snapshot_encoder_close(encoder);
    lock_table_release_snapshot(founding->table, snapshot);
    return error == ERROR_NONE ? storage_snapshot_finish(writer, &founding->info, &founding->text) : error;
}

/* Writes the identity, the first log entry and a snapshot of the table, which the caller must publish through
 * `*writer`. As in every cluster, entry 1 holds the Raft configuration. The snapshot gets the index after the
 * table's. */
static enum error write_all(struct offline_founding *founding, struct slice configuration,
                            struct storage_snapshot_writer **writer)
{
    struct lock_table_counts counts;
    struct storage_identity identity = *storage_identity(founding->storage);
    const struct storage_entry first = {.term = 1, .type = RAFT_CHANGE, .data = configuration};
    loop_random(founding->loop, identity.cluster_id, sizeof identity.cluster_id);
    identity.node_id = founding->node_id;
    enum error error = storage_bootstrap(founding->storage, &identity, &first, &founding->text);
    if (error == ERROR_NONE) {
        error = storage_snapshot_begin(founding->storage, false, writer, &founding->text);
    }
    if (error != ERROR_NONE) {
        return error;
    }
    lock_table_count(founding->table, &counts);
    founding->info = (struct storage_snapshot_info){
        .index = counts.index + 1, .term = 1, .configuration_index = 1, .configuration = configuration};
    error = write_table(founding, *writer);
    if (error != ERROR_NONE) {
        storage_snapshot_discard(*writer);
    }
    return error;
}

static enum error begin_identity(struct offline_founding *founding)
{
    struct storage_identity identity = {.node_id = 0};
    struct buffer spec;
    buffer_init(&spec);
    founding_render_spec(founding->self, 1, &spec);
    identity.spec = buffer_slice(&spec);
    memcpy(identity.name, founding->self->name, strlen(founding->self->name) + 1);
    loop_random(founding->loop, identity.incarnation, sizeof identity.incarnation);
    enum error error = storage_identity_begin(founding->storage, &identity, &founding->text);
    buffer_close(&spec);
    return error;
}

void offline_found(struct offline_founding *founding)
{
    struct raft_configuration configuration;
    struct raft_buffer encoded = {0};
    struct storage_snapshot_writer *writer = nullptr;
    struct buffer address;
    enum error error = begin_identity(founding);
    if (error != ERROR_NONE) {
        founding->done(founding, error);
        return;
    }
    buffer_init(&address);
    address_render(founding->self->name, storage_identity(founding->storage)->incarnation, founding->self, &address);
    raft_configuration_init(&configuration);
    CHECK(raft_configuration_add(&configuration, founding->node_id, (const char *)address.base, RAFT_VOTER) == 0 &&
          raft_configuration_encode(&configuration, &encoded) == 0);
    raft_configuration_close(&configuration);
    buffer_close(&address);
    error = write_all(founding, (struct slice){.base = encoded.base, .len = encoded.len}, &writer);
    raft_free(encoded.base);
    if (error != ERROR_NONE) {
        founding->done(founding, error);
        return;
    }
    founding->publish = (struct storage_publish){.done = published, .data = founding};
    storage_snapshot_publish(founding->storage, &founding->publish, writer, &founding->info, 0);
}
