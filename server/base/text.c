#include "base/text.h"

struct slice text_skip_bom(struct slice text)
{
    const struct slice bom = slice_of(TEXT_BOM);
    return slice_begins(text, bom) ? (struct slice){.base = text.base + bom.len, .len = text.len - bom.len} : text;
}

static bool is_blank(uint8_t byte)
{
    return byte == ' ' || byte == '\t' || byte == '\r' || byte == '\n';
}

struct slice text_trim(struct slice text)
{
    while (text.len > 0 && is_blank(text.base[text.len - 1])) {
        text.len--;
    }
    while (text.len > 0 && is_blank(text.base[0])) {
        text.base++;
        text.len--;
    }
    return text;
}

bool text_is_utf16(struct slice text)
{
    if (slice_begins(text, slice_of("\xff\xfe")) || slice_begins(text, slice_of("\xfe\xff"))) {
        return true;
    }
    const uint8_t *at = text.base;
    return text.len >= 4 && (at[0] == 0) == (at[2] == 0) && (at[1] == 0) == (at[3] == 0) &&
           (at[0] == 0) != (at[1] == 0);
}
