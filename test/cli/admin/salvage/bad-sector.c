/*
 * Gives the journal of n1 a sector that cannot be read. It is preloaded (LD_PRELOAD). BAD_SECTOR is the position of a byte in
 * it. If GOOD_READS is set, that many reads of it succeed first.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static int reads;

ssize_t pread64(int file, void *bytes, size_t count, off64_t offset) {
  char link[64], path[4096] = {0};
  snprintf(link, sizeof link, "/proc/self/fd/%d", file);
  const char *name = readlink(link, path, sizeof path - 1) > 0 ? strstr(path, "/n1/stele.sqlite") : NULL;
  const char *good = getenv("GOOD_READS");
  off64_t bad = atoll(getenv("BAD_SECTOR"));
  if (name != NULL && offset <= bad && bad < offset + (off64_t)count && reads++ >= (good ? atoi(good) : 0)) {
    errno = EIO;
    return -1;
  }
  return ((__typeof__(&pread64))dlsym(RTLD_NEXT, "pread64"))(file, bytes, count, offset);
}

ssize_t pread(int file, void *bytes, size_t count, off_t offset) { return pread64(file, bytes, count, offset); }
