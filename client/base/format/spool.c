#include "base/format/spool.h"

#include <stdlib.h>

void spool_open(struct spool *spool, const struct output *real)
{
    *spool = (struct spool){.output = *real};
    spool->output.file = open_memstream(&spool->text, &spool->len);
    if (spool->output.file == nullptr) {
        abort();
    }
}

void spool_close(struct spool *spool)
{
    (void)fclose(spool->output.file);
    free(spool->text);
}

void spool_add_element(struct spool *spool, const json_t *value)
{
    char *text = output_json_text(&spool->output, value);
    (void)fprintf(spool->output.file, "%s%s", ftell(spool->output.file) > 0 ? "," : "", text);
    free(text);
}

void spool_print(const struct spool *spool, const struct output *real)
{
    if (fflush(spool->output.file) != 0 || ferror(spool->output.file) != 0) {
        abort();
    }
    (void)fwrite(spool->text, 1, spool->len, real->file);
}

void spool_print_array(const struct spool *spool, const char *key, const struct output *real)
{
    (void)fprintf(real->file, "\"%s\":[", key);
    spool_print(spool, real);
    (void)fputc(']', real->file);
}
