#include "run/output/mail.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "run/job/tree.h"

enum { BODY_BYTES = 8 << 20, SUBJECT_BYTES = 900, SEND_PATIENCE_S = 300, EXIT_PATIENCE_MS = 30000, RECHECK_MS = 100 };

static const char *get_variable(const struct mail *mail, const char *prefix, const char *fallback)
{
    size_t len = strlen(prefix);
    for (char *const *at = mail->environment; *at != nullptr; at++) {
        if (strncmp(*at, prefix, len) == 0 && (*at)[len] != 0) {
            return *at + len;
        }
    }
    return fallback;
}

static bool add_header(const struct mail *mail, const char *name, const char *value)
{
    return dprintf(mail->fd, "%s: %.*s\n", name, (int)strcspn(value, "\r\n"), value) > 0;
}

bool mail_open(struct mail *mail, const char *command)
{
    char host[HOST_NAME_MAX + 1] = "";
    char subject[SUBJECT_BYTES];
    (void)gethostname(host, sizeof host - 1);
    (void)snprintf(subject, sizeof subject, "Cron <%.64s@%.*s> %.700s", get_variable(mail, "LOGNAME=", "root"),
                   (int)strcspn(host, "."), host, command);
    mail->fd = memfd_create("mail", MFD_CLOEXEC);
    return mail->fd >= 0 && add_header(mail, "From", get_variable(mail, "MAILFROM=", "root (Cron Daemon)")) &&
           add_header(mail, "To", get_variable(mail, "MAILTO=", "")) && add_header(mail, "Subject", subject) &&
           add_header(mail, "Content-Type", get_variable(mail, "CONTENT_TYPE=", "text/plain; charset=UTF-8")) &&
           add_header(mail, "Content-Transfer-Encoding", get_variable(mail, "CONTENT_TRANSFER_ENCODING=", "8bit")) &&
           dprintf(mail->fd, "MIME-Version: 1.0\nAuto-Submitted: auto-generated\n\n") > 0;
}

void mail_append(struct mail *mail, const char *bytes, size_t len)
{
    static const char note[] = "\n[The rest of the output is in the log.]\n";
    if (len == 0 || mail->fd < 0 || mail->body_len > BODY_BYTES) {
        return;
    }
    (void)!write(mail->fd, bytes, MIN(len, BODY_BYTES - mail->body_len));
    mail->body_len += len;
    if (mail->body_len > BODY_BYTES) {
        (void)!write(mail->fd, note, sizeof note - 1);
    }
}

/* The option -odi makes sendmail deliver the mail before it exits, since the container or systemd unit may end right
 * afterwards. */
[[noreturn]] static void exec_sendmail(const struct mail *mail, const struct user *user)
{
    const char *from = get_variable(mail, "MAILFROM=", nullptr);
    const char *arguments[] = {
        mail->program, "-FCronDaemon", "-i", "-odi", "-oem", "-t", from != nullptr ? "-f" : nullptr, from, nullptr};
    sigset_t none;
    (void)sigemptyset(&none);
    (void)sigprocmask(SIG_SETMASK, &none, nullptr);
    if (setsid() > 0 && lseek(mail->fd, 0, SEEK_SET) == 0 && dup2(mail->fd, STDIN_FILENO) == STDIN_FILENO &&
        (user == nullptr || user_become(user))) {
        (void)execve(mail->program, (char *const *)arguments, mail->environment);
    }
    _exit(1);
}

bool mail_send(const struct mail *mail, const struct user *user)
{
    int status = -1;
    pid_t pid = fork();
    if (pid == 0) {
        exec_sendmail(mail, user);
    }
    (void)alarm(SEND_PATIENCE_S);
    if (pid > 0 && waitpid(pid, &status, 0) < 0 && errno == EINTR) {
        (void)kill(-pid, SIGKILL);
    }
    return status == 0;
}

/* Increments `*count` if `pid` is a process that sends mail for this agent. A sender outlives its parent, so it is
 * recognized by its name, and by having the same standard error as this process. */
static void count_sender(void *count, int pid)
{
    char path[32];
    char name[32] = "";
    struct stat own;
    struct stat other;
    (void)snprintf(path, sizeof path, "/proc/%d/comm", pid);
    FILE *file = fopen(path, "re");
    if (file == nullptr) {
        return;
    }
    (void)snprintf(path, sizeof path, "/proc/%d/fd/2", pid);
    *(int *)count += fgets(name, sizeof name, file) != nullptr && strcmp(name, MAIL_SENDER_NAME "\n") == 0 &&
                     stat(path, &other) == 0 && fstat(STDERR_FILENO, &own) == 0 && own.st_dev == other.st_dev &&
                     own.st_ino == other.st_ino;
    (void)fclose(file);
}

bool mail_await_senders(void)
{
    const struct timespec delay = {.tv_nsec = RECHECK_MS * 1000000L};
    sigset_t stops;
    (void)sigemptyset(&stops);
    (void)sigaddset(&stops, SIGTERM);
    (void)sigaddset(&stops, SIGINT);
    for (int waited_ms = 0;; waited_ms += RECHECK_MS) {
        int count = 0;
        (void)tree_each_process(count_sender, &count);
        if (count == 0 || waited_ms >= EXIT_PATIENCE_MS || sigtimedwait(&stops, nullptr, &delay) > 0) {
            return count == 0;
        }
    }
}
