/* config: the validated configuration of `baton agent`, which agent/reader loads from YAML files or crontabs. The keys
 * of a job are defined in run/spec/keys.c, and the agent's own keys in keys.c of this folder. A `struct config` owns
 * all memory that it and its jobs point to.
 *
 * A file may contain secrets. Each error therefore has a full message, which stays on this host, and a redacted one
 * that the agent sends to the service. */
#ifndef BATON_AGENT_CONFIG_H
#define BATON_AGENT_CONFIG_H

#include <stdint.h>
#include <sys/types.h>

#include "base/arena.h"
#include "base/client_file.h"
#include "base/log/log.h"
#include "base/words.h"
#include "baton.h"
#include "run/spec/spec.h"
#include "shared/time/timetable.h"
#include "shared/time/zone_cache.h"

enum { CONFIG_JOBS_MAX = 10000, CONFIG_PATHS_MAX = 256, CONFIG_FILE_BYTES_MAX = 16 << 20, CONFIG_WHY_BYTES = 1024 };
enum { CONFIG_CAUSE_BYTES = 200 };

#define CONFIG_LISTEN "127.0.0.1:7480"

/* An entry of the `limits` key: at most `slots` jobs whose `limit` is `name` may run on this host at once. */
struct config_limit {
    const char *name;
    uint64_t slots;
};

enum config_format { CONFIG_YAML, CONFIG_CRONTAB, CONFIG_SYSTEM_CRONTAB /* with a user column */ };

struct config_file {
    const char *path, *absolute;
    char *text; /* malloc'd; if the file has an error, its last valid text or NULL */
    size_t len;
    /* The user's name if this file is a *user's own crontab*, else NULL. An agent that runs as root gives the jobs of
     * such a file only that user's rights. find_owner in files.c decides which files count. */
    const char *owner;
    uid_t unknown_uid; /* the file's uid, if the file was refused and no account was found for that uid; else 0 */
    /* The file's uid, if the file belongs to a user but a root agent runs it with root's rights, because that
     * uid has no account. Otherwise 0. */
    uid_t foreign_uid;
    const char *refusal; /* why the file was not read; reset to NULL once the load has recorded it as `error` */
    const char *error;   /* the error message, which may quote the file and so stays on this host; NULL: none */
    const char *summary; /* a version of `error` that is safe to send to the service */
    int error_line;
    const char *awaited_user; /* the user's name, if an included file was rejected for an unknown user; else NULL */
    const char *stamp;        /* the file's config_stamps value just before it was read; NULL: it was not read */
    const struct ignored_comment *ignored_comments; /* see reader/mistyped.c */
    bool is_in_directory;                           /* found in a directory of crontabs, or by an `include` pattern */
    bool is_absent;
};

struct config_files {
    struct config_file *list;
    int count;
    struct json_t *indexes; /* maps each file's absolute path, and its device and inode, to its index in `list` */
    enum config_format format;
    char **patterns; /* the glob patterns of `include`, ending with NULL; NULL if there is no `include` */
    bool is_single;  /* the command line names one file and no directory */
    struct client_arena *arena;
};

/* A job's settings, and what the agent derives from them and from its file. */
struct config_job {
    struct spec spec; /* `spec.cron` may be inherited from an `after` job, or have CRON_DST_MARKER added */
    const struct config_file *file;
    const char *prefix; /* the id prefix that applies to the job's file; NULL: none */
    /* `problem` and `error` are set only if the job can't run as it is written (see loader_refuse_job). Such a job
     * never starts. `error` is the message for this host's log. The service gets only `problem`, which does not quote
     * the file. */
    const char *problem, *error;

    const char *schedule; /* the schedule id that this host locks: the job's id, or ID@HOST for a rolling job */
    int line;             /* where the job begins in the file */
    int after_line;
    struct timetable timetable;
    const struct config_variable *environment; /* shared between jobs: see config_job_environment */
    const struct config_limit *limit;          /* NULL: none */
    /* The time that must be left in the window for a run to start: estimate + margin, but at least spec_least_ttl_ms,
     * which leaves time to stop the command. */
    uint64_t needs_ms;

    bool is_crontab_line; /* the members below are set only for jobs from a crontab */
    /* The id that releases up to 0.5.0 derive for this line, with the prefix, if it differs from the current one; else
     * NULL. It is set whether or not the job uses it (see agent/legacy_ids.c). */
    const char *legacy_id;
    char *input;                /* the command's standard input; NULL: /dev/null */
    bool has_clean_environment; /* the command gets `environment`, without the agent's own variables as a base */
    bool is_directory_optional; /* `spec.directory` defaulted to HOME; if it can't be entered, commands start in / */
    bool checks_expiry;         /* the job does not start while its user's account is expired */
    bool mails_only_failure;
    const char *mailer; /* the path of sendmail; NULL: no mail */
};

/* An error that did not end the load. It affects only one crontab, included file or job. */
struct config_error {
    const struct config_file *file;
    const char *prefix; /* the id prefix that applies to `file`; NULL: none */
    /* The id of the job that was omitted. NULL if the whole file was rejected, or if a YAML job was omitted because
     * another file has its id. */
    const char *job;
    const char *problem;      /* "FILE:LINE: cause" for the service; it does not quote the file */
    const char *message;      /* the full message, for this host's log */
    const char *awaited_user; /* the user's name, if the error is an unknown user; else NULL */
};

struct config {
    struct config_files files;
    bool is_watched;
    const char *holder; /* this host's name in the cluster; never NULL */
    const char *name;   /* distinguishes this agent from others on the same host; never NULL */
    const char *path;   /* the absolute path of the main YAML file, or of the first --crontab */
    const char *prefix; /* the id prefix of the file that is being loaded, or was loaded last; NULL: none */
    uint64_t forget_after_ms;
    char *endpoints; /* comma-separated; NULL: the default */
    const char *token_file;
    const char *ca_file;
    struct client_file client_file; /* `endpoints`, `token_file` and `ca_file` may point into this */
    /* "FILE:LINE: reason" if the token file or CA file does not exist yet, or the token file is empty; else NULL. The
     * load succeeds in that case, so that the agent can wait for the file. */
    const char *awaited;
    const char *listen; /* the address of the monitoring page; NULL: off */
    bool is_listen_given;
    enum log_level log_level;
    bool logs_json;
    struct config_job *jobs;
    int job_count;
    struct config_error *errors;
    int error_count;
    struct config_limit *limits;
    int limit_count;
    struct zone_cache zones; /* the time zones that the jobs' timetables point to */
    char **warnings;         /* "FILE:LINE: warning: …" for what is valid but probably a mistake */
    int warning_count;
    struct client_arena *arena; /* holds the configuration's strings, lists and variables */
    int retained;               /* the number of extra references, taken with config_retain */
};

/* The parameters of a load, mostly from the command line. The lists of paths end with NULL. */
struct config_options {
    const char *paths[CONFIG_PATHS_MAX + 1];
    const char *ignored_paths[CONFIG_PATHS_MAX + 1]; /* all --config paths but the last; they are reported as errors */
    enum config_format format;
    /* In a *tolerant* load, an error in one crontab, included file or job need not end the load. The job is omitted, or
     * the file keeps its last valid text. */
    bool is_tolerant;
    const struct config *previous; /* the configuration in use, with each file's last valid text; NULL at startup */
    /* A JSON object whose keys are the paths of files that are not read again, usually because they are still changing.
     * These files keep their text from `previous`, and so do pipes. NULL: all files are read. */
    const struct json_t *changing;
    struct json_t *legacy_ids; /* a JSON object whose keys are the `legacy_id`s that jobs must use; may be NULL */
    bool inherits;             /* --inherit: crontab jobs get the agent's environment and directory */
    bool has_seconds;          /* --seconds: lines may have six or seven time fields, as in the supercronic tool */
    bool is_check;             /* --check: the jobs' environment files are read too */
    bool is_portable;          /* --portable: skip every check that depends on this machine */
    bool only_identity;        /* read only the agent's identity from an invalid file; see reader/salvage.c */
    struct words settings;     /* the KEY=VALUE argument of each --set */
};

/* Returns a new JSON object that maps the path of each configuration file to a *stamp*: a string that changes when the
 * file does. The stamp is "" for a missing file, and for a pipe that the command line names. `config` supplies the
 * patterns of `include`, and may be NULL. */
struct json_t *config_stamps(const struct config_options *options, const struct config *config);
struct config *config_retain(struct config *config); /* adds a reference, which config_close drops */
void config_close(struct config *config);            /* NULL is allowed */

/* Returns the job's variables as a sorted list of "NAME=value" that has each name once and ends with NULL. The caller
 * frees the list, but not its strings. Returns NULL if out of memory. */
char **config_job_environment(const struct config_job *job);

/* Whether the job's `environment_file` may set the variable `name`. That requires that the job has such a file, and
 * that its YAML file or crontab does not set the variable. `name` ends at a zero byte or at "=". */
bool config_job_allows_override(const struct config_job *job, const char *name);

/* Like environment_file_suits, for `file`, which was read from the job's `environment_file`. */
struct environment_file;
bool config_job_accepts_file(const struct config_job *job, struct environment_file *file);

/* Returns the user whose own crontab defines the job, or NULL for a job from any other file. The job's
 * `environment_file` is read with this user's rights instead of the agent's. */
const char *config_job_owner(const struct config_job *job);

/* Returns a hash of the job's definition, for comparison between hosts. It covers the effective settings, such as a
 * time zone that a crontab takes from its host, but not a numeric `stage`. The hash has only 16 bits, too few to
 * confirm a guess of a secret in the definition. */
uint16_t config_job_hash(const struct config_job *job);

/* Whether the agent still requests the lock for a firing that it notices late, for example because it was not
 * running. */
bool config_job_catches_up(const struct config_job *job);

/* Whether the job's window is timed by the cluster's clock instead of this host's. */
bool config_job_follows_cluster_clock(const struct config_job *job);

/* Returns the libbaton options for the agent's requests: endpoints, holder, token file and CA file. Each comes from
 * `config` if it is set there, else from its environment variable. The result borrows strings from `config`. */
struct baton_options config_client_options(const struct config *config);

#endif
