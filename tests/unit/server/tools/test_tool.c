/* Restore loads its result as a starting node would, before installing it. A state that could be saved may still be
 * unfit to start another cluster. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/limits.h"
#include "codec/backup.h"
#include "tools/common.h"
#include "tools/tools.h"

static void write_backup(const char *path, const struct table_image *numbers)
{
    struct lock_table *table = lock_table_open();
    const struct backup_head head = {.index = numbers->index};
    struct buffer part;
    FILE *file = fopen(path, "we");
    assert_non_null(file);
    assert_int_equal(lock_table_load_table(table, numbers), ERROR_NONE);
    struct lock_table_snapshot *snapshot = lock_table_take_snapshot(table);
    struct backup_encoder *encoder = backup_encoder_open(snapshot, &head);
    buffer_init(&part);
    while (backup_encoder_next(encoder, &part)) {
        assert_int_equal(fwrite(part.base, 1, part.len, file), part.len);
    }
    buffer_close(&part);
    backup_encoder_close(encoder);
    lock_table_release_snapshot(table, snapshot);
    lock_table_close(table);
    assert_int_equal(fclose(file), 0);
}

static void restore_installs_no_state_that_a_node_cannot_load(void **state)
{
    (void)state;
    char top[] = "/tmp/baton-tool-XXXXXX";
    const struct table_image numbers = {
        .index = 7, .next_token = 1, .next_member_id = LIMIT_NUMBER_MAX, .rules_version = 2};
    char words[][16] = {"batond", "restore", "--from", "backup", "--data-dir", "data", "--node", "n1"};
    char *argv[9] = {nullptr};
    for (size_t i = 0; i < 8; i++) {
        argv[i] = words[i];
    }
    assert_non_null(mkdtemp(top));
    assert_int_equal(chdir(top), 0);
    write_backup("backup", &numbers);
    assert_int_equal(tool_run(8, argv), EXIT_DATA);
    assert_int_equal(unlink("data/lock"), 0);
    assert_int_equal(rmdir("data"), 0); /* nothing else is there */
    assert_int_equal(unlink("backup"), 0);
    assert_int_equal(rmdir(top), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(restore_installs_no_state_that_a_node_cannot_load)};
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
