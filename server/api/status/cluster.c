/* cluster: renders the response of GET /cluster, and both sides of a request to join the cluster: the member's
 * response, and the joining node's request and its parsing of that response. */
#include <stdio.h>
#include <string.h>

#include "api/json.h"
#include "api/request.h"
#include "base/limits.h"

#define ID_TEXT_BYTES      33u
#define DETAIL_SHOWN_BYTES 300u

static void print_id(const uint8_t id[16], char text[ID_TEXT_BYTES])
{
    for (size_t i = 0; i < 16; i++) {
        (void)snprintf(text + 2 * i, 3, "%02x", id[i]);
    }
}

static void put_node(struct json_writer *json, const struct api_node *node)
{
    json_begin(json, nullptr, '{');
    json_put_word(json, "name", node->name);
    json_put_word(json, "role", node->role);
    json_put_word(json, "http", node->http);
    json_put_word(json, "raft", node->raft);
    json_put_flag(json, "reachable", node->reachable);
    if (node->rolled_back) {
        json_put_flag(json, "rolled_back", true);
    }
    if (node->has_match_index) {
        json_put_number(json, "match_index", node->match_index);
    } else {
        json_put_null(json, "match_index");
    }
    json_put_text_or_null(json, "version", slice_of(node->version));
    if (slice_is_present(node->host)) {
        json_put_text(json, "host", node->host);
    }
    json_put_flag_if_set(json, "rebooting", node->is_rebooting);
    json_end(json, '}');
}

void api_render_cluster(const struct api_cluster *cluster, struct api_answer *answer)
{
    struct json_writer json = answer_begin(answer, 200);
    json_put_text_or_null(&json, "leader", slice_of(cluster->leader));
    json_put_number(&json, "term", cluster->term);
    json_put_number(&json, "commit_index", cluster->commit_index);
    json_begin(&json, "nodes", '[');
    for (size_t i = 0; i < cluster->n_nodes; i++) {
        put_node(&json, &cluster->nodes[i]);
    }
    json_end(&json, ']');
    if (cluster->change != nullptr) {
        json_begin(&json, "change", '{');
        json_put_text(&json, "name", cluster->change->name);
        json_put_word(&json, "state", member_step_name(cluster->change->step));
        json_end(&json, '}');
    } else {
        json_put_null(&json, "change");
    }
    if (cluster->token_role != nullptr) {
        json_put_word(&json, "token_role", cluster->token_role);
    }
    answer_end(&json);
}

void api_render_joining(const struct outcome *outcome, const struct api_cluster *cluster, struct api_answer *answer)
{
    char id[ID_TEXT_BYTES];
    print_id(cluster->id, id);
    CHECK(outcome->has_member);
    struct json_writer json = answer_begin(answer, 202);
    json_put_number(&json, "id", outcome->member.id);
    json_put_word(&json, "cluster_id", id);
    json_begin(&json, "members", '[');
    for (size_t i = 0; i < cluster->n_nodes; i++) {
        json_begin(&json, nullptr, '{');
        json_put_word(&json, "name", cluster->nodes[i].name);
        json_put_word(&json, "http", cluster->nodes[i].http);
        json_put_word(&json, "raft", cluster->nodes[i].raft);
        json_end(&json, '}');
    }
    json_end(&json, ']');
    answer_end(&json);
}

/* ---- the joining node's side ---- */

void api_render_join(const struct api_join *join, struct buffer *body)
{
    char incarnation[ID_TEXT_BYTES];
    print_id(join->incarnation, incarnation);
    struct json_writer json = {.text = body};
    json_begin(&json, nullptr, '{');
    json_put_word(&json, "name", join->name);
    json_put_word(&json, "incarnation", incarnation);
    json_put_word(&json, "http", join->http);
    json_put_word(&json, "raft", join->raft);
    json_end(&json, '}');
}

static struct slice field_text(const json_t *root, const char *key)
{
    const json_t *value = json_object_get(root, key);
    return (struct slice){.base = (const uint8_t *)json_string_value(value), .len = json_string_length(value)};
}

/* The response may come from a proxy or from another service instead of batond, so its body can be anything. */
bool api_parse_joined(unsigned status, struct slice body, struct api_joined *joined, struct error_text *why)
{
    json_error_t error;
    json_t *root = body.len == 0 ? nullptr : json_loadb((const char *)body.base, body.len, 0, &error);
    json_int_t id = json_integer_value(json_object_get(root, "id"));
    bool is_joined = status == 202 && id > 0 &&
                     hexadecimal_parse(field_text(root, "cluster_id"), joined->cluster_id, sizeof joined->cluster_id);
    if (is_joined) {
        joined->id = (uint64_t)id;
    } else {
        struct slice detail = field_text(root, "detail");
        detail = detail.len > 0 ? detail : slice_of("not a batond response");
        detail.len = detail.len < DETAIL_SHOWN_BYTES ? detail.len : DETAIL_SHOWN_BYTES;
        (void)error_set(why, ERROR_INVALID, "it responded with %u: %.*s", status, SLICE_PRINT(detail));
    }
    json_decref(root);
    return is_joined;
}
