/* calls: the functions that are replaced in the `baton` program at link time. A call of NAME goes to os_NAME.
 *
 * CMakeLists.txt reads this list. A call that waits, reads a clock or reaches another process must be added here:
 * otherwise it acts on the real machine. */
#ifndef BATON_FLEET_OS_CALLS_H
#define BATON_FLEET_OS_CALLS_H

#include <curl/curl.h>
#include <dirent.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <pwd.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/random.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/timerfd.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "agent/monitor/web.h"
#include "agent/process.h"
#include "run/job/job.h"
#include "run/job/tree.h"
#include "run/output/relay.h"

/* With _FORTIFY_SOURCE, the compiler may call these in place of read, recv and poll. */
ssize_t __read_chk(int fd, void *bytes, size_t len, size_t room);
ssize_t __recv_chk(int fd, void *bytes, size_t len, size_t room, int flags);
int __poll_chk(struct pollfd *fds, nfds_t count, int timeout_ms, size_t room);

#define REPLACED(name) typeof(name) os_##name

/* thread.c */
REPLACED(clock_gettime);
REPLACED(getrandom);
REPLACED(nanosleep);
REPLACED(pthread_create);
REPLACED(pthread_detach);
REPLACED(pthread_join);
REPLACED(pthread_mutex_lock);
REPLACED(pthread_self);
REPLACED(pthread_sigmask);
REPLACED(time);

/* process.c */
REPLACED(_exit);
REPLACED(fork);
REPLACED(geteuid);
REPLACED(gethostname);
REPLACED(getpgrp);
REPLACED(getpid);
REPLACED(getppid);
REPLACED(getpwuid);
REPLACED(getsid);
REPLACED(kill);
REPLACED(posix_spawnp);
REPLACED(prctl);
REPLACED(process_raise_file_limit);
REPLACED(process_start);
REPLACED(raise);
REPLACED(signal);
REPLACED(sigprocmask);
REPLACED(tree_each_process);
REPLACED(tree_group_of);
REPLACED(tree_parent_of);
REPLACED(waitpid);

/* descriptor.c */
REPLACED(close);
REPLACED(dup2);
REPLACED(epoll_create1);
REPLACED(epoll_ctl);
REPLACED(epoll_wait);
REPLACED(fcntl);
REPLACED(poll);

/* channel.c */
REPLACED(__poll_chk);
REPLACED(__read_chk);
REPLACED(__recv_chk);
REPLACED(eventfd);
REPLACED(eventfd_read);
REPLACED(eventfd_write);
REPLACED(pipe2);
REPLACED(read);
REPLACED(recv);
REPLACED(recvmsg);
REPLACED(send);
REPLACED(sendmsg);
REPLACED(shutdown);
REPLACED(signalfd);
REPLACED(socket);
REPLACED(socketpair);
REPLACED(timerfd_create);
REPLACED(timerfd_settime);
REPLACED(write);
REPLACED(writev);

/* filesystem.c */
REPLACED(access);
REPLACED(closedir);
REPLACED(fopen);
REPLACED(fstat);
REPLACED(fsync);
REPLACED(getpwnam_r);
REPLACED(memfd_create);
REPLACED(open);
REPLACED(opendir);
REPLACED(readdir);
REPLACED(rename);
REPLACED(stat);

/* job.c */
REPLACED(job_extend);
REPLACED(job_fd);
REPLACED(job_heritage_get);
REPLACED(job_keep_nothing);
REPLACED(job_limit_wait);
REPLACED(job_poll);
REPLACED(job_signal);
REPLACED(job_start);
REPLACED(job_stop);
REPLACED(relay_copy_output);
REPLACED(relay_open);

/* web.c */
REPLACED(web_close);
REPLACED(web_fd);
REPLACED(web_open);
REPLACED(web_run);

/* curl.c */
REPLACED(curl_easy_cleanup);
REPLACED(curl_easy_getinfo);
REPLACED(curl_easy_init);
REPLACED(curl_easy_perform);
REPLACED(curl_easy_setopt);
REPLACED(curl_global_init);
REPLACED(curl_multi_add_handle);
REPLACED(curl_multi_cleanup);
REPLACED(curl_multi_info_read);
REPLACED(curl_multi_init);
REPLACED(curl_multi_perform);
REPLACED(curl_multi_poll);
REPLACED(curl_multi_remove_handle);

/* The program's main(). */
int os_main(int argc, char **argv);

#endif
