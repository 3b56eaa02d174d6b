/* Reads the main YAML file and the files that it includes into one configuration.
 *
 * An error in an included file ends the load. With `is_tolerant`, reader.c then repeats the load with that file's last
 * valid text, if there is any.
 *
 * With `is_tolerant`, two errors omit only the affected job, because a change in another file can cause them:
 * - Another file has taken the job's name.
 * - The job inherits its timetable from a parent, and that parent is missing. is_edited describes an exception. */
#include <glob.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "agent/config/files.h"
#include "agent/reader/formats.h"

/* A parsed file. */
struct document {
    struct config_file *file;
    struct value *first_job;
    struct value *defaults; /* the file's own defaults, followed by the main file's; the first match wins */
    const struct config_variable *variables;
};

static void select_file(struct loader *loader, const struct config_file *file)
{
    loader->source = loader->involved = file;
    loader->file.file = file->path;
}

static bool parse(struct loader *loader, const struct config_file *file, struct value **root)
{
    select_file(loader, file);
    if (file->refusal != nullptr) {
        (void)loader_fail(loader, loader->file, "%s", file->refusal);
        return rejection_explain(loader, file->refusal);
    }
    return yaml_file_read(loader, file->text, file->len, root);
}

static struct value *parse_mapping(struct loader *loader, const struct config_file *file)
{
    struct value *root = nullptr;
    if (!parse(loader, file, &root)) {
        return nullptr;
    }
    if (root == nullptr) {
        (void)loader_fail(loader, loader->file, "the file is empty");
    } else if (root->kind == VALUE_LIST) {
        (void)loader_fail(loader, loader->file,
                          "the file has to be keys with values: put a list of jobs under \"jobs:\"");
    } else if (root->kind == VALUE_TEXT) {
        (void)loader_fail(loader, loader->file, "the file has to be keys with values");
    } else {
        return root;
    }
    return nullptr;
}

static bool document_init(struct loader *loader, struct value *root, unsigned scopes, struct document *document)
{
    if (!keys_check(loader, root, scopes)) {
        return false;
    }
    const struct value *jobs = value_get(root, "jobs");
    struct value *defaults = value_get(root, "defaults");
    if (jobs == nullptr) {
        (void)loader_fail(loader, root->place, "\"jobs\" is missing");
        return false;
    }
    document->first_job = jobs->first;
    document->defaults = defaults != nullptr ? defaults : value_add(loader, root, "defaults", nullptr, 0);
    return document->defaults != nullptr;
}

static bool check_defaults(struct loader *loader, struct value *defaults)
{
    dropped_prepare(defaults);
    return keys_check(loader, defaults, SCOPE_DEFAULTS);
}

/* Adds the `environment` of `defaults` to the document's variables. The value is checked only if the file has a job. */
static bool add_variables(struct loader *loader, struct document *document, const struct value *defaults)
{
    return document->first_job == nullptr ||
           variables_read(loader, &document->variables, value_get(defaults, "environment"));
}

static bool read_job(struct loader *loader, const struct document *document, struct value *mapping)
{
    dropped_prepare(mapping);
    return job_read(loader, mapping, document->defaults, document->variables, nullptr) != nullptr;
}

/* Records the error of the preceding loader_fail as affecting only one job, and returns true so that the load goes on.
 * In a load without `is_tolerant`, it returns false instead. `id` becomes config_error.job. */
static bool skip_job(struct loader *loader, int line, const char *summary, const char *id)
{
    struct config_error *error =
        loader->options->is_tolerant ? loader_add_error(loader, line, summary, loader->why) : nullptr;
    if (error != nullptr) {
        error->job = id;
    }
    return error != nullptr;
}

/* ---- included files ---- */

static bool refuse_main_keys(struct loader *loader, const struct value *root)
{
    for (const struct value *value = root->first; value != nullptr; value = value->next) {
        if (key_is_in_scope(value->key, SCOPE_AGENT) || strcmp(value->key, "include") == 0) {
            return loader_fail(loader, value->place,
                               "an included file has only jobs and defaults: move \"%s\" to the main file", value->key);
        }
    }
    return true;
}

static bool parse_included(struct loader *loader, struct document *document, const struct value *main_defaults)
{
    if (document->file->text == nullptr &&
        document->file->refusal == nullptr) { /* rejected, with no earlier valid text */
        return true;
    }
    struct value *root = parse_mapping(loader, document->file);
    if (root == nullptr || !refuse_main_keys(loader, root) || !document_init(loader, root, SCOPE_YAML_ROOT, document) ||
        !check_defaults(loader, document->defaults) || !add_variables(loader, document, main_defaults) ||
        !add_variables(loader, document, document->defaults)) {
        return false;
    }
    struct value **end = &document->defaults->first;
    while (*end != nullptr) {
        end = &(*end)->next;
    }
    *end = main_defaults->first;
    return true;
}

static bool read_included_job(struct loader *loader, struct config_files *files, const struct document *document,
                              struct value *mapping)
{
    const struct account *accounts = loader->accounts;
    if (loader->config->job_count >= CONFIG_JOBS_MAX) {
        return loader_fail(loader, mapping->place, "the files have more than %d jobs in all", CONFIG_JOBS_MAX);
    }
    loader->is_id_taken = false;
    if (read_job(loader, document, mapping)) {
        return true;
    }
    if (loader->accounts != accounts && loader->accounts->user == nullptr) {
        document->file->awaited_user = client_arena_copy(&files->arena, loader->accounts->name);
    }
    return loader->is_id_taken && skip_job(loader, mapping->place.line, loader->line_error, nullptr);
}

/* Returns a new JSON object that maps the id of each job in `config` to the absolute path of its file. */
static json_t *owners_of(const struct config *config)
{
    json_t *owners = json_object();
    for (int i = 0; config != nullptr && i < config->job_count; i++) {
        (void)json_object_set_new(owners, config->jobs[i].spec.id, json_string_nocheck(config->jobs[i].file->absolute));
    }
    return owners;
}

static bool is_new_in_file(const struct loader *loader, const json_t *owners, const struct value *mapping)
{
    const struct value *name = keys_get(mapping, key_find(spec_keys, "job"));
    if (name == nullptr || name->text == nullptr) {
        return true;
    }
    char id[BATON_NAME_MAX + 1];
    (void)snprintf(id, sizeof id, "%s%s", loader->config->prefix != nullptr ? loader->config->prefix : "", name->text);
    const char *owner = json_string_value(json_object_get(owners, id));
    return owner == nullptr || strcmp(owner, loader->source->absolute) != 0;
}

/* Reads the jobs of all included files, in two passes. Jobs that their file did not have in the previous load come
 * last, so that a new job can't take the name of an existing one. */
static bool read_included_jobs(struct loader *loader, struct config_files *files, struct document *documents,
                               const json_t *owners)
{
    bool goes_on = true;
    for (int pass = 0; pass < 2; pass++) {
        for (int i = 1; goes_on && i < files->count; i++) {
            int job_count = loader->config->job_count;
            bool is_valid = true;
            select_file(loader, &files->list[i]);
            for (struct value *job = documents[i].first_job; is_valid && job != nullptr; job = job->next) {
                if (is_new_in_file(loader, owners, job) == (pass == 1)) {
                    is_valid = read_included_job(loader, files, &documents[i], job);
                }
            }
            documents[i].first_job = is_valid ? documents[i].first_job : nullptr;
            goes_on = is_valid || fallback_skip_file(loader, files, job_count);
        }
    }
    return goes_on && !loader->must_repeat;
}

static bool report_rejected(struct loader *loader, const struct config_file *file)
{
    select_file(loader, file);
    struct config_error *error = loader_add_error(loader, file->error_line, file->summary, file->error);
    if (error != nullptr) {
        error->awaited_user = file->awaited_user;
    }
    return error != nullptr;
}

/* Whether the previous configuration has this job, and the job's file has changed since. If so, a missing parent makes
 * the caller reject the whole file and keep its last valid text, because a typo in `after` must not remove a working
 * job. */
static bool is_edited(const struct loader *loader, const json_t *owners, const struct config_job *job)
{
    return json_object_get(owners, job->spec.id) != nullptr && file_has_changed(loader->options->previous, job->file);
}

static bool skip_jobs_without_timetable(struct loader *loader, const json_t *owners)
{
    struct config *config = loader->config;
    for (int i = config->job_count - 1; i >= 0; i--) {
        const struct config_job job = config->jobs[i];
        if (job_has_timetable(&job)) {
            continue;
        }
        config->jobs[i] = config->jobs[--config->job_count];
        select_file(loader, job.file);
        (void)loader_fail(
            loader, (struct place){job.file->path, job.line},
            "after: \"%.60s\" is not loaded from any file, so job \"%.60s\" needs a timetable: either cron or every",
            job.spec.constraints.after[0], job.spec.id);
        if (is_edited(loader, owners, &job) ||
            !skip_job(loader, job.line, "after: the job whose timetable it takes is not loaded", job.spec.id)) {
            return false;
        }
    }
    return true;
}

static bool read_included(struct loader *loader, struct config_files *files, const struct value *main_defaults)
{
    struct document *documents = client_arena_alloc(&loader->arena, (size_t)files->count * sizeof *documents);
    bool is_valid = documents != nullptr;
    for (int i = 1; is_valid && i < files->count; i++) {
        documents[i].file = &files->list[i];
        is_valid = parse_included(loader, &documents[i], main_defaults) ||
                   fallback_skip_file(loader, files, loader->config->job_count);
    }
    json_t *owners = owners_of(loader->options->previous);
    is_valid = is_valid && !loader->must_repeat && read_included_jobs(loader, files, documents, owners);
    for (int i = 1; is_valid && i < files->count; i++) {
        is_valid = files->list[i].error == nullptr || report_rejected(loader, &files->list[i]);
    }
    is_valid = is_valid && parents_resolve(loader) && skip_jobs_without_timetable(loader, owners);
    json_decref(owners);
    return is_valid;
}

/* ---- the main file ---- */

static bool matches_directory(const char *pattern)
{
    glob_t matches = {0};
    bool is_directory = glob(pattern, GLOB_MARK, nullptr, &matches) == 0 && basename(matches.gl_pathv[0])[0] == 0;
    globfree(&matches);
    return is_directory;
}

static bool find_included(struct loader *loader, struct config_files *files, const struct value *include)
{
    char *const one[] = {include->text, nullptr};
    char *const *patterns = include->text != nullptr ? one : include->words;
    if (patterns == nullptr || value_is_off(include)) {
        return loader_fail(loader, include->place, "include: give a pattern such as jobs.d/*.yaml, or a list of them");
    }
    bool is_read = files_include(loader->options, files, patterns);
    select_file(loader, &files->list[0]);
    for (int i = 0; is_read && patterns[i] != nullptr; i++) {
        if (strpbrk(patterns[i], "*?[") == nullptr && matches_directory(files->patterns[i])) {
            is_read = loader_report_unread(loader, files->patterns[i],
                                           "not loaded, because it is a directory: append /*.yaml to it in include");
        }
    }
    return is_read && files_report_endings(loader, files);
}

static bool has_jobs_in_main_file(const struct config *config)
{
    for (int i = 0; config != nullptr && i < config->job_count; i++) {
        if (config->jobs[i].file == config->files.list) {
            return true;
        }
    }
    return false;
}

/* Treats "jobs:" without a value as an empty list if the main file has `watch` or `include`, because the first job may
 * be appended later. With `include`, the key may also be absent. If the main file had jobs in the previous load, either
 * form is an error, since the file has more likely been truncated. */
static bool accept_bare_jobs(struct loader *loader, struct value *root)
{
    struct value *jobs = value_get(root, "jobs");
    if (jobs == nullptr && loader->has_include) {
        jobs = value_add(loader, root, "jobs", "", 0);
        if (jobs == nullptr) {
            return false;
        }
        jobs->is_plain = true;
    }
    bool is_bare = jobs != nullptr && jobs->is_plain && jobs->text[0] == 0;
    if (!is_bare || (!loader->has_include && value_get(root, "watch") == nullptr)) {
        return true;
    }
    jobs->kind = VALUE_LIST;
    return !has_jobs_in_main_file(loader->options->previous) ||
           loader_fail(loader, jobs->place, "\"jobs\" is empty: to remove all jobs, write jobs: []");
}

static bool read_main(struct loader *loader, struct config_files *files, struct value *root)
{
    const struct value *include = value_get(root, "include");
    struct document document = {0};
    loader->has_include = include != nullptr;
    if (!accept_bare_jobs(loader, root) || !document_init(loader, root, SCOPE_AGENT | SCOPE_YAML_ROOT, &document) ||
        !settings_add_options(loader, root, SCOPE_AGENT) ||
        !settings_add_options(loader, document.defaults, SCOPE_DEFAULTS) ||
        !check_defaults(loader, document.defaults) || !keys_read_agent(loader, root) ||
        !add_variables(loader, &document, document.defaults) ||
        (include != nullptr && !find_included(loader, files, include)) || !dropped_check_settings(loader, root)) {
        return false;
    }
    for (struct value *job = document.first_job; job != nullptr; job = job->next) {
        if (!read_job(loader, &document, job)) {
            return false;
        }
    }
    /* With `include`, job_keys_check_defaults is skipped. An included file may add a job with `hosts: each` at any
     * time, so unused defaults for such jobs are no error. */
    if (include != nullptr) {
        return read_included(loader, files, document.defaults);
    }
    return job_keys_check_defaults(loader, document.defaults) && parents_resolve(loader);
}

bool yaml_config_read(struct loader *loader, struct config_files *files)
{
    struct value *root = nullptr;
    if (loader->options->only_identity) {
        return parse(loader, &files->list[0], &root);
    }
    root = parse_mapping(loader, &files->list[0]);
    bool is_read = root != nullptr && read_main(loader, files, root);
    for (const char *const *path = loader->options->ignored_paths; is_read && *path != nullptr; path++) {
        is_read = files_contain(files, *path) ||
                  loader_report_unread(loader, *path,
                                       "not loaded, because only the last --config is read: remove this option, or "
                                       "list the file under \"include\" in the last one");
    }
    return is_read;
}
