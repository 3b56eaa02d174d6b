/* baton init and baton bundle: their options and help. These commands manage a cluster's CA and its bundles, which are
 * the files of settings and secrets that are installed on nodes and hosts. client/cli/authority does the work. */
#include <stddef.h>

#include "base/options.h"
#include "cli/authority/authority.h"
#include "cli/cmd/command.h"
#include "shared/setup/setup.h"
#include "shared/system/errors.h"

enum {
    WITH_RECEIVER = 1,
    WITH_CERTIFICATE = 2,
    WITH_GRACE = 4,
    WITH_HOLDER = 8,
    WITH_PREFIXES = 16,
    WITH_ORIGIN = 32,
    GRACE_MS = 7 * 86400 * 1000
};

struct verb {
    const char *name, *arguments, *about, *example;
    authority_change *change;
    unsigned options;
};

static int request_run(struct authority_request request, authority_change *change, const char *from)
{
    if (change == authority_replace_ca && from == nullptr && (request.word_count > 0 || request.grace_ms != GRACE_MS)) {
        command_complain("NAME=HOST and --grace need --from: see baton bundle replace-ca --help");
        return EXIT_USAGE;
    }
    json_t *origin = from != nullptr ? setup_describe_node(from) : nullptr;
    if (from != nullptr && origin == nullptr) {
        return EXIT_OUTPUT;
    }
    request.origin = origin;
    request.creates = change == authority_init || origin != nullptr;
    int code = authority_run(&request, change);
    json_decref(origin);
    return code;
}

static int verb_run(const struct verb *verb, int argc, char **argv)
{
    struct authority_request request = {.days = OPTION_ABSENT, .grace_ms = GRACE_MS};
    const char *from = nullptr;
    struct option_entry options[7] = {0};
    int count = 0;
    if (verb->options & WITH_RECEIVER) {
        options[count++] =
            (struct option_entry){"webhook-file", 0, "FILE", "the nodes send notifications to the URL in FILE",
                                  .text = &request.webhook_file};
        options[count++] =
            (struct option_entry){"notify-command", 0, "CMD", "the nodes pass notifications to this shell command",
                                  .text = &request.notify_command};
        options[count++] = (struct option_entry){"heartbeat-file", 0, "FILE",
                                                 "the nodes request the URL in FILE each minute while they\ncan notify "
                                                 "(default: as before; /dev/null for none)",
                                                 .text = &request.heartbeat_file};
    }
    if (verb->options & WITH_CERTIFICATE) {
        options[count++] = (struct option_entry){
            "days", 0, "N", "lifetime of certificates (default: as before, or 365)", .number = &request.days};
        options[count++] = (struct option_entry){"san",
                                                 0,
                                                 "HOST",
                                                 "another name or address in each certificate; repeatable",
                                                 .text = request.sans,
                                                 .repeats_max = AUTHORITY_SANS};
    }
    if (verb->options & WITH_HOLDER) {
        options[count++] = (struct option_entry){"holder", 0, "NAME", "bind the token to this host name instead",
                                                 .text = &request.holder};
    }
    if (verb->options & WITH_PREFIXES) {
        options[count++] = (struct option_entry){"prefixes", 0, "LIST",
                                                 "job id prefixes, as in web.*,cache.* (default: as before, or *)",
                                                 .text = &request.prefixes};
    }
    if (verb->options & WITH_ORIGIN) {
        options[count++] =
            (struct option_entry){"from", 0, "DIR", "a node's /etc/baton, or a copy of it", .text = &from};
    }
    if (verb->options & WITH_GRACE) {
        options[count] = (struct option_entry){"grace", 0, "DUR", "how long old secrets still work (default: 7d)",
                                               .duration_ms = &request.grace_ms};
    }
    const struct usage usage = {.name = verb->name,
                                .arguments = verb->arguments,
                                .about = verb->about,
                                .example = verb->example,
                                .exits =
                                    "1    the contents of DIR don't allow it\n74   a file can't be read or written",
                                .options = options};
    struct arguments arguments;
    int code = options_parse(&usage, argc, argv, &arguments);
    if (code != OPTIONS_GO_ON) {
        return code;
    }
    request.directory = arguments.list[0];
    request.words = arguments.list + 1;
    request.word_count = arguments.count - 1;
    return request_run(request, verb->change, from);
}

int command_init(int argc, char **argv)
{
    static const struct verb verb = {
        "init",
        "DIR NAME=HOST...",
        "Creates a cluster's CA in DIR, with a bundle for each node, one for job hosts and one for the admin.\n"
        "HOST may end in :HTTP_PORT[:RAFT_PORT]. An existing CA is never overwritten.\n"
        "Without --webhook-file or --notify-command, nobody is notified of problems.",
        "baton init cluster n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3 --webhook-file slack.url",
        authority_init,
        WITH_RECEIVER | WITH_CERTIFICATE};
    return verb_run(&verb, argc, argv);
}

static int bundle_list(int argc, char **argv)
{
    static const struct verb verb = {
        "bundle list",
        "DIR",
        "Lists the nodes, tokens and expiry dates, and rewrites any bundle that is missing.",
        "baton bundle list cluster",
        authority_list,
        0};
    return verb_run(&verb, argc, argv);
}

static int bundle_renew(int argc, char **argv)
{
    static const struct verb verb = {"bundle renew",
                                     "DIR",
                                     "Gives each node a new key and certificate. Only the nodes need a setup.",
                                     "baton bundle renew cluster",
                                     authority_renew,
                                     WITH_CERTIFICATE};
    return verb_run(&verb, argc, argv);
}

static int bundle_replace_ca(int argc, char **argv)
{
    static const struct verb verb = {
        "bundle replace-ca",
        "DIR [NAME=HOST]...",
        "Replaces a CA that has leaked, expires or has lost its key. Every host needs a setup.\n"
        "If DIR is lost, --from creates it anew from a node's files, with new secrets for all tokens.\n"
        "NAME=HOST adds a member that those files don't name.",
        "baton bundle replace-ca cluster\nbaton bundle replace-ca cluster --from /etc/baton",
        authority_replace_ca,
        WITH_CERTIFICATE | WITH_ORIGIN | WITH_GRACE};
    return verb_run(&verb, argc, argv);
}

static int bundle_move_node(int argc, char **argv)
{
    static const struct verb verb = {"bundle move-node",
                                     "DIR NAME=HOST",
                                     "Gives a node a new address. It keeps its name and data.\n"
                                     "HOST may end in :HTTP_PORT[:RAFT_PORT].",
                                     "baton bundle move-node cluster n3=10.0.1.3",
                                     authority_move_node,
                                     0};
    return verb_run(&verb, argc, argv);
}

static int bundle_add_node(int argc, char **argv)
{
    static const struct verb verb = {"bundle add-node",
                                     "DIR NAME=HOST",
                                     "Writes the bundle of a node that joins the running cluster.",
                                     "baton bundle add-node cluster n4=10.0.0.4",
                                     authority_add_node,
                                     0};
    return verb_run(&verb, argc, argv);
}

static int bundle_replace_node(int argc, char **argv)
{
    static const struct verb verb = {"bundle replace-node",
                                     "DIR NAME",
                                     "Writes a bundle with which a node that has lost its data joins again.",
                                     "baton bundle replace-node cluster n3",
                                     authority_replace_node,
                                     0};
    return verb_run(&verb, argc, argv);
}

static int bundle_remove_node(int argc, char **argv)
{
    static const struct verb verb = {"bundle remove-node",
                                     "DIR NAME",
                                     "Removes a node from the bundles. `baton member rm` removes it from the cluster.",
                                     "baton bundle remove-node cluster n3",
                                     authority_remove_node,
                                     0};
    return verb_run(&verb, argc, argv);
}

static int bundle_add_host(int argc, char **argv)
{
    static const struct verb verb = {"bundle add-host",
                                     "DIR NAME",
                                     "Writes a bundle for one job host, with a token bound to the host NAME.",
                                     "baton bundle add-host cluster web-1",
                                     authority_add_host,
                                     WITH_HOLDER | WITH_PREFIXES};
    return verb_run(&verb, argc, argv);
}

static int bundle_add_reader(int argc, char **argv)
{
    static const struct verb verb = {"bundle add-reader",
                                     "DIR NAME",
                                     "Writes a read-only token to DIR/NAME.token, for Prometheus or the dashboard.",
                                     "baton bundle add-reader cluster prometheus",
                                     authority_add_reader,
                                     WITH_PREFIXES};
    return verb_run(&verb, argc, argv);
}

static int bundle_rotate(int argc, char **argv)
{
    static const struct verb verb = {
        "bundle rotate",
        "DIR TOKEN",
        "Gives a token a new secret. TOKEN is hosts, admin, nodes, join, or a name that you added.",
        "baton bundle rotate cluster hosts",
        authority_rotate,
        WITH_GRACE};
    return verb_run(&verb, argc, argv);
}

static int bundle_revoke(int argc, char **argv)
{
    static const struct verb verb = {"bundle revoke",
                                     "DIR TOKEN",
                                     "Deletes the token of a host or a reader.",
                                     "baton bundle revoke cluster web-1",
                                     authority_revoke,
                                     0};
    return verb_run(&verb, argc, argv);
}

static int bundle_set_receiver(int argc, char **argv)
{
    static const struct verb verb = {
        "bundle set-receiver",
        "DIR",
        "Replaces the receiver of notifications, or the heartbeat's URL, in the nodes' bundles.",
        "baton bundle set-receiver cluster --webhook-file slack.url",
        authority_set_receiver,
        WITH_RECEIVER};
    return verb_run(&verb, argc, argv);
}

int command_bundle(int argc, char **argv)
{
    static const struct command commands[] = {
        {"list", "list nodes, tokens and expiry dates", bundle_list},
        {"renew", "renew the nodes' certificates", bundle_renew},
        {"replace-ca", "replace the CA, also if its directory is lost", bundle_replace_ca},
        {"add-node", "add a node", bundle_add_node},
        {"move-node", "give a node a new address", bundle_move_node},
        {"replace-node", "let a node join again after a disk loss", bundle_replace_node},
        {"remove-node", "remove a node from the bundles", bundle_remove_node},
        {"add-host", "issue a bundle with a token bound to one host", bundle_add_host},
        {"add-reader", "issue a read-only token", bundle_add_reader},
        {"rotate", "give a token a new secret", bundle_rotate},
        {"revoke", "delete the token of a host or a reader", bundle_revoke},
        {"set-receiver", "change where notifications go", bundle_set_receiver},
        {nullptr, nullptr, nullptr},
    };
    return command_dispatch("baton bundle", commands, argc, argv);
}
