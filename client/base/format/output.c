#include "base/format/output.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "shared/system/errors.h"
#include "shared/system/text.h"

enum { WIDTH_DEFAULT = 80 };

static bool is_set(const char *variable)
{
    const char *value = getenv(variable);
    return value != nullptr && value[0] != 0;
}

void output_init(struct output *output, FILE *file)
{
    *output = (struct output){.file = file, .is_terminal = isatty(fileno(file)) != 0, .width = WIDTH_DEFAULT};
    if (!output->is_terminal) {
        return;
    }
    const char *term = getenv("TERM");
    output->has_colour = !is_set("NO_COLOR") && term != nullptr && strcmp(term, "dumb") != 0;
    output->width = text_terminal_width(file);
}

char *output_json_text(const struct output *output, const json_t *value)
{
    char *text = json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);
    if (text != nullptr && output->is_terminal && !text_is_plain(text)) {
        free(text);
        text = json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY | JSON_ENSURE_ASCII);
    }
    if (text == nullptr) {
        abort(); /* out of memory, since a parsed value can always be encoded */
    }
    return text;
}

void output_json(const struct output *output, const json_t *value)
{
    char *text = output_json_text(output, value);
    (void)fprintf(output->file, "%s\n", text);
    free(text);
}

void output_json_member(const struct output *output, const char *key, const json_t *value)
{
    char *text = output_json_text(output, value != nullptr ? value : json_null());
    (void)fprintf(output->file, "\"%s\":%s,", key, text);
    free(text);
}

bool output_is_read(const struct output *output)
{
    struct pollfd reader = {.fd = fileno(output->file)};
    return poll(&reader, 1, 0) <= 0 || (reader.revents & POLLERR) == 0;
}

bool output_flush(struct output *output)
{
    errno = 0;
    if ((fflush(output->file) != 0 || ferror(output->file) != 0) && output->error == 0) {
        /* If only an earlier write has failed, its errno is lost, so infer the cause. */
        output->error = errno != 0 ? errno : output_is_read(output) ? EIO : EPIPE;
    }
    return output->error == 0;
}

bool output_finish(struct output *output)
{
    if (output_flush(output)) {
        return true;
    }
    if (output->error == EPIPE) {
        (void)signal(SIGPIPE, SIG_DFL);
        (void)raise(SIGPIPE);
    }
    command_complain("can't write the output: %s", strerror(output->error));
    return false;
}
