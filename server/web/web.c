/* web: the table of embedded files. The assembler includes their bytes at build time (.incbin), so no generated C is
 * needed. */
#include "web/web.h"

#define HTML   "text/html; charset=utf-8"
#define STYLE  "text/css; charset=utf-8"
#define SCRIPT "text/javascript; charset=utf-8"
#define IMAGE  "image/svg+xml"

/* The table's row for a file in server/web/assets. */
#define ASSET(FILE, name, ending, type)                                                                                \
    FILE(name##_##ending, "/assets/" #name "." #ending, type, "server/web/assets/" #name "." #ending)

/* Each row is FILE(symbol, URL path, content type, the file's path in the repository). */
#define FILES(FILE)                                                                                                    \
    FILE(page, "/", HTML, "server/web/index.html")                                                                     \
    FILE(docs, "/docs", HTML, BATON_DOCS_FILE)                                                                         \
    FILE(openapi, "/openapi.yaml", "application/yaml", "openapi/baton.yaml")                                           \
    ASSET(FILE, actions, js, SCRIPT)                                                                                   \
    ASSET(FILE, activity, js, SCRIPT)                                                                                  \
    ASSET(FILE, advice, js, SCRIPT)                                                                                    \
    ASSET(FILE, api, js, SCRIPT)                                                                                       \
    ASSET(FILE, attention, js, SCRIPT)                                                                                 \
    ASSET(FILE, axis, js, SCRIPT)                                                                                      \
    ASSET(FILE, clock, js, SCRIPT)                                                                                     \
    ASSET(FILE, cluster, js, SCRIPT)                                                                                   \
    ASSET(FILE, confirm, js, SCRIPT)                                                                                   \
    ASSET(FILE, connection, js, SCRIPT)                                                                                \
    ASSET(FILE, dashboard, css, STYLE)                                                                                 \
    ASSET(FILE, dialog, js, SCRIPT)                                                                                    \
    ASSET(FILE, docs, css, STYLE)                                                                                      \
    ASSET(FILE, docs, js, SCRIPT)                                                                                      \
    ASSET(FILE, dom, js, SCRIPT)                                                                                       \
    ASSET(FILE, firings, js, SCRIPT)                                                                                   \
    ASSET(FILE, freezes, js, SCRIPT)                                                                                   \
    ASSET(FILE, grid, js, SCRIPT)                                                                                      \
    ASSET(FILE, history, js, SCRIPT)                                                                                   \
    ASSET(FILE, holders, js, SCRIPT)                                                                                   \
    ASSET(FILE, hosts, js, SCRIPT)                                                                                     \
    ASSET(FILE, icon, svg, IMAGE)                                                                                      \
    ASSET(FILE, job, js, SCRIPT)                                                                                       \
    ASSET(FILE, jobs, js, SCRIPT)                                                                                      \
    ASSET(FILE, lane, js, SCRIPT)                                                                                      \
    ASSET(FILE, locks, js, SCRIPT)                                                                                     \
    ASSET(FILE, main, js, SCRIPT)                                                                                      \
    ASSET(FILE, pace, js, SCRIPT)                                                                                      \
    ASSET(FILE, pager, js, SCRIPT)                                                                                     \
    ASSET(FILE, pausing, js, SCRIPT)                                                                                   \
    ASSET(FILE, planned, js, SCRIPT)                                                                                   \
    ASSET(FILE, problems, js, SCRIPT)                                                                                  \
    ASSET(FILE, reasons, js, SCRIPT)                                                                                   \
    ASSET(FILE, remembered, js, SCRIPT)                                                                                \
    ASSET(FILE, report, js, SCRIPT)                                                                                    \
    ASSET(FILE, rerun, js, SCRIPT)                                                                                     \
    ASSET(FILE, rounds, js, SCRIPT)                                                                                    \
    ASSET(FILE, status, js, SCRIPT)                                                                                    \
    ASSET(FILE, stream, js, SCRIPT)                                                                                    \
    ASSET(FILE, style, css, STYLE)                                                                                     \
    ASSET(FILE, subjects, js, SCRIPT)                                                                                  \
    ASSET(FILE, timeline, css, STYLE)                                                                                  \
    ASSET(FILE, timetables, js, SCRIPT)                                                                                \
    ASSET(FILE, token, js, SCRIPT)                                                                                     \
    ASSET(FILE, totals, js, SCRIPT)                                                                                    \
    ASSET(FILE, unpausing, js, SCRIPT)                                                                                 \
    ASSET(FILE, verbs, js, SCRIPT)

#define TAKE_IN(symbol, path, type, file)                                                                              \
    __asm__(".pushsection .rodata\n"                                                                                   \
            ".hidden web_" #symbol "_begin\n"                                                                          \
            ".hidden web_" #symbol "_end\n"                                                                            \
            ".global web_" #symbol "_begin\n"                                                                          \
            ".global web_" #symbol "_end\n"                                                                            \
            "web_" #symbol "_begin:\n"                                                                                 \
            ".incbin \"" BATON_SOURCE_DIR "/" file "\"\n"                                                              \
            "web_" #symbol "_end:\n"                                                                                   \
            ".byte 0\n"                                                                                                \
            ".popsection\n");                                                                                          \
    extern const uint8_t web_##symbol##_begin[];                                                                       \
    extern const uint8_t web_##symbol##_end[];
FILES(TAKE_IN)

#define ROW(symbol, path, type, file) {path, type, web_##symbol##_begin, web_##symbol##_end},
static const struct {
    const char *path;
    const char *content_type;
    const uint8_t *begin;
    const uint8_t *end;
} rows[] = {FILES(ROW)};

bool web_file(size_t i, struct web_file *file)
{
    if (i >= _Countof(rows)) {
        return false;
    }
    file->path = rows[i].path;
    file->content_type = rows[i].content_type;
    file->bytes = (struct slice){.base = rows[i].begin, .len = (uintptr_t)rows[i].end - (uintptr_t)rows[i].begin};
    return true;
}

bool web_find(struct slice path, struct web_file *file)
{
    for (size_t i = 0; web_file(i, file); i++) {
        if (slice_equal(path, slice_of(file->path))) {
            return true;
        }
    }
    return false;
}
