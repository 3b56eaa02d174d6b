/* config: the YAML files or the crontabs of `baton agent`. run/spec/keys.c has the keys of a job, and
 * keys.c those of the agent. A configuration owns everything that it and its jobs point to. */
#ifndef BATON_AGENT_CONFIG_H
#define BATON_AGENT_CONFIG_H

#include <stdbool.h>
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

/* How many jobs of one kind may run on this host at once. */
struct config_limit {
    const char *name;
    uint64_t slots;
};

enum config_format { CONFIG_YAML, CONFIG_CRONTAB, CONFIG_SYSTEM_CRONTAB /* with a user column */ };

struct config_file {
    const char *path, *absolute;
    char *text; /* malloc'd; after an error, the last valid text or NULL */
    size_t len;
    const char *owner;   /* the user whose own crontab a root agent runs; else NULL */
    uid_t unknown_uid;   /* its owner, if that has no account; else 0 */
    uid_t foreign_uid;   /* its owner, if a root agent trusts it only because the command line names it; else 0 */
    const char *refusal; /* why it was not read, until the load makes that its error */
    const char *error;   /* for this host only, since it may quote the file; NULL: none */
    const char *summary; /* of the error, for the service */
    int error_line;
    const char *awaited_user; /* the unknown user that is the error of an included file; else NULL */
    const char *stamp;        /* as in config_stamps, from just before it was read; NULL: it was not read */
    bool is_in_directory;     /* of crontabs, or matched by `include` */
    bool is_absent;
};

struct config_files {
    struct config_file *list;
    int count;
    enum config_format format;
    char **patterns; /* of `include`, for glob, ending with NULL; NULL: no such key */
    bool is_single;  /* the command line names one file and no directory */
    struct client_arena *arena;
};

/* A job's settings, and what the agent derives from them and from its file. */
struct config_job {
    struct spec spec; /* its `cron` may come from a parent, or have gained the DST marker */
    const struct config_file *file;
    const char *prefix; /* of its file; NULL: none */
    /* Set in a YAML job whose command has a tag, and which therefore never starts. The service gets only `problem`, which quotes
     * nothing. */
    const char *problem, *error;

    const char *schedule; /* what this host locks: the id, or ID@HOST if the job is rolling */
    int line;             /* where the job begins in the file */
    int after_line;
    struct timetable timetable;
    const struct config_variable *environment; /* shared between jobs: see config_job_environment */
    const struct config_limit *limit;          /* NULL: none */
    uint64_t needs_ms; /* what has to be left for a start: estimate + margin, and time to stop the command */

    bool is_crontab_line;       /* the rest is only for those */
    const char *legacy_id;      /* with the prefix, whether or not it is in use: see agent/legacy_ids.c. NULL: none */
    char *input;                /* the command's standard input; NULL: /dev/null */
    bool has_clean_environment; /* the command inherits none of the agent's variables */
    bool is_directory_optional; /* it is HOME: while it can't be entered, commands start in / */
    bool checks_expiry;         /* nothing starts while the account of `user` has expired */
    bool mails_only_failure;
    const char *mailer; /* the path of sendmail; NULL: no mail */
};

/* An error that has cost only one crontab, included file or job. */
struct config_error {
    const struct config_file *file;
    const char *prefix; /* of that file; NULL: none */
    const char *job;    /* the id of the job that was left out; NULL: the error is about the file, or the id is taken */
    const char *problem;      /* "FILE:LINE: cause" for the service, which quotes nothing */
    const char *message;      /* for this host's log */
    const char *awaited_user; /* the unknown user that is the cause; else NULL */
};

struct config {
    struct config_files files;
    bool is_watched;
    const char *holder; /* never NULL */
    const char *name;   /* of this agent on its host; never NULL */
    const char *path;   /* of the file, absolute */
    const char *prefix; /* of the file that is being loaded; NULL: none */
    uint64_t forget_after_ms;
    char *endpoints; /* comma-separated; NULL: the default */
    const char *token_file;
    const char *ca_file;
    struct client_file client_file; /* the three above may point into it */
    const char *awaited; /* "FILE:LINE: reason" if client_check_files found a file empty or absent; else NULL */
    const char *listen;  /* NULL: off */
    bool is_listen_given;
    enum log_level log_level;
    bool logs_json;
    struct config_job *jobs;
    int job_count;
    struct config_error *errors;
    int error_count;
    struct config_limit *limits;
    int limit_count;
    struct zone_cache zones; /* jobs point to them */
    char **warnings;         /* "FILE:LINE: warning: …" for what is valid but probably a mistake */
    int warning_count;
    struct client_arena *arena; /* holds the texts, lists and variables */
    int retained;               /* config_close calls that it outlives */
};

/* What the command line says about a load. Lists end with NULL. */
struct config_options {
    const char *paths[CONFIG_PATHS_MAX + 1];
    const char *ignored_paths[CONFIG_PATHS_MAX + 1]; /* every --config but the last */
    enum config_format format;
    bool is_tolerant;              /* an error costs only its crontab, included file or job */
    const struct config *previous; /* has the last valid texts; NULL at the start */
    const struct json_t *changing; /* its keys are paths that stay as in `previous`, as pipes do; NULL: read all */
    struct json_t *legacy_ids;     /* its keys are the legacy ids that lines are to use; may be NULL */
    bool inherits;                 /* jobs get the agent's environment and directory */
    bool has_seconds;              /* lines may have supercronic's six or seven fields */
    bool is_check;                 /* for --check, which also reads environment files */
    bool is_portable;              /* for a check: nothing counts that depends on this machine */
    bool only_identity;            /* of an invalid file: just the agent's names and its service */
    struct words settings;         /* KEY=VALUE of each --set */
};

/* NULL: `why` is "FILE:LINE: reason", or without the line when it is about the file. `now_s` is where the time zones' tables
 * begin. */
struct config *config_load(const char *path, enum config_format format, int64_t now_s, char why[CONFIG_WHY_BYTES]);
/* What else is known after a load. */
struct config_verdict {
    bool logs_json;                   /* also of an invalid file, if the load got that far */
    char rejection[CONFIG_WHY_BYTES]; /* like `why`, but for the service: it quotes nothing from the file */
};
struct config *config_load_first(const struct config_options *options, int64_t now_s, char why[CONFIG_WHY_BYTES],
                                 struct config_verdict *verdict);
/* A new JSON object with a value for the path of each file, which changes whenever that file does.
 * `config` supplies the patterns of `include`, and may be NULL. */
struct json_t *config_stamps(const struct config_options *options, const struct config *config);
struct config *config_retain(struct config *config); /* it takes one more config_close to free it */
void config_close(struct config *config);            /* NULL is allowed */

/* The job's variables as "NAME=value", each name once, sorted, ending with NULL. The caller frees the list, but not its
 * strings. NULL: no memory. */
char **config_job_environment(const struct config_job *job);

/* Whether the job has an environment_file that may set this variable: the job's own file doesn't. `name` ends at a zero byte or "=". */
bool config_job_allows_override(const struct config_job *job, const char *name);

/* The user with whose rights the job's environment_file is read; NULL: the agent. */
const char *config_job_owner(const struct config_job *job);

/* Equal on hosts whose files agree about the job, but for a fixed stage. Too short to confirm a guess of a secret. */
uint16_t config_job_hash(const struct config_job *job);

/* Whether a host that is late still asks for a firing. */
bool config_job_catches_up(const struct config_job *job);

/* Whether the cluster's clock decides when its window is open. */
bool config_job_follows_cluster_clock(const struct config_job *job);

/* Who asks, and where: the file's settings, else the environment's. Borrows from `config`. */
struct baton_options config_client_options(const struct config *config);

#endif
