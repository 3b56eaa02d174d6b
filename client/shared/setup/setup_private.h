/* A setup has four steps: plan the files in memory, refuse what is unsafe, write, then start and check. The first two change
 * nothing. Functions that return false or an exit code have printed the reason. */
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
    FILE_OUTDATED, /* as an earlier setup wrote it */
    FILE_EDITED,   /* by the operator; the bundle has nothing new for it */
    FILE_CONFLICT, /* edited, and the bundle changes it too: the new text goes to NAME.new */
};

struct setup_file {
    const char *name, *text;
    const char *appended; /* the operator's lines, which stay behind `text` */
    const char *group;    /* who may read it besides the owner; NULL: everybody */
    enum file_state state;
};

/* The record is the JSON object in setup.state. A host's roles share it:
 *
 *   cluster              digest of the cluster's first CA certificate
 *   ca_serial            of the installed CA, if it is not the first
 *   serials              the last serial of each bundle
 *   serial, endpoints    from the newest bundle of any kind
 *   entries              its nodes, as in BATON_CLUSTER, for rebuilding a lost directory
 *   node, host, admin    the name of the installed bundle of that kind
 *   holder               the holder that the job host's token is bound to
 *   receiver             from the command line; it overrides the bundle's
 *   joined               the node has become a voter
 *   files                digest of each file as setup wrote it
 *   pending              digests of files about to be written, so that an interrupted run is not taken for an edit
 *   offered              digest of each NAME.new; the conflict is settled once the operator removes that file
 *   tokens               the digest of each token that a bundle has had, as keys
 *   actions              the reload or restart that each unit still needs */
struct setup {
    const struct setup_request *request;
    struct bundle bundle;
    const struct bundle_node *self;  /* NULL unless the bundle is a node's */
    const struct bundle_node *ready; /* a node that the check found ready, or NULL */
    const char *root;                /* "" without --root */
    const char *directory, *data_directory;
    bool is_system; /* /etc/baton itself, with accounts and units */
    bool is_per_user;
    uint64_t wait_ms;
    int64_t began_s; /* Unix time */
    json_t *record, *old_record;
    json_t *settings; /* the operator's variables for batond */
    struct setup_file files[SETUP_FILES];
    int file_count;
    json_t *pool; /* owns every text and JSON value that the functions below return */
};

/* ---- context.c ---- */

/* The caller releases `pool`. */
void setup_init(struct setup *setup, bool is_batond);
json_t *setup_keep(struct setup *setup, json_t *value);
const char *setup_format(struct setup *setup, const char *format, ...) __attribute__((format(printf, 2, 3)));
const char *setup_digest(struct setup *setup, const char *text);
const char *setup_path(struct setup *setup, const char *name);
/* Follows symbolic links. NULL: there is no readable text. */
const char *setup_read(struct setup *setup, const char *path);
/* Sets `root`, `directory` and `is_system`. */
bool setup_locate(struct setup *setup, const char *root);
const char *setup_url(struct setup *setup, const struct bundle_node *node);
/* HOST[:HTTP_PORT[:RAFT_PORT]], up to a comma. The node has no name. */
struct bundle_node setup_parse_address(struct setup *setup, const char *text);
/* What identifies the bundle's cluster, whichever CA it has now. */
const char *setup_cluster(struct setup *setup);
/* The file that holds this bundle's token. */
const char *setup_token_name(const struct setup *setup);
/* The secret in that file; NULL: there is none. */
const char *setup_token(struct setup *setup);
/* The holder of this host's jobs, according to a record. */
const char *setup_holder(struct setup *setup, const json_t *record);
/* NULL: the object has no such text. */
const char *field_get(const json_t *object, const char *key);
/* NULL removes the key. */
void field_set(json_t *object, const char *key, const char *text);
/* An object in the record, which is created if needed. */
json_t *setup_section(struct setup *setup, const char *key);

/* ---- env_file.c: the syntax of systemd's EnvironmentFile ---- */

/* The variables of a file in the directory; none if it is missing. */
json_t *env_file_read(struct setup *setup, const char *name);
/* Whether the file is either missing or readable text. */
bool env_file_check(struct setup *setup, const char *name);
/* Assignments end at any of `separators`. `text` may be NULL. */
json_t *env_file_parse(struct setup *setup, const char *text, const char *separators);
/* Quotes a word for systemd and for a shell, if it needs that. */
const char *env_file_quote(struct setup *setup, const char *word);
/* "" if `value` is NULL. */
const char *env_file_line(struct setup *setup, const char *name, const char *value);

/* ---- plan.c, preflight.c, install.c, verify.c: the steps ---- */

bool plan_make(struct setup *setup);
bool preflight_check(struct setup *setup);
/* The holder that this host has used so far, if the new token is bound to another; else NULL. */
const char *preflight_replaced_holder(struct setup *setup);
const char *preflight_data_mark(struct setup *setup);
/* The address that this host's settings give the node. Without one, its host is NULL and its ports are 0. */
struct bundle_node preflight_installed_address(struct setup *setup, const char *name);
/* Whether the bundle gives the installed node another address. */
bool preflight_moves_node(struct setup *setup);
/* Warns if a node that has moved is about to start without its data. */
void preflight_warn_of_empty_move(struct setup *setup);
bool preflight_has_data(struct setup *setup);
/* Whether the agent rejects the existing agent.yaml. It prints why. */
bool preflight_rejects_jobs(struct setup *setup);
/* The holder that the operator has set for the agent; NULL: none. */
const char *preflight_own_holder(struct setup *setup);

/* Adds a file to the plan, and compares it with what is installed. */
struct setup_file *install_add(struct setup *setup, const char *name, const char *text, const char *group);
const struct setup_file *install_find(const struct setup *setup, const char *name);
bool install_changes(const struct setup *setup, const char *name);
/* This setup changes the file, or the operator has settled a conflict in it since the last one. */
bool install_needs_reload(struct setup *setup, const char *name);
/* `tokens` is the text of a tokens file, or NULL. */
bool install_token_expires(struct setup *setup, const char *tokens, const char *digest);
/* Creates a directory and its parents. A system install gives an empty one, such as a new volume, to `user` if that exists. */
bool install_directory(struct setup *setup, const char *path, mode_t mode, const char *user);
/* Creates the directory, and waits for its lock. Returns the descriptor that holds it, or -1. */
int install_lock(struct setup *setup, const char *path, mode_t mode);
bool install_files(struct setup *setup);
bool install_save_record(struct setup *setup);
/* False if a conflict is left. */
bool install_report_edits(struct setup *setup);

int verify_node(struct setup *setup);
int verify_client(struct setup *setup);
int verify_notifier(struct setup *setup);

/* ---- leave.c: a node or job host that leaves this machine ---- */

/* Before an uninstall, says what the cluster still expects of this machine, and what to run. */
void leave_advise(struct setup *setup);
/* False if the bundle's node already runs at another address, so that its data here must not be started. */
bool leave_check_not_moved(struct setup *setup);

/* ---- programs.c, tree.c, accounts.c, restart.c: the release archive ---- */

/* Whether this program runs from an archive that it may install. It may print advice. */
bool programs_have_archive(struct setup *setup);
bool programs_are_installed(struct setup *setup);
/* Installs or removes them. A unit that fails to restart does not count in the exit code, since a bundle may be its cure. */
int programs_change(const struct setup *setup, bool *has_restarted);

/* The names in a directory, as keys, without hidden ones. NULL: it is no readable directory. */
json_t *tree_names(struct setup *setup, const char *path);
bool tree_is_same(struct setup *setup, const char *source, const char *target);
bool tree_stage(struct setup *setup, const char *source, const char *target);
bool tree_commit(struct setup *setup, const char *target);
/* Removes what tree_stage or tree_commit has left beside the target. */
bool tree_discard(struct setup *setup, const char *target);
bool tree_remove(struct setup *setup, const char *path);

/* A link that can't be made, as in a read-only /usr, is only a warning. */
void links_add(struct setup *setup);
/* Needs the programs to be still in place. */
bool links_remove(struct setup *setup);
bool links_include(struct setup *setup, const char *path);
/* A package's program in the place of a link; NULL: there is none. */
const char *links_packaged_program(struct setup *setup);

bool accounts_add_group(const char *name);
bool accounts_add(struct setup *setup, const char *archive, enum setup_service service);

enum restart_result { RESTART_DONE, RESTART_DEFERRED, RESTART_FAILED };

/* Identifies the unit's present run. */
const char *restart_mark(struct setup *setup, const char *unit);
/* Leaves a unit alone that is stopped, or was restarted since `mark`. */
enum restart_result restart_unit(struct setup *setup, const char *unit, const char *mark);

/* ---- units.c ---- */

const char *units_name(enum setup_service service);
/* "" without systemd. */
const char *units_show(struct setup *setup, const char *unit, const char *property);
const char *units_property(struct setup *setup, enum setup_service service, const char *property);
bool units_has(struct setup *setup, enum setup_service service);
bool units_stop(struct setup *setup, enum setup_service service);
/* Enables the unit, and starts it or applies its pending action. */
bool units_start(struct setup *setup, enum setup_service service);
bool units_check_active(struct setup *setup, enum setup_service service);
void units_print_log(struct setup *setup, enum setup_service service);
/* The command that runs the service without a unit. */
const char *units_command(struct setup *setup, enum setup_service service);

/* ---- probe_curl.c ---- */

struct probe {
    long status;       /* 0: no response */
    bool is_refused;   /* nothing accepted the connection */
    const char *cause; /* for a message */
    json_t *body;
    bool has_other_certificate; /* than the bundle's */
};

/* One GET to one node, verified with the installed CA. `token` may be NULL. */
typedef struct probe probe_getter(struct setup *setup, const struct bundle_node *node, const char *path,
                                  const char *token);
probe_getter probe_get;
probe_getter probe_get_with_new_ca; /* the bundle's, before it is installed */
bool probe_is_denied(const struct probe *probe);
const char *probe_escape(struct setup *setup, const char *text);
/* Binds a TCP socket and closes it again. Returns 0 or an errno. Port 0 tells whether this host has the address. */
int probe_bind(const char *host, unsigned port);

#endif
