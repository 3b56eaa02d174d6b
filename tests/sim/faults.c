/* Numbers the faults, seeds their generators, and records what they did. */
#include "faults.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"

#define STREAM     (1ull << 32) /* the first random stream for faults, far from all other streams */
#define PER_STRIKE 1000u
#define PER_MEMBER 100u

static bool take_number(const char **at, uint32_t *number)
{
    char *end;
    unsigned long value = strtoul(*at, &end, 10);
    bool good = **at >= '0' && **at <= '9' && value < UINT32_MAX;
    *at = end;
    *number = (uint32_t)value;
    return good;
}

bool fault_choice_parse(struct fault_choice *choice, const char *text)
{
    choice->n = 0;
    while (*text != '\0') {
        struct fault_range *range = &choice->ranges[choice->n];
        if (choice->n++ == FAULTS_MAX || !take_number(&text, &range->first)) {
            return false;
        }
        range->last = range->first;
        if (*text == '-') {
            text++;
            if (!take_number(&text, &range->last)) {
                return false;
            }
        }
        if (*text == ',' && text[1] != '\0') {
            text++;
        } else if (*text != '\0') {
            return false;
        }
    }
    return true;
}

bool fault_choice_has(const struct fault_choice *choice, uint32_t number)
{
    if (choice == nullptr) {
        return true;
    }
    bool named = false;
    for (size_t i = 0; i < choice->n && !named; i++) {
        named = number >= choice->ranges[i].first && number <= choice->ranges[i].last;
    }
    return named == choice->only;
}

static bool begin(struct faults *faults, uint32_t number)
{
    CHECK(faults->number == 0 && number != 0);
    faults->number = number;
    faults->story = *faults->rng;
    rng_seed(faults->rng, faults->seed, STREAM + number);
    return fault_choice_has(faults->choice, number);
}

bool fault_begin_strike(struct faults *faults)
{
    memset(faults->starts, 0, sizeof faults->starts);
    return begin(faults, ++faults->strikes * PER_STRIKE);
}

bool fault_begin_start(struct faults *faults, unsigned member)
{
    CHECK(member < FAULT_MEMBERS_MAX);
    uint32_t start = faults->starts[member];
    if (start < PER_MEMBER - 1) { /* further starts before the next strike share the last number */
        faults->starts[member]++;
    }
    return begin(faults, faults->strikes * PER_STRIKE + (member + 1) * PER_MEMBER + start);
}

void fault_end(struct faults *faults)
{
    CHECK(faults->number != 0);
    faults->number = 0;
    *faults->rng = faults->story;
}

void fault_tell(const struct faults *faults, uint64_t now_ns, const char *what, const char *whom)
{
    struct fault_list *list = faults->list;
    if (list == nullptr || faults->number == 0) {
        return;
    }
    if (list->n == 0 || list->faults[list->n - 1].number != faults->number) {
        if (list->n == FAULTS_MAX) {
            return;
        }
        list->faults[list->n++] = (struct fault){.number = faults->number, .at_ns = now_ns};
    }
    struct fault *fault = &list->faults[list->n - 1];
    size_t len = strlen(fault->what);
    (void)snprintf(fault->what + len, sizeof fault->what - len, "%s%s%s%s", len == 0 ? "" : ", ", what,
                   whom[0] == '\0' ? "" : " ", whom);
}
