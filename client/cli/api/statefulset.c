#include "cli/api/statefulset.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/api/request.h"
#include "lib/result.h"

#define ACCOUNT "/var/run/secrets/kubernetes.io/serviceaccount/"

enum { TIMEOUT_MS = 3000, NAMESPACE_BYTES = 64, ORDINAL_DIGITS = 6 };

static bool read_namespace(char text[NAMESPACE_BYTES])
{
    FILE *file = fopen(ACCOUNT "namespace", "re");
    if (file == nullptr) {
        return false;
    }
    bool is_read = fscanf(file, "%63[a-z0-9-]", text) == 1;
    (void)fclose(file);
    return is_read;
}

bool statefulset_open(struct statefulset *set, const char *name)
{
    *set = (struct statefulset){.name = name};
    const char *host = getenv("KUBERNETES_SERVICE_HOST");
    const char *port = getenv("KUBERNETES_SERVICE_PORT");
    char namespace[NAMESPACE_BYTES];
    if (host == nullptr || port == nullptr || !read_namespace(namespace)) {
        (void)snprintf(set->why, sizeof set->why,
                       "this command runs only in a Kubernetes pod with a service account token");
        return false;
    }
    char text[512];
    (void)snprintf(text, sizeof text, "/apis/apps/v1/namespaces/%s/statefulsets/", namespace);
    set->path = request_path(text, name, "/scale");
    bool is_ipv6 = strchr(host, ':') != nullptr;
    (void)snprintf(text, sizeof text, "https://%s%s%s:%s", is_ipv6 ? "[" : "", host, is_ipv6 ? "]" : "", port);
    const struct baton_options options = {
        .endpoints = text, .token_file = ACCOUNT "token", .ca_file = ACCOUNT "ca.crt", .timeout_ms = TIMEOUT_MS};
    struct baton_result result;
    if (baton_open(&options, &set->client, &result) != BATON_OK) {
        (void)snprintf(set->why, sizeof set->why, "%.500s", result.text);
        return false;
    }
    return true;
}

void statefulset_close(struct statefulset *set)
{
    baton_close(set->client);
    free(set->path);
    json_decref(set->scale);
}

static bool call_scale(struct statefulset *set, const char *method, const json_t *body)
{
    struct baton_call call = {.method = method, .path = set->path, .body = body, .is_one_round = true};
    struct baton_result result;
    json_t *response = nullptr;
    enum baton_status status = baton_call(set->client, &call, &response, &result);
    set->retry_after_ms = result.remaining_ms;
    set->is_denied = result.http_status == 401 || result.http_status == 403 || result.http_status == 404;
    /* Kubernetes omits a replica count of 0, so only "kind" distinguishes such a response from an unrelated one. */
    if (status != BATON_OK || !result_has_string(response, "kind", "Scale")) {
        const char *message = json_string_value(json_object_get(response, "message"));
        (void)snprintf(set->why, sizeof set->why, "%s of the scale of StatefulSet %.60s failed: %.500s", method,
                       set->name, message != nullptr ? message : result.text);
        json_decref(response);
        return false;
    }
    json_decref(set->scale);
    set->scale = response;
    set->replicas = (int)json_integer_value(json_object_get(json_object_get(response, "spec"), "replicas"));
    return true;
}

bool statefulset_read(struct statefulset *set)
{
    return call_scale(set, "GET", nullptr);
}

bool statefulset_scale(struct statefulset *set, int replicas)
{
    (void)json_object_set_new(set->scale, "spec", json_pack("{s:i}", "replicas", replicas));
    return call_scale(set, "PUT", set->scale);
}

int statefulset_ordinal(const struct statefulset *set, const char *pod)
{
    size_t length = strlen(set->name);
    if (pod == nullptr || strncmp(pod, set->name, length) != 0 || pod[length] != '-') {
        return -1;
    }
    const char *digits = pod + length + 1;
    size_t n = strspn(digits, "0123456789");
    bool is_ordinal = n > 0 && n <= ORDINAL_DIGITS && digits[n] == 0 && (digits[0] != '0' || n == 1);
    return is_ordinal ? (int)strtol(digits, nullptr, 10) : -1;
}
