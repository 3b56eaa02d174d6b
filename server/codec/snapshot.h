/* snapshot: encodes a snapshot of the lock table as a stream of chunks, and loads a table from such a stream.
 * server/replica calls it on a worker thread when it saves, loads or installs a snapshot. The caller does all I/O.
 *
 * Chunk 0 holds the table-wide values, such as its time and counters, and announces how many items follow. The other
 * chunks hold groups, then freezes, fleet items (records of hosts, nodes and admin actions, among others) and
 * schedules, with one kind per chunk. A chunk takes as many whole items as fit into LIMIT_SNAPSHOT_CHUNK_TARGET_BYTES,
 * or a single larger item. Even the largest schedule fits into LIMIT_SNAPSHOT_CHUNK_BYTES. */
#ifndef BATON_CODEC_SNAPSHOT_H
#define BATON_CODEC_SNAPSHOT_H

#include "base/error.h"
#include "base/slice.h"
#include "core/lock_table.h"

/* The range of snapshot formats that this build reads. While the cluster runs at feature version 1, the encoder writes
 * format 1, because a member that cannot read format 2 may have to load the snapshot. */
#define SNAPSHOT_FORMAT_OLDEST 1u
#define SNAPSHOT_FORMAT_NEWEST 2u

struct snapshot_encoder;
struct snapshot_encoder *snapshot_encoder_open(struct lock_table_snapshot *snapshot);
/* Replaces the content of `chunk` with the next chunk. Returns false if none is left. */
bool snapshot_encoder_next(struct snapshot_encoder *encoder, struct buffer *chunk);
void snapshot_encoder_close(struct snapshot_encoder *encoder);

/* A decoder loads chunks, in order, into an empty `table`. It returns ERROR_CORRUPT if a chunk is malformed, out of
 * order, or holds an impossible state, and ERROR_VERSION if the chunk needs a newer build. After an error, the decoder
 * may only be closed. */
struct snapshot_decoder;
struct snapshot_decoder *snapshot_decoder_open(struct lock_table *table);
enum error snapshot_decoder_chunk(struct snapshot_decoder *decoder, struct slice chunk, struct error_text *text)
    MUST_CHECK;
/* Completes the table after the last chunk. Returns ERROR_CORRUPT if items that chunk 0 announced are missing, or if
 * the loaded items are inconsistent with each other. */
enum error snapshot_decoder_finish(struct snapshot_decoder *decoder, struct error_text *text) MUST_CHECK;
void snapshot_decoder_close(struct snapshot_decoder *decoder);

#endif
