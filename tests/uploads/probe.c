// Runs inside a job, also in an image without a C library. It lists /work, and makes the changes
// for which busybox has no command.
#define _GNU_SOURCE
#include <dirent.h>
#include <err.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

constexpr int USER_FLAGS = FS_NODUMP_FL | FS_NOATIME_FL;

static long long millis(struct statx_timestamp time) {
  return time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

static uint32_t adler32(int fd) {
  unsigned char buffer[65536];
  uint64_t low = 1, high = 0;
  for (ssize_t count; (count = read(fd, buffer, sizeof buffer)) > 0; low %= 65521, high %= 65521)
    for (ssize_t i = 0; i < count; i++) high += low += buffer[i];
  return high << 16 | low;
}

// A security module may label every file.
static int count_attributes(const char *path) {
  char names[4096];
  int count = 0;
  ssize_t length = llistxattr(path, names, sizeof names);
  for (ssize_t at = 0; at < length; at += strlen(names + at) + 1)
    count += strncmp(names + at, "security.", 9) != 0;
  return count;
}

// Prints one record for each entry. Fields end with a tab, and records with a NUL.
static void list(const char *path) {
  struct statx s = {};
  char content[4096] = "";
  int flags = 0;
  if (statx(AT_FDCWD, path, AT_SYMLINK_NOFOLLOW, STATX_BASIC_STATS | STATX_BTIME, &s))
    err(1, "%s", path);
  int fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOATIME);
  ioctl(fd, FS_IOC_GETFLAGS, &flags);
  if (S_ISREG(s.stx_mode))
    sprintf(content, "%llu bytes, sum %u, %u names", s.stx_size, adler32(fd), s.stx_nlink);
  if (S_ISLNK(s.stx_mode) && readlink(path, content, sizeof content - 1) < 0) err(1, "%s", path);
  bool is_own = s.stx_uid == getuid() && s.stx_gid == getgid();
  printf("%s\t%o\t%s\town %d, flags %x, attributes %d\t%lld\t%lld\t%llu %lld.%u%c", path,
         s.stx_mode, content, is_own, flags & USER_FLAGS, count_attributes(path),
         millis(s.stx_mtime), millis(s.stx_atime), s.stx_ino, s.stx_btime.tv_sec,
         s.stx_btime.tv_nsec, 0);
  DIR *directory = fdopendir(fd);
  for (struct dirent *entry; directory && (entry = readdir(directory));) {
    char inner[4096];
    snprintf(inner, sizeof inner, "%s/%s", path, entry->d_name);
    if (strcmp(entry->d_name, ".") && strcmp(entry->d_name, "..")) list(inner);
  }
  directory ? closedir(directory) : close(fd);
}

// It reads first, so that the write needs no page fault where the file system asks for none.
static int write_mapped(const char *path) {
  int fd = open(path, O_RDWR | O_NOATIME);
  if (lseek(fd, 0, SEEK_END) <= 0) return 1;
  volatile char *bytes = mmap(nullptr, 1, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  if (bytes == MAP_FAILED) return 1;
  char first = bytes[0];
  bytes[0] = first + 1;
  return 0;
}

static int write_with_same_times(const char *path) {
  struct stat s;
  int fd = open(path, O_WRONLY | O_NONBLOCK);
  if (fstat(fd, &s) || write(fd, "!", 1) != 1) return 1;
  return futimens(fd, (struct timespec[]){s.st_atim, s.st_mtim});
}

static int set_flags(const char *path) {
  int flags, fd = open(path, O_RDONLY | O_NONBLOCK);
  if (ioctl(fd, FS_IOC_GETFLAGS, &flags)) return 1;
  flags |= USER_FLAGS;
  return ioctl(fd, FS_IOC_SETFLAGS, &flags);
}

// New entries of the directory inherit it. After the version, each rule has a tag, rights and an id.
static int set_default_acl(const char *path) {
  uint32_t acl[] = {2, 0x70001, -1, 0x70002, getuid(), 0x50004, -1, 0x70010, -1, 0x50020, -1};
  return setxattr(path, "system.posix_acl_default", acl, sizeof acl, 0);
}

int main(int count, char **words) {
  if (count != 3) errx(2, "usage: probe ACTION PATH");
  const char *action = words[1], *path = words[2];
  if (!strcmp(action, "map")) return write_mapped(path);
  if (!strcmp(action, "disguise")) return write_with_same_times(path);
  if (!strcmp(action, "flags")) return set_flags(path);
  if (!strcmp(action, "acl")) return set_default_acl(path);
  if (!strcmp(action, "attribute")) return setxattr(path, "user.left", "1", 1, 0);
  list(path);
}
