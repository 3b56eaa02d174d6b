#include "base/list.h"

#include "base/check.h"

/* If `previous` is NULL, `link` becomes the first of the chain. */
static void insert_after(struct chain *chain, struct chain_link *previous, struct chain_link *link)
{
    CHECK(link->chain == nullptr);
    link->chain = chain;
    link->previous = previous;
    link->next = previous == nullptr ? chain->first : previous->next;
    *(link->next == nullptr ? &chain->last : &link->next->previous) = link;
    *(previous == nullptr ? &chain->first : &previous->next) = link;
    chain->n++;
}

void chain_append(struct chain *chain, struct chain_link *link)
{
    insert_after(chain, chain->last, link);
}

void chain_insert_sorted(struct chain *chain, struct chain_link *link,
                         bool (*precedes)(struct chain_link *link, struct chain_link *other))
{
    struct chain_link *previous = chain->last;
    while (previous != nullptr && precedes(link, previous)) {
        previous = previous->previous;
    }
    insert_after(chain, previous, link);
}

void chain_move_all(struct chain *from, struct chain *to)
{
    while (from->first != nullptr) {
        struct chain_link *link = from->first;
        chain_remove(link);
        chain_append(to, link);
    }
}

void chain_remove(struct chain_link *link)
{
    struct chain *chain = link->chain;
    if (chain == nullptr) {
        return;
    }
    *(link->previous == nullptr ? &chain->first : &link->previous->next) = link->next;
    *(link->next == nullptr ? &chain->last : &link->next->previous) = link->previous;
    chain->n--;
    *link = (struct chain_link){0};
}
