/* options: parses the command line and the environment, and prints --help, using the table in flags.c. */
#include "config/options.h"

#include <string.h>
#include <unistd.h>

#include "base/names.h"
#include "base/text.h"
#include "config/flag_hint.h"
#include "config/flags.h"

enum { FLAGS_MAX = 40 }; /* an upper bound for `flag_count` */

/* ---- help ---- */

/* Prints `text` indented, and wrapped at 80 columns. */
static void print_indented(FILE *out, const char *text)
{
    enum { INDENT = 8, WIDTH = 80 };
    for (size_t column = 0; *text != 0; text += strspn(text, " \n")) {
        size_t len = strcspn(text, " \n");
        if (column + 1 + len > WIDTH) {
            (void)fputc('\n', out);
            column = 0;
        }
        column += (size_t)fprintf(out, "%*s%.*s", column == 0 ? INDENT : 1, "", (int)len, text);
        text += len;
    }
    (void)fputc('\n', out);
}

static void print_flag(FILE *out, const struct flag *flag)
{
    char variable[FLAG_NAME_BYTES];
    flag_variable(flag->name, variable);
    (void)fprintf(out, "  --%s%s%s\n", flag->name, flag->argument == nullptr ? "" : " ",
                  flag->argument == nullptr ? "" : flag->argument);
    print_indented(out, flag->help);
    char defaults[256];
    (void)snprintf(defaults, sizeof defaults, "default: %s; environment: %s", flag->standard, variable);
    print_indented(out, defaults);
}

void options_print_help(FILE *out)
{
    (void)fprintf(
        out,
        "batond %s: one node of a replicated lock service\n\n"
        "usage: batond [flags]\n"
        "       batond setup FILE [options]\n"
        "           install a bundle from baton init, and start\n"
        "       batond service [--root DIR] [flags]\n"
        "           run the node that setup installed, without systemd\n"
        "       batond restore --from FILE [--min-token N] [flags]\n"
        "           create a new cluster from a backup\n"
        "       batond recover [--min-token N] [flags]\n"
        "           create a new cluster after quorum loss\n"
        "       batond inspect [--json] [--entries N] DIR|FILE\n"
        "           show and verify a data directory or backup\n"
        "       batond health [flags]\n"
        "           check that the node with these flags is ready\n"
        "\nWithout flags, batond runs as a single durable node. A flag overrides its\nenvironment variable.\n\n",
        BATON_VERSION);
    for (int i = 0; i < flag_count; i++) {
        print_flag(out, &flag_table[i]);
    }
    (void)fputs("  --help\n"
                "        show this help\n"
                "  --version\n"
                "        show the versions of batond, libraft and the data format\n\n"
                "exit codes:\n"
                "  0   stopped by SIGTERM or SIGINT\n"
                "  1   runtime failure: disk, network or memory\n"
                "  64  usage error: an invalid flag or value, or an unprotected address\n"
                "  65  the data directory is damaged, another node's, or a newer version's\n",
                out);
}

/* ---- parsing ---- */

/* Only exact names match. getopt_long isn't used because it accepts abbreviations, whose meaning could change when a
 * later version adds a flag. */

static const struct flag *flag_find(struct slice name)
{
    for (int i = 0; i < flag_count; i++) {
        if (slice_equal(name, slice_of(flag_table[i].name))) {
            return &flag_table[i];
        }
    }
    return nullptr;
}

static enum options_verdict argument_refuse(const char *argument, struct slice name, struct error_text *error)
{
    if (name.len == 0) {
        (void)error_set(error, ERROR_INVALID, "\"%.100s\" is not a flag: batond accepts only flags, see --help",
                        argument);
    } else {
        char hint[FLAG_HINT_BYTES];
        flag_hint(name, hint);
        (void)error_set(error, ERROR_INVALID, "there is no flag %.*s%s See --help", (int)strcspn(argument, "="),
                        argument, hint);
    }
    return OPTIONS_WRONG;
}

struct argument {
    struct slice name; /* without dashes; empty when it isn't a flag */
    const char *value; /* the text after '='; NULL: none */
};

static struct argument argument_split(const char *text)
{
    struct argument argument = {.name = slice_of("")};
    if (strncmp(text, "--", 2) == 0 && text[2] != 0) {
        const char *equals = strchr(text, '=');
        argument.name = slice_of(text + 2);
        argument.name.len = equals == nullptr ? argument.name.len : (size_t)(equals - text - 2);
        argument.value = equals == nullptr ? nullptr : equals + 1;
    } else if (text[0] == '-' && text[1] != 0) {
        /* A flag with one dash is rejected, but its name is used to suggest the right flag. */
        argument.name = slice_of(text + 1);
        argument.name.len = strcspn(text + 1, "=");
    }
    return argument;
}

static bool flag_takes_path(const struct flag *flag)
{
    return flag->argument != nullptr && (strcmp(flag->argument, "FILE") == 0 || strcmp(flag->argument, "DIR") == 0);
}

/* Rejects a path with a control character. The path is never corrected instead, because the corrected path could name a
 * different, empty data directory. */
static enum error check_path(const char *path, const char *from, struct error_text *error)
{
    for (size_t i = 0; path[i] != 0; i++) {
        unsigned char byte = (unsigned char)path[i];
        if (byte == '\r') {
            return error_set(error, ERROR_INVALID,
                             "%s: the path has a control character, a carriage return (\\r), after \"%.*s\": save the "
                             "file that sets it with LF line endings, not CRLF",
                             from, (int)i, path);
        }
        if (byte < ' ' || byte == 0x7f) {
            return error_set(error, ERROR_INVALID,
                             "%s: the path has the control character \\x%02x after \"%.*s\": remove it", from, byte,
                             (int)i, path);
        }
    }
    return ERROR_NONE;
}

static enum error set_value(struct options *options, const struct flag *flag, const char *value, const char *from,
                            struct error_text *error)
{
    enum error failed = flag_takes_path(flag) ? check_path(value, from, error) : ERROR_NONE;
    return failed != ERROR_NONE ? failed : flag->set(options, value, from, error);
}

static enum options_verdict set_flag(struct options *options, const struct flag *flag, const char *value,
                                     struct error_text *error)
{
    char from[FLAG_NAME_BYTES];
    (void)snprintf(from, sizeof from, "--%s", flag->name);
    if (value == nullptr) {
        (void)error_set(error, ERROR_INVALID, "%s needs a value: %s %s", from, from, flag->argument);
        return OPTIONS_WRONG;
    }
    return set_value(options, flag, value, from, error) == ERROR_NONE ? OPTIONS_RUN : OPTIONS_WRONG;
}

static enum options_verdict read_arguments(struct options *options, int argc, char *const argv[], bool given[FLAGS_MAX],
                                           struct error_text *error)
{
    for (int i = 1; i < argc; i++) {
        struct argument argument = argument_split(argv[i]);
        if (strcmp(argv[i], "--help") == 0) {
            return OPTIONS_HELP;
        }
        if (strcmp(argv[i], "--version") == 0) {
            return OPTIONS_VERSION;
        }
        const struct flag *flag = strncmp(argv[i], "--", 2) == 0 ? flag_find(argument.name) : nullptr;
        if (flag == nullptr) {
            return argument_refuse(argv[i], argument.name, error);
        }
        const char *value = argument.value;
        if (flag->argument == nullptr && value != nullptr) {
            (void)error_set(error, ERROR_INVALID, "--%s takes no value", flag->name);
            return OPTIONS_WRONG;
        }
        if (flag->argument == nullptr) {
            value = "1";
        } else if (value == nullptr && i + 1 < argc) {
            value = argv[++i];
        }
        given[flag - flag_table] = true;
        if (set_flag(options, flag, value, error) != OPTIONS_RUN) {
            return OPTIONS_WRONG;
        }
    }
    return OPTIONS_RUN;
}

/* Returns the value of an environment variable, or NULL if it is not set. If an environment file begins with a byte
 * order mark, the mark ends up in the name of its first variable. So the name is also tried with such a mark in
 * front. */
static const char *variable_find(char *(*environment)(const char *name), const char *name)
{
    char marked[sizeof TEXT_BOM + FLAG_NAME_BYTES];
    (void)snprintf(marked, sizeof marked, TEXT_BOM "%s", name);
    const char *value = environment(marked);
    return value != nullptr ? value : environment(name);
}

/* Returns a copy of `value` without a byte order mark, surrounding blanks, and the quotes that `docker run --env-file`
 * leaves in. */
static const char *variable_trim(struct options *options, const char *value)
{
    struct slice text = text_trim(text_skip_bom(slice_of(value)));
    if (text.len >= 2 && (text.base[0] == '"' || text.base[0] == '\'') && text.base[text.len - 1] == text.base[0]) {
        text = (struct slice){.base = text.base + 1, .len = text.len - 2};
    }
    struct slice copy = arena_copy(&options->strings, text);
    CHECK(slice_is_present(copy));
    return (const char *)copy.base;
}

static enum error set_variable(struct options *options, const struct flag *flag, const char *value, const char *name,
                               struct error_text *error)
{
    const char *trimmed = variable_trim(options, value);
    if (trimmed[0] == 0) {
        return ERROR_NONE;
    }
    /* A path is not trimmed if it exists as given. Nor is it trimmed if it has a tab, CR or LF, so that check_path
     * rejects it. */
    if (flag_takes_path(flag) && (access(value, F_OK) == 0 || strpbrk(value, "\t\r\n") != nullptr)) {
        return set_value(options, flag, value, name, error);
    }
    if (strstr(trimmed, " #") != nullptr) {
        return error_set(error, ERROR_INVALID, "%s: the value has \" #\": put a comment on a line of its own", name);
    }
    return set_value(options, flag, trimmed, name, error);
}

static enum options_verdict read_environment(struct options *options, char *(*environment)(const char *name),
                                             const bool given[FLAGS_MAX], struct error_text *error)
{
    for (int i = 0; i < flag_count; i++) {
        char name[FLAG_NAME_BYTES];
        flag_variable(flag_table[i].name, name);
        const char *value = given[i] ? nullptr : variable_find(environment, name);
        if (value != nullptr && set_variable(options, &flag_table[i], value, name, error) != ERROR_NONE) {
            return OPTIONS_WRONG;
        }
    }
    return OPTIONS_RUN;
}

static enum options_verdict check_together(struct options *options, struct error_text *error)
{
    if (!options->has_node) {
        if (gethostname(options->node, sizeof options->node - 1) != 0 || !node_name_is_valid(slice_of(options->node))) {
            (void)error_set(error, ERROR_INVALID, "the host name is not a valid node name: give --node NAME");
            return OPTIONS_WRONG;
        }
    }
    if (options->heartbeat_ms * 2 > options->election_timeout_ms) {
        (void)error_set(error, ERROR_INVALID,
                        "--heartbeat %u is more than half of --election-timeout %u: make it smaller",
                        options->heartbeat_ms, options->election_timeout_ms);
        return OPTIONS_WRONG;
    }
    if (options->cluster_key_also_len > 0 && options->cluster_key_len == 0) {
        (void)error_set(error, ERROR_INVALID,
                        "--cluster-key-also requires --cluster-key-file, the key that this node uses");
        return OPTIONS_WRONG;
    }
    if ((options->tls_cert == nullptr) != (options->tls_key == nullptr)) {
        (void)error_set(error, ERROR_INVALID, "--tls-cert and --tls-key require each other: give both, or neither");
        return OPTIONS_WRONG;
    }
    if (options->tls_ca != nullptr && options->tls_cert == nullptr) {
        (void)error_set(error, ERROR_INVALID,
                        "--tls-ca needs --tls-cert and --tls-key, which this node presents to its peers");
        return OPTIONS_WRONG;
    }
    return OPTIONS_RUN;
}

enum options_verdict options_parse(struct options *options, int argc, char *const argv[],
                                   char *(*environment)(const char *name), struct error_text *error)
{
    *options = (struct options){
        .arguments = argv,
        .data_dir = "./baton-data",
        .election_timeout_ms = 300,
        .heartbeat_ms = 50,
        .commit_timeout_ms = 5000,
        .request_timeout_ms = 10000,
        .disk_io = DISK_UV_AUTO,
        .log_level = LOG_LEVEL_INFO,
        .log_format = LOG_WRITER_TEXT,
    };
    arena_init(&options->strings, 0);
    bool given[FLAGS_MAX] = {false};
    CHECK(flag_count <= FLAGS_MAX);
    enum options_verdict verdict = read_arguments(options, argc, argv, given, error);
    if (verdict == OPTIONS_RUN) {
        verdict = read_environment(options, environment, given, error);
    }
    return verdict == OPTIONS_RUN ? check_together(options, error) : verdict;
}

void options_close(struct options *options)
{
    spec_close(&options->cluster);
    spec_close(&options->moved);
    tokens_close(options->tokens);
    arena_close(&options->strings);
    explicit_bzero(options->cluster_key, sizeof options->cluster_key);
    explicit_bzero(options->cluster_key_also, sizeof options->cluster_key_also);
}
