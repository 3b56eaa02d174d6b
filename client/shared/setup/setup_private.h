/* A setup has four steps: plan the files in memory (plan.c), refuse an unsafe setup (preflight.c), write the files
 * (install.c), and start and check the services (verify.c). The first two steps change nothing on the host. A function
 * that reports a failure, as false or as an exit code, has already printed the reason.
 *
 * The record is the JSON object that setup keeps between runs, in the file setup.state. The archive is baton's release
 * tarball, which setup installs in /usr/local. */
#ifndef BATON_SHARED_SETUP_SETUP_PRIVATE_H
#define BATON_SHARED_SETUP_SETUP_PRIVATE_H

#include <jansson.h>
#include <stdint.h>

#include "shared/bundle/bundle.h"
#include "shared/setup/setup.h"
#include "shared/system/errors.h"
#include "shared/system/system.h"
#include "shared/system/text.h"

enum { SETUP_FILES = 16 };

enum file_state {
    FILE_CURRENT,
    FILE_MISSING,
    FILE_OUTDATED, /* the bundle changes it, and the operator has at most appended lines to it */
    FILE_EDITED,   /* the operator has edited it, and the bundle has nothing new for it */
    FILE_CONFLICT, /* edited, and the bundle changes it too: the new text goes to NAME.new */
};

struct setup_file {
    const char *name, *text;
    const char *appended; /* lines that the operator has appended; they are kept after `text` */
    const char *group;    /* the group that may read the file; NULL if everybody may */
    enum file_state state;
};

/* The state of one run of setup. Its `record` is the JSON object that setup keeps between runs in the file setup.state.
 * All bundles that are installed in one directory share the record, which has these keys:
 *
 *   cluster              the digest of the cluster's first CA certificate
 *   ca_serial            the serial of the installed CA, if that is not the first CA
 *   serials              for each bundle's name, the serial that was last installed
 *   serial, endpoints    the serial and the nodes' URLs of the newest bundle of any kind
 *   entries              that bundle's nodes as in BATON_CLUSTER, to rebuild a lost directory of `baton init`
 *   node, host, admin    the name of the installed bundle of that kind
 *   holder               the holder that the job host's token is bound to
 *   receiver             the webhook and notify command from the command line, which override the bundle's
 *   heartbeat            the URL of the dead man's switch in the node's bundle, which applies with either receiver
 *   joined               set once the joining node has become a voter
 *   files                the digest of each file as setup wrote it
 *   pending              digests of files about to be written, so that an interrupted run is not taken for an edit
 *   offered              the digest of each NAME.new; the conflict is resolved once the operator removes that file
 *   tokens               the digest of each API token that an installed bundle has had, as keys
 *   actions              the reload or restart that each unit still needs */
struct setup {
    const struct setup_request *request;
    struct bundle bundle;
    const struct bundle_node *self;  /* the node that is being set up; NULL unless the bundle is a node's */
    const struct bundle_node *ready; /* a node that `verify_client` found ready, or NULL */
    const char *root;                /* the directory of --root, or "" */
    const char *directory, *data_directory;
    bool is_system; /* `directory` is the real /etc/baton, so setup also manages accounts and units */
    bool is_per_user;
    uint64_t wait_ms;
    int64_t began_s; /* Unix time */
    json_t *record, *old_record;
    json_t *settings; /* the variables that the operator has set for batond, in its unit or in batond.env */
    struct setup_file files[SETUP_FILES];
    int file_count;
    json_t *pool; /* owns every text and JSON value that the functions below return */
};

/* ---- context.c ---- */

/* Initializes `setup`. The caller must release `setup->pool` afterwards. */
void setup_init(struct setup *setup, bool is_batond);
json_t *setup_keep(struct setup *setup, json_t *value);
const char *setup_format(struct setup *setup, const char *format, ...) __attribute__((format(printf, 2, 3)));
const char *setup_digest(struct setup *setup, const char *text);
const char *setup_path(struct setup *setup, const char *name);
/* Returns a file's text, following symbolic links, or NULL if it can't be read as text. */
const char *setup_read(struct setup *setup, const char *path);
/* Sets the fields `root`, `directory` and `is_system`. The argument `root` is the value of --root, or NULL. */
bool setup_locate(struct setup *setup, const char *root);
const char *setup_url(struct setup *setup, const struct bundle_node *node);
/* Parses HOST[:HTTP_PORT[:RAFT_PORT]], which ends at a comma or the end of `text`. The result's `name` is NULL. */
struct bundle_node setup_parse_address(struct setup *setup, const char *text);
/* Identifies the bundle's cluster by the digest of its first CA, which stays the same when the CA is replaced. */
const char *setup_cluster(struct setup *setup);
/* The name of the file in which this bundle's API token is installed. */
const char *setup_token_name(const struct setup *setup);
/* The API token that is currently in the file `setup_token_name`, or NULL if there is none. */
const char *setup_token(struct setup *setup);
/* Returns the holder name of this host's jobs: the `holder` in `record`, or else the host name. `record` may be
 * NULL. */
const char *setup_holder(struct setup *setup, const json_t *record);
/* The string under `key`, or NULL if the object has none. */
const char *field_get(const json_t *object, const char *key);
/* Sets `key` to the string `text`, or removes the key if `text` is NULL. */
void field_set(json_t *object, const char *key, const char *text);
/* The JSON object under `key` in `setup->record`. It is created if it is missing. */
json_t *setup_section(struct setup *setup, const char *key);

/* ---- env_file.c: the syntax of systemd's EnvironmentFile ---- */

/* Returns the variables of the file `name` in `setup->directory` as an object, which is empty if there is no file. */
json_t *env_file_read(struct setup *setup, const char *name);
/* Returns false, and prints an error, if the file exists but can't be read as text. */
bool env_file_check(struct setup *setup, const char *name);
/* Returns the variables that systemd would take from a file with this text, as an object. `text` may be NULL. */
json_t *env_file_parse(struct setup *setup, const char *text);
/* Returns the variables that the service's unit sets with Environment=, as an object. */
json_t *env_file_of_unit(struct setup *setup, enum setup_service service);
/* Quotes a word for systemd and for a shell, if it needs that. */
const char *env_file_quote(struct setup *setup, const char *word);
/* Returns the line NAME=VALUE with the necessary quotes, or "" if `value` is NULL. */
const char *env_file_line(struct setup *setup, const char *name, const char *value);

/* ---- plan.c, preflight.c, install.c, verify.c: the steps ---- */

bool plan_make(struct setup *setup);
bool preflight_check(struct setup *setup);
/* If setup installs a token that is bound to a different holder, returns this host's previous holder. Else NULL. */
const char *preflight_replaced_holder(struct setup *setup);
const char *preflight_data_mark(struct setup *setup);
/* The address of the node `name` in this host's settings. If they have none, `host` is NULL and the ports are 0. */
struct bundle_node preflight_installed_address(struct setup *setup, const char *name);
/* Whether the bundle gives the installed node another address. */
bool preflight_moves_node(struct setup *setup);
/* Warns if a node that has moved is about to start without its data. */
void preflight_warn_of_empty_move(struct setup *setup);
bool preflight_has_data(struct setup *setup);
/* Whether `baton agent --check` rejects the existing agent.yaml. That command prints the reason. */
bool preflight_rejects_jobs(struct setup *setup);
/* The holder that the operator has set in agent.yaml or in the agent's unit, or NULL. */
const char *preflight_own_holder(struct setup *setup);

/* Adds a file to the plan, and sets its `state` by comparing `text` with the installed file. */
struct setup_file *install_add(struct setup *setup, const char *name, const char *text, const char *group);
const struct setup_file *install_find(const struct setup *setup, const char *name);
bool install_changes(const struct setup *setup, const char *name);
/* Whether this setup changes the file, or the operator has resolved a conflict in it since the last setup. */
bool install_needs_reload(struct setup *setup, const char *name);
/* Whether `tokens`, the text of a tokens file or NULL, gives the token with `digest` an expiry time. */
bool install_token_expires(struct setup *setup, const char *tokens, const char *digest);
/* Creates a directory and its parents. If `setup->is_system` is set and the directory is empty, as a new volume is, the
 * account `user` becomes its owner, provided that it exists. `user` may be NULL. */
bool install_directory(struct setup *setup, const char *path, mode_t mode, const char *user);
/* Creates the directory, and waits for an exclusive flock on it. Returns the descriptor that holds the lock, or -1. */
int install_lock(struct setup *setup, const char *path, mode_t mode);
bool install_files(struct setup *setup);
bool install_save_record(struct setup *setup);
/* Tells the operator which edited files were kept. Returns false if any of them is in FILE_CONFLICT. */
bool install_report_edits(struct setup *setup);

int verify_node(struct setup *setup);
int verify_client(struct setup *setup);
int verify_notifier(struct setup *setup);

/* ---- leave.c: taking a node or job host off this machine ---- */

/* Before an uninstall, prints whether the cluster still counts on this machine, and the commands that remove it. */
void leave_advise(struct setup *setup);
/* Returns false if the cluster reports the bundle's node as a reachable voter at another address. The node must then
 * not be started here too. */
bool leave_check_not_moved(struct setup *setup);

/* ---- programs.c, tree.c, accounts.c, restart.c: the release archive ---- */

/* Whether this program runs from an unpacked archive and has the rights to install it. May print advice. */
bool programs_have_archive(struct setup *setup);
bool programs_are_installed(struct setup *setup);
/* Installs or removes the programs, and returns an exit code. If a unit fails to restart, the exit code is still
 * EXIT_DONE and `*has_restarted` is false, because installing the bundle afterwards may fix that unit. */
int programs_change(const struct setup *setup, bool *has_restarted);

/* The names in a directory, except hidden ones, as the keys of an object. NULL if `path` is no readable directory. */
json_t *tree_names(struct setup *setup, const char *path);
bool tree_is_same(struct setup *setup, const char *source, const char *target);
bool tree_stage(struct setup *setup, const char *source, const char *target);
bool tree_commit(struct setup *setup, const char *target);
/* Removes the temporary copy that `tree_stage` or `tree_commit` has left beside `target`. */
bool tree_discard(struct setup *setup, const char *target);
bool tree_remove(struct setup *setup, const char *path);

/* Links the installed programs into /usr/bin and /usr/sbin. A failure, as in a read-only /usr, is only a warning. */
void links_add(struct setup *setup);
/* Removes those links. Call it before removing the programs, since it recognizes a link by its target. */
bool links_remove(struct setup *setup);
bool links_include(struct setup *setup, const char *path);
/* Returns the path of a program that a package has installed where one of the links would be, or NULL. */
const char *links_packaged_program(struct setup *setup);

bool accounts_add_group(const char *name);
bool accounts_add(struct setup *setup, const char *archive, enum setup_service service);

enum restart_result { RESTART_DONE, RESTART_DEFERRED, RESTART_FAILED };

/* Returns the unit's InvocationID, which changes each time the unit starts. */
const char *restart_mark(struct setup *setup, const char *unit);
/* Restarts a unit, unless it is stopped, not loaded, or has been restarted since `restart_mark` returned `mark`.
 * Returns RESTART_DEFERRED instead if the restart would end running jobs. */
enum restart_result restart_unit(struct setup *setup, const char *unit, const char *mark);

/* ---- units.c ---- */

const char *units_name(enum setup_service service);
/* Returns a property of a unit from `systemctl show`. Returns "" if the host has no systemd, or `setup->is_system` is
 * false. */
const char *units_show(struct setup *setup, const char *unit, const char *property);
const char *units_property(struct setup *setup, enum setup_service service, const char *property);
bool units_has(struct setup *setup, enum setup_service service);
bool units_stop(struct setup *setup, enum setup_service service);
/* Enables the unit and starts it. If it is already active, performs the reload or restart in the record's `actions`. */
bool units_start(struct setup *setup, enum setup_service service);
bool units_check_active(struct setup *setup, enum setup_service service);
void units_print_log(struct setup *setup, enum setup_service service);
/* The command line that runs the service without a systemd unit. */
const char *units_command(struct setup *setup, enum setup_service service);

/* ---- probe_curl.c ---- */

struct probe {
    long status;       /* the HTTP status; 0 if there was no response */
    bool is_refused;   /* nothing accepted the connection */
    const char *cause; /* why the request failed, for an error message */
    json_t *body;
    bool has_other_certificate; /* this host's node served a certificate other than the bundle's */
};

/* Sends one GET request to one node. `probe_get` verifies the node with the installed CA. `token` may be NULL. */
typedef struct probe probe_getter(struct setup *setup, const struct bundle_node *node, const char *path,
                                  const char *token);
probe_getter probe_get;
probe_getter probe_get_with_new_ca; /* verifies with the bundle's CA, which is not installed yet */
bool probe_is_denied(const struct probe *probe);
const char *probe_escape(struct setup *setup, const char *text);
/* Binds a TCP socket and closes it again. Returns 0 or an errno. With port 0, it tests whether `host` is local. */
int probe_bind(const char *host, unsigned port);

#endif
