#include "cli/api/parallel.h"

#include <pthread.h>
#include <stdlib.h>
#include <sys/param.h>

#include "lib/client.h"

/* A thread needs its own connection, and with TLS a handshake, which only pays for many items. */
enum { THREADS_MAX = 8, ITEMS_PER_THREAD = 32 };

struct mapping {
    const json_t *items;
    parallel_work *work;
    const void *context;
    json_t **results;
    atomic_size_t next; /* the index of the first item that no thread has taken */
    atomic_bool has_failed;
};

struct worker {
    struct mapping *mapping;
    struct request request;
    pthread_t thread;
    bool has_thread;
};

static void mapping_run(struct mapping *mapping, struct request *request)
{
    while (request->code == 0 && !mapping->has_failed) {
        size_t index = mapping->next++;
        if (index >= json_array_size(mapping->items)) {
            break;
        }
        mapping->results[index] = mapping->work(request, json_array_get(mapping->items, index), mapping->context);
    }
}

static void *worker_run(void *argument)
{
    struct worker *worker = argument;
    mapping_run(worker->mapping, &worker->request);
    return nullptr;
}

static void mapping_run_in_threads(struct mapping *mapping, struct request *request, size_t n_threads)
{
    struct worker workers[THREADS_MAX];
    for (size_t i = 0; i < n_threads; i++) {
        workers[i] = (struct worker){.mapping = mapping, .request = *request};
        workers[i].request.original = request;
        workers[i].request.has_any_copy_failed = &mapping->has_failed;
        workers[i].request.client = client_copy(request->client);
        if (workers[i].request.client == nullptr) {
            abort();
        }
        baton_call_trust_endpoints(workers[i].request.client);
    }
    for (size_t i = 0; i < n_threads; i++) {
        workers[i].has_thread = client_start_thread(&workers[i].thread, worker_run, &workers[i]);
    }
    for (size_t i = 0; i < n_threads; i++) {
        if (workers[i].has_thread) {
            (void)pthread_join(workers[i].thread, nullptr);
        }
        baton_close(workers[i].request.client);
    }
}

json_t *parallel_map(struct request *request, const json_t *items, parallel_work *work, const void *context)
{
    size_t n = json_array_size(items);
    struct mapping mapping = {
        .items = items, .work = work, .context = context, .results = calloc(n + 1, sizeof(json_t *))};
    if (mapping.results == nullptr) {
        abort();
    }
    mapping_run_in_threads(&mapping, request, MIN(n / ITEMS_PER_THREAD, THREADS_MAX));
    mapping_run(&mapping, request); /* all items, if they were too few for a thread or none could be started */
    json_t *results = json_array();
    for (size_t i = 0; i < n && mapping.results[i] != nullptr; i++) {
        (void)json_array_append_new(results, mapping.results[i]);
    }
    free((void *)mapping.results);
    return results;
}
