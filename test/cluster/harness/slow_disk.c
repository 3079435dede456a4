/* Preloaded to delay every fsync by DELAY_MS. The file PROMOTION_FILE holds a delay for the next promotion. */
#define _GNU_SOURCE
#include <errno.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

/* In place of a delay. */
enum { HANG = -1, SPIN = -2 };

static int sleep_for(void *duration) { return syscall(SYS_nanosleep, duration, NULL); }

/* With CLONE_VFORK, the caller waits in state D, as it would for a disk. */
static void wait_for_disk(long ms) {
  _Alignas(16) char stack[16384];
  struct timespec duration = {ms / 1000, ms % 1000 * 1000000};
  sigset_t all, before;
  sigfillset(&all);
  sigprocmask(SIG_SETMASK, &all, &before);
  clone(sleep_for, stack + sizeof stack, CLONE_VM | CLONE_FILES | CLONE_SIGHAND | CLONE_THREAD | CLONE_VFORK, &duration);
  sigprocmask(SIG_SETMASK, &before, NULL);
}

/* The startup process syncs a temporary WAL file only for a new timeline. */
static long promotion_ms(int fd) {
  char link[64], path[4096] = "";
  long ms = 0;
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  if (!strstr(program_invocation_name, "startup")) return 0;
  if (readlink(link, path, sizeof path - 1) < 0 || !strstr(path, "xlogtemp")) return 0;
  FILE *file = fopen(PROMOTION_FILE, "r+");
  if (!file) return 0;
  if (fscanf(file, "%ld", &ms) != 1 || ftruncate(fileno(file), 0) != 0) ms = 0;
  fclose(file);
  return ms;
}

int fsync(int fd) {
  long ms = promotion_ms(fd);
  while (ms == HANG) pause();
  if (ms == SPIN) for (;;);
  if (ms + DELAY_MS > 0) wait_for_disk(ms + DELAY_MS);
  return syscall(SYS_fsync, fd);
}

int fdatasync(int fd) {
  if (DELAY_MS > 0) wait_for_disk(DELAY_MS);
  return syscall(SYS_fdatasync, fd);
}
