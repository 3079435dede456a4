/*
 * A Node.js addon that keeps the program code of its process in memory: design/detection.md#overload. Loading it
 * locks everything or nothing, so VmLck in /proc/self/status shows the result. It exports one function, which returns free
 * memory to the kernel: design/detection.md#memory
 *
 * mlockall() is of no use: V8 reserves gigabytes of address space, and could not release locked pages of its heap.
 */
#include <fcntl.h>
#include <malloc.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

/* MLOCK_ONFAULT. A process uses less than half of the Node.js binary. */
#define ONLY_USED_PAGES 1

static bool lock_mapped_files(void) {
  FILE *maps = fopen("/proc/self/maps", "re");
  if (maps == NULL) return false;
  bool locked = true;
  char *line = NULL, access[5];
  size_t size = 0;
  unsigned long start, end, inode;
  while (locked && getline(&line, &size, maps) > 0) {
    if (sscanf(line, "%lx-%lx %4s %*s %*s %lu", &start, &end, access, &inode) != 4) locked = false;
    else if (inode != 0 && access[0] == 'r' && access[1] == '-')
      locked = syscall(SYS_mlock2, start, end - start, ONLY_USED_PAGES) == 0;
  }
  free(line);
  fclose(maps);
  return locked;
}

/* A page that one process has locked stays in memory for all, so this protects the fencing watchdog. */
static bool lock_bash(void) {
  int file = open("/bin/bash", O_RDONLY | O_CLOEXEC);
  if (file < 0) return true;
  off_t size = lseek(file, 0, SEEK_END);
  void *pages = size > 0 ? mmap(NULL, size, PROT_READ, MAP_PRIVATE, file, 0) : MAP_FAILED;
  close(file);
  return pages != MAP_FAILED && mlock(pages, size) == 0;
}

/* glibc shrinks an arena only from its end, so a single live allocation keeps all free pages before it resident. */
static void *release_free_memory(void *env, void *call) {
  (void)env, (void)call;
#ifdef __GLIBC__
  malloc_trim(0);
#endif
  return NULL;
}

/* The handles of Node-API are opaque pointers, so this needs no header. */
int napi_create_function(void *env, const char *name, size_t length, void *(*code)(void *, void *), void *data, void **result);

/* The entry point of Node-API. Its result replaces module.exports. */
void *napi_register_module_v1(void *env, void *exports) {
  if (!lock_mapped_files() || !lock_bash()) munlockall();
  void *function;
  return napi_create_function(env, "", 0, release_free_memory, NULL, &function) == 0 ? function : exports;
}
