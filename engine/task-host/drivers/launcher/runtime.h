/* What the launcher, the init and the starters need in place of a C library. Each defines `start`. */
#include "system-call.h"

enum { SIGKILL = 9, SIGTERM = 15, SIGCHLD = 17, SIGCONT = 18, SIG_SETMASK = 2, SI_USER = 0 };
enum { ENOENT = 2, ENOEXEC = 8, EAGAIN = 11, EACCES = 13, ENOTDIR = 20, EISDIR = 21 };
enum { O_NONBLOCK = 04000, O_CLOEXEC = 02000000, AT_FDCWD = -100, AT_REMOVEDIR = 0x200 };
enum { F_SETFL = 4, POLLIN = 1, POLLOUT = 4, WNOHANG = 1, WAIT_ALL = 0x40000000 };

struct poll { int fd; short events, found; };
struct entry { long inode, offset; unsigned short size; unsigned char type; char name[]; };
struct signal { unsigned number; int error, code; unsigned pid, rest[28]; };
static_assert(sizeof(struct poll) == 8, "as struct pollfd");
static_assert(sizeof(struct signal) == 128, "as struct signalfd_siginfo");

/* The compiler may call these. */
void *memset(void *to, int byte, unsigned long size) {
  for (volatile char *at = to; size--;) *at++ = byte;
  return to;
}

void *memcpy(void *to, const void *from, unsigned long size) {
  for (volatile char *at = to; size--;) *at++ = *(const char *)from++;
  return to;
}

static long length(const char *text) {
  long size = 0;
  while (text[size]) size++;
  return size;
}

/* What follows the prefix, or null. */
static const char *after(const char *text, const char *prefix) {
  while (*prefix)
    if (*text++ != *prefix++) return nullptr;
  return text;
}

static bool is_dots(const char *name) {
  return name[0] == '.' && (!name[1] || (name[1] == '.' && !name[2]));
}

static long open_at(long directory, const char *path, long flags) {
  return CALL(OPENAT, directory, (long)path, flags | O_CLOEXEC);
}

/* Calls `visit` until it fails. */
[[maybe_unused]] static bool each_entry(long directory, int depth, bool visit(long, const char *, int)) {
  long buffer[256], size;
  while ((size = CALL(GETDENTS64, directory, (long)buffer, sizeof buffer)) > 0) {
    for (long at = 0; at < size;) {
      struct entry *entry = (void *)buffer + at;
      if (!is_dots(entry->name) && !visit(directory, entry->name, depth)) return false;
      at += entry->size;
    }
  }
  return size == 0;
}

static long parse_number(const char *text) {
  long number = 0;
  for (; *text >= '0' && *text <= '9'; text++) number = number * 10 + *text - '0';
  return number;
}

/* Valid until the next call. */
static const char *number_text(long number) {
  static char digits[24];
  char *first = digits + sizeof digits - 1;
  do *--first = '0' + number % 10;
  while (number /= 10);
  return first;
}

/* Blocks every signal, and returns the descriptor from which they are read. */
[[maybe_unused]] static long open_signals() {
  long every_signal = -1;
  CALL(RT_SIGPROCMASK, SIG_SETMASK, (long)&every_signal, 0, sizeof every_signal);
  return CALL(SIGNALFD4, -1, (long)&every_signal, sizeof every_signal, O_CLOEXEC | O_NONBLOCK);
}

/* As a shell reports a status of wait(2). */
static int exit_code_of(int status) { return status & 0x7f ? 128 + (status & 0x7f) : status >> 8 & 0xff; }

/* As execvp(3). It returns the error, as `execute` does. */
static long search(char **command, char **variables, long execute(const char *, char **, char **)) {
  const char *name = command[0], *paths = nullptr;
  for (const char *at = name; *at; at++)
    if (*at == '/') return execute(name, command, variables);
  for (char **one = variables; *one && !paths; one++) paths = after(*one, "PATH=");
  long error = ENOENT, name_bytes = length(name) + 1;
  for (const char *end = paths; end && *name; paths = ++end) {
    while (*end && *end != ':') end++;
    char path[4096];
    long size = end - paths;
    if (size + 1 + name_bytes > (long)sizeof path) break;
    memcpy(path, paths, size);
    if (size) path[size++] = '/';
    memcpy(path + size, name, name_bytes);
    long result = execute(path, command, variables);
    if (result != ENOENT && result != ENOTDIR && result != EACCES) return result;
    if (error != EACCES) error = result;
    if (!*end) break;
  }
  return error;
}

/* The mode in a result of stat(2). */
static unsigned mode_of(const long status[18]) {
#if defined(__x86_64__)
  return status[3];
#else
  return status[2];
#endif
}

#if defined(__x86_64__)
__asm__(".globl _start\n_start: mov %rsp, %rdi\ncall start");
#elif defined(__aarch64__)
__asm__(".globl _start\n_start: mov x0, sp\nbl start");
#endif
