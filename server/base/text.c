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

size_t text_measure_utf8(const uint8_t *p, size_t left)
{
    size_t len = p[0] < 0x80 ? 1 : p[0] < 0xc2 ? 0 : p[0] < 0xe0 ? 2 : p[0] < 0xf0 ? 3 : p[0] < 0xf5 ? 4 : 0;
    if (len == 0 || len > left) {
        return 0;
    }
    for (size_t i = 1; i < len; i++) {
        if ((p[i] & 0xc0) != 0x80) {
            return 0;
        }
    }
    bool overlong = (p[0] == 0xe0 && p[1] < 0xa0) || (p[0] == 0xf0 && p[1] < 0x90);
    bool surrogate = p[0] == 0xed && p[1] >= 0xa0;
    bool beyond = p[0] == 0xf4 && p[1] >= 0x90;
    return overlong || surrogate || beyond ? 0 : len;
}

bool text_is_utf8(struct slice text)
{
    for (size_t i = 0; i < text.len;) {
        size_t len = text_measure_utf8(text.base + i, text.len - i);
        if (len == 0) {
            return false;
        }
        i += len;
    }
    return true;
}
