/* TLS over loopback TCP: every byte arrives in both directions, however much is sent at once, and certificates identify
 * the peer. The end-to-end tests cover rejected peers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/file.h"
#include "base/limits.h"
#include "base/slice.h"
#include "peer/network_tls.h"
#include "uv_world.h"

enum { PIECE_BYTES = 3000000, PIECES = 5 };

static char directory[] = "/tmp/baton-certs-XXXXXX";

/* Not the `faketime` program: see tests/e2e/fake_clock.py. */
#define PRELOAD_FAKETIME "LD_PRELOAD='/usr/$LIB/faketime/libfaketime.so.1'"

static int make_certificates(void **state)
{
    (void)state;
    char command[512];
    assert_non_null(mkdtemp(directory));
    assert_int_equal(setenv("MAKE_CERTS", MAKE_CERTS, 1), 0); /* the checkout's path may have any character */
    (void)snprintf(command, sizeof command,
                   "\"$MAKE_CERTS\" %s a,10.0.0.1 b >/dev/null && DAYS=1 FAKETIME=-2d " PRELOAD_FAKETIME
                   " \"$MAKE_CERTS\" %s old >/dev/null",
                   directory, directory);
    return system(command);
}

static int remove_certificates(void **state)
{
    (void)state;
    char command[512];
    (void)snprintf(command, sizeof command, "rm -rf %s", directory);
    return system(command);
}

struct side {
    struct network network;
    struct network_tls *tls;
    struct connection *connection;
    uint64_t sum; /* position-dependent checksum of the received bytes */
    size_t n_received;
    bool is_closed;
    bool was_drained;
};

struct pair {
    struct uv_world world;
    struct side dialler, acceptor;
    struct listener *listener;
};

static void side_opened(void *arg)
{
    (void)arg;
}

static void side_received(void *arg, const uint8_t *bytes, size_t len)
{
    struct side *side = arg;
    for (size_t i = 0; i < len; i++) {
        side->sum += (side->n_received + i) * bytes[i];
    }
    side->n_received += len;
}

static void side_drained(void *arg)
{
    ((struct side *)arg)->was_drained = true;
}

static void side_closed(void *arg, enum connection_end end)
{
    struct side *side = arg;
    assert_int_equal(end, CONNECTION_END_OF_FILE);
    side->is_closed = true;
    side->connection = nullptr;
}

static const struct connection_handlers handlers = {side_opened, side_received, side_drained, side_closed};

static void side_accepted(void *arg, struct connection *connection, const char *remote)
{
    struct side *side = arg;
    (void)remote;
    side->connection = connection;
    side->network.set_handlers(connection, &handlers, side);
}

struct paths {
    char certificate[128], key[128], authority[128];
    struct buffer pem[3];
};

static struct slice pem_read(const char *path, struct buffer *pem)
{
    struct error_text text;
    buffer_init(pem);
    assert_int_equal(file_read(path, (size_t)LIMIT_PEM_FILE_BYTES, pem, nullptr, &text), ERROR_NONE);
    return buffer_slice(pem);
}

static void paths_close(struct paths *paths)
{
    for (size_t i = 0; i < 3; i++) {
        buffer_close(&paths->pem[i]);
    }
}

static struct network_tls_files files_of(struct paths *paths, const char *name)
{
    (void)snprintf(paths->certificate, sizeof paths->certificate, "%s/%s.pem", directory, name);
    (void)snprintf(paths->key, sizeof paths->key, "%s/%s.key", directory, name);
    (void)snprintf(paths->authority, sizeof paths->authority, "%s/ca.pem", directory);
    return (struct network_tls_files){
        .certificate = paths->certificate,
        .key = paths->key,
        .authority = paths->authority,
        .certificate_pem = pem_read(paths->certificate, &paths->pem[0]),
        .key_pem = pem_read(paths->key, &paths->pem[1]),
        .authority_pem = pem_read(paths->authority, &paths->pem[2]),
    };
}

static void side_open(struct pair *pair, struct side *side, const char *name)
{
    struct paths paths;
    struct error_text text;
    const struct network_tls_files files = files_of(&paths, name);
    assert_int_equal(network_tls_open(&pair->world.network, &files, &side->network, &side->tls, &text), ERROR_NONE);
    assert_int_equal(network_tls_reload(side->tls, &files, &text), ERROR_NONE);
    struct network_tls_files wrong = files;
    wrong.key_pem = files.authority_pem;
    assert_int_equal(network_tls_reload(side->tls, &wrong, &text), ERROR_INVALID);
    paths_close(&paths);
}

static void an_expired_certificate_fails_the_check_and_the_reload(void **state)
{
    (void)state;
    struct paths paths;
    struct uv_world world;
    struct network network;
    struct network_tls *tls;
    struct error_text text;
    const struct network_tls_files files = files_of(&paths, "old");
    uv_world_open(&world);
    assert_int_equal(network_tls_open(&world.network, &files, &network, &tls, &text), ERROR_NONE);
    assert_int_equal(network_tls_check(tls, &text), ERROR_INVALID);
    assert_non_null(strstr(text.text, "expired"));
    assert_int_equal(network_tls_reload(tls, &files, &text), ERROR_INVALID);
    network_tls_close(tls);
    paths_close(&paths);
    uv_world_close(&world);
}

static void pair_open(struct pair *pair)
{
    struct error_text text;
    memset(pair, 0, sizeof *pair);
    uv_world_open(&pair->world);
    side_open(pair, &pair->dialler, "a");
    side_open(pair, &pair->acceptor, "b");
    struct network *network = &pair->acceptor.network;
    assert_int_equal(
        network->listen(network->impl, "127.0.0.1", 0, side_accepted, &pair->acceptor, &pair->listener, &text),
        ERROR_NONE);
    struct network *other = &pair->dialler.network;
    pair->dialler.connection =
        other->dial(other->impl, "127.0.0.1", network->listener_port(pair->listener), &handlers, &pair->dialler);
}

static void pair_close(struct pair *pair)
{
    struct side *sides[] = {&pair->dialler, &pair->acceptor};
    pair->acceptor.network.listener_close(pair->listener);
    for (int i = 0; i < 2; i++) {
        if (sides[i]->connection != nullptr) {
            sides[i]->network.close(sides[i]->connection);
        }
        network_tls_close(sides[i]->tls);
    }
    uv_world_close(&pair->world);
}

static bool all_is_there(void *arg)
{
    const struct pair *pair = arg;
    return pair->acceptor.n_received == (size_t)PIECES * PIECE_BYTES && pair->dialler.n_received >= PIECE_BYTES;
}

static bool first_is_there(void *arg)
{
    return ((struct pair *)arg)->acceptor.n_received > 0;
}

static bool acceptor_is_closed(void *arg)
{
    return ((struct pair *)arg)->acceptor.is_closed;
}

static void every_byte_arrives(void **state)
{
    (void)state;
    struct pair pair;
    uint64_t sums[2] = {0, 0}; /* expected checksums of one piece, and of all pieces */
    uint8_t *bytes = malloc((size_t)PIECES * PIECE_BYTES);
    assert_non_null(bytes);
    for (size_t i = 0; i < (size_t)PIECES * PIECE_BYTES; i++) {
        bytes[i] = (uint8_t)(i * 2654435761u >> 24);
        sums[0] += i < PIECE_BYTES ? i * bytes[i] : 0;
        sums[1] += i * bytes[i];
    }
    pair_open(&pair);
    const struct network *network = &pair.dialler.network;
    network->send(pair.dialler.connection, bytes, PIECE_BYTES); /* before the TLS handshake */
    assert_int_equal(network->unsent(pair.dialler.connection), PIECE_BYTES);
    uv_world_wait(&pair.world, first_is_there, &pair);
    for (size_t i = 1; i < PIECES; i++) {
        network->send(pair.dialler.connection, bytes + i * PIECE_BYTES, PIECE_BYTES);
        assert_true(network->unsent(pair.dialler.connection) <= (i + 1) * PIECE_BYTES);
    }
    pair.acceptor.network.send(pair.acceptor.connection, bytes, PIECE_BYTES);
    uv_world_wait(&pair.world, all_is_there, &pair);
    assert_true(pair.dialler.sum == sums[0] && pair.acceptor.sum == sums[1]);
    assert_true(pair.dialler.was_drained);
    assert_int_equal(network->unsent(pair.dialler.connection), 0);
    network->close(pair.dialler.connection);
    pair.dialler.connection = nullptr;
    uv_world_wait(&pair.world, acceptor_is_closed, &pair);
    pair_close(&pair);
    free(bytes);
}

static void a_certificate_tells_names_and_addresses(void **state)
{
    (void)state;
    struct pair pair;
    pair_open(&pair);
    pair.dialler.network.send(pair.dialler.connection, "x", 1);
    uv_world_wait(&pair.world, first_is_there, &pair);
    const struct network *network = &pair.acceptor.network;
    assert_true(network->proves(pair.acceptor.connection, "a"));
    assert_true(network->proves(pair.acceptor.connection, "10.0.0.1"));
    assert_false(network->proves(pair.acceptor.connection, "b"));
    assert_false(network->proves(pair.acceptor.connection, "10.0.0.2"));
    assert_false(network->proves(pair.acceptor.connection, ""));
    assert_true(pair.dialler.network.proves(pair.dialler.connection, "b"));
    assert_false(pair.dialler.network.proves(pair.dialler.connection, "a"));
    pair_close(&pair);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_byte_arrives),
        cmocka_unit_test(a_certificate_tells_names_and_addresses),
        cmocka_unit_test(an_expired_certificate_fails_the_check_and_the_reload),
    };
    return cmocka_run_group_tests(tests, make_certificates, remove_certificates);
}
