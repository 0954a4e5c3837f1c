/*
 * Makes the disk of a process hang or fill up, without the privileges that a real file system needs. It is preloaded
 * (LD_PRELOAD), and stands between SQLite and the C library. DISK_HUNG and DISK_FULL each name a file: while the first
 * exists writes wait, as on a frozen file system, and while the second exists they fail.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

static int is_set(const char *variable) {
  const char *path = getenv(variable);
  return path != NULL && access(path, F_OK) == 0;
}

ssize_t pwrite64(int file, const void *bytes, size_t count, off64_t offset) {
  while (is_set("DISK_HUNG")) usleep(50000);
  if (is_set("DISK_FULL")) {
    errno = ENOSPC;
    return -1;
  }
  return ((__typeof__(&pwrite64))dlsym(RTLD_NEXT, "pwrite64"))(file, bytes, count, offset);
}

ssize_t pwrite(int file, const void *bytes, size_t count, off_t offset) { return pwrite64(file, bytes, count, offset); }
