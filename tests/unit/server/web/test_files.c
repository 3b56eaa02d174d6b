/* The embedded web files equal their sources, and every file that a page references is served. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "web/web.h"

static struct web_file find(const char *path)
{
    struct web_file file;
    if (!web_find(slice_of(path), &file)) {
        fail_msg("there is no %s", path);
    }
    return file;
}

static void the_contract_is_served_as_it_is_in_the_file(void **state)
{
    (void)state;
    struct web_file found = find("/openapi.yaml");
    FILE *file = fopen(BATON_SOURCE_DIR "/openapi/baton.yaml", "rb");
    assert_non_null(file);
    uint8_t *bytes = malloc(found.bytes.len + 1);
    assert_non_null(bytes);
    assert_int_equal(fread(bytes, 1, found.bytes.len + 1, file), found.bytes.len);
    assert_memory_equal(bytes, found.bytes.base, found.bytes.len);
    assert_memory_equal(bytes, "openapi: 3.1", 12);
    assert_string_equal(found.content_type, "application/yaml");
    free(bytes);
    assert_int_equal(fclose(file), 0);
}

static void only_whole_paths_are_found(void **state)
{
    (void)state;
    struct web_file file;
    static const char *const paths[] = {"", "/index.html", "/docs/", "/assets", "/assets/", "/assets/../", "/openapi"};
    for (size_t i = 0; i < _Countof(paths); i++) {
        assert_false(web_find(slice_of(paths[i]), &file));
    }
    assert_false(web_find(slice_of(nullptr), &file));
}

static bool ends_with(const char *text, const char *end)
{
    size_t len = strlen(text);
    return len >= strlen(end) && strcmp(text + len - strlen(end), end) == 0;
}

/* A wrong type would keep a browser from using the file (nosniff). */
static void every_file_has_the_type_of_its_ending_and_its_path_once(void **state)
{
    (void)state;
    static const char *const types[][2] = {
        {".css", "text/css; charset=utf-8"},
        {".js", "text/javascript; charset=utf-8"},
        {".svg", "image/svg+xml"},
        {".yaml", "application/yaml"},
    };
    struct web_file file;
    struct web_file found;
    for (size_t i = 0; web_file(i, &file); i++) {
        const char *type = "text/html; charset=utf-8";
        for (size_t t = 0; t < _Countof(types); t++) {
            type = ends_with(file.path, types[t][0]) ? types[t][1] : type;
        }
        assert_string_equal(file.content_type, type);
        assert_true(web_find(slice_of(file.path), &found));
        assert_ptr_equal(found.bytes.base, file.bytes.base);
        assert_true(file.bytes.len > 0);
    }
}

/* Asserts that every file name between `before` and the next quote in `text` is served. Returns their number. */
static size_t check_names(struct slice text, const char *before, const char *folder)
{
    size_t n = 0;
    const uint8_t *at = text.base;
    const uint8_t *end = text.base + text.len;
    while ((at = memmem(at, (size_t)(end - at), before, strlen(before))) != nullptr) {
        at += strlen(before);
        const uint8_t *stop = memchr(at, '"', (size_t)(end - at));
        assert_non_null(stop);
        char path[128];
        (void)snprintf(path, sizeof path, "%s%.*s", folder, (int)(stop - at), (const char *)at);
        (void)find(path);
        n++;
    }
    return n;
}

static void every_file_that_a_page_references_is_served(void **state)
{
    (void)state;
    struct web_file file;
    assert_true(check_names(find("/").bytes, "\"assets/", "/assets/") >= 2);
    assert_true(check_names(find("/docs").bytes, "\"assets/", "/assets/") >= 1);
    for (size_t i = 0; web_file(i, &file); i++) {
        if (ends_with(file.path, ".js")) {
            check_names(file.bytes, "from \"./", "/assets/");
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_contract_is_served_as_it_is_in_the_file),
        cmocka_unit_test(only_whole_paths_are_found),
        cmocka_unit_test(every_file_has_the_type_of_its_ending_and_its_path_once),
        cmocka_unit_test(every_file_that_a_page_references_is_served),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
