/* sd_notify: tells the service manager that started this process (systemd's Type=notify) how it is: the protocol of sd_notify(3).
 * Without one, nothing happens. */
#ifndef BATON_SYS_SD_NOTIFY_H
#define BATON_SYS_SD_NOTIFY_H

/* Lines VARIABLE=VALUE, as in "READY=1\nSTATUS=%s"; what is too long is cut. Never waits, and is never known to fail. */
void notify_manager(const char *format, ...) __attribute__((format(printf, 1, 2)));

#endif
