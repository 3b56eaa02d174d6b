#include "moved.h"

#include <stdio.h>
#include <string.h>

static struct move {
    char file[256];
    unsigned line;
    unsigned version;
    unsigned wrong;
} moves[256];
static size_t n_moves;

[[gnu::constructor]] static void read_moves(void)
{
    for (struct move *move = moves; move < moves + _Countof(moves); move++) {
        if (scanf("%255s %u %u %u", move->file, &move->line, &move->version, &move->wrong) != 4) {
            return;
        }
        n_moves++;
    }
}

uint32_t moved_version(const char *file, unsigned line, uint32_t version)
{
    for (const struct move *move = moves; move < moves + n_moves; move++) {
        if (move->line == line && move->version == version && strcmp(move->file, file) == 0) {
            return move->wrong;
        }
    }
    return version;
}
