/* sd_notify: reports batond's status to systemd (Type=notify), with the protocol of sd_notify(3). It does nothing
 * unless NOTIFY_SOCKET is set. */
#ifndef BATON_SYS_SD_NOTIFY_H
#define BATON_SYS_SD_NOTIFY_H

/* Sends lines of the form VARIABLE=VALUE, as in "READY=1\nSTATUS=%s". Truncates a long message, never blocks, and
 * ignores errors. */
void notify_manager(const char *format, ...) __attribute__((format(printf, 1, 2)));

#endif
