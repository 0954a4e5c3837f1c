/*
 * Makes the disk of a process hang, fill up or slow down, without the privileges that a real file system needs. It is preloaded
 * (LD_PRELOAD), and stands between SQLite and the C library. DISK_HUNG and DISK_FULL each name a file: while the first
 * exists writes wait, as on a frozen file system, and while the second exists they fail. While the file DISK_SLOW
 * exists, each sync takes 600 ms longer.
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

int fsync(int file) {
  if (is_set("DISK_SLOW")) usleep(600000);
  return ((__typeof__(&fsync))dlsym(RTLD_NEXT, "fsync"))(file);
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
