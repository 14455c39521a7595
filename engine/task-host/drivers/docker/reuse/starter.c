/*
 * Process 1 of a reused container (ADR-0117). It runs one element at a time, as the job's user and
 * without capabilities, and speaks `warm/starter-protocol.ts`. An element sees what Docker's init
 * would give it. After a change, run `scripts/bun scripts/build-launcher.ts`.
 */
#include "../../launcher/system-call.h"

enum { STARTED, STDOUT, STDERR, ENDED, READY = 6 };
enum { IS_REUSABLE = 1, FILLED_TMP = 2, FILLED_SHM = 4 };
/* In place of a request's length: a signal's number, for the main process or for all. */
enum { SIGNAL_REQUEST = 1 << 30, TO_ALL = 1 << 8 };

enum { SIGKILL = 9, SIGTERM = 15, SIGCHLD = 17, SIGCONT = 18, SIG_SETMASK = 2, SI_USER = 0 };
enum { ENOENT = 2, ENOEXEC = 8, EAGAIN = 11, EACCES = 13, ENOTDIR = 20, EISDIR = 21 };
enum { O_NONBLOCK = 04000, O_CLOEXEC = 02000000, AT_FDCWD = -100, AT_REMOVEDIR = 0x200 };
enum { F_SETFL = 4, POLLIN = 1, POLLOUT = 4, WNOHANG = 1, WAIT_ALL = 0x40000000 };
enum { PR_SET_DUMPABLE = 4, PR_SET_NAME = 15, TMPFS = 0x01021994, MQUEUE = 0x19800202 };
enum { AT_SYMLINK_NOFOLLOW = 0x100, FS_IOC_GETFLAGS = 0x80086601u };
enum { REQUEST_BYTES_MAX = 1 << 17, WORDS_MAX = 1 << 13, CHUNK_BYTES = 1 << 16, DEPTH_MAX = 32 };

struct poll { int fd; short events, found; };
struct entry { long inode, offset; unsigned short size; unsigned char type; char name[]; };

static char request[REQUEST_BYTES_MAX + 1];
static char *words[WORDS_MAX + 2], *variables[2 * WORDS_MAX], **own_variables;
/* The message that the host has not accepted completely. */
static struct { unsigned header[5]; char bytes[CHUNK_BYTES]; } message;
static long message_bytes, sent_bytes;
static long signals;

/* The running element. After TERM to all, the others may outlive the main process. */
static struct { long pid, micros, peak; int status, has_exited, waits_for_all; } element;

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
    if (*text++ != *prefix++) return 0;
  return text;
}

static int is_dots(const char *name) {
  return name[0] == '.' && (!name[1] || (name[1] == '.' && !name[2]));
}

static long open_at(long directory, const char *path, long flags) {
  return CALL(OPENAT, directory, (long)path, flags | O_CLOEXEC);
}

/* The end of the input means that the host has gone. The container ends with this process. */
static void receive(void *to, long size) {
  for (long count; size; size -= count, to += count)
    if ((count = CALL(READ, 0, (long)to, size)) <= 0) CALL(EXIT, 0);
}

static void send_some(void) {
  long count = CALL(WRITE, 1, (long)&message + sent_bytes, message_bytes - sent_bytes);
  if (count < 0 && count != -EAGAIN) CALL(EXIT, 1);
  if (count > 0) sent_bytes += count;
}

static void flush(void) {
  while (sent_bytes < message_bytes) {
    CALL(PPOLL, (long)&(struct poll){1, POLLOUT, 0}, 1);
    send_some();
  }
}

static void begin_message(unsigned kind, unsigned value, long payload_bytes) {
  message.header[0] = kind, message.header[1] = value;
  message_bytes = sizeof message.header + payload_bytes, sent_bytes = 0;
  send_some();
}

static void report(unsigned kind, unsigned value, unsigned flags) {
  flush();
  message.header[2] = flags;
  message.header[3] = (element.micros + 999) / 1000, message.header[4] = element.peak;
  begin_message(kind, value, 0);
  flush();
}

/* Returns false if the pipe has nothing more. The previous message must have been sent. */
static int relay(int pipe, unsigned kind) {
  long count = CALL(READ, pipe, (long)message.bytes, CHUNK_BYTES);
  if (count > 0) begin_message(kind, count, count);
  return count > 0;
}

static int empty(long directory, int depth);

/* Calls `visit` until it fails. */
static int each_entry(long directory, int depth, int visit(long, const char *, int)) {
  long buffer[256], size;
  while ((size = CALL(GETDENTS64, directory, (long)buffer, sizeof buffer)) > 0) {
    for (long at = 0; at < size;) {
      struct entry *entry = (void *)buffer + at;
      if (!is_dots(entry->name) && !visit(directory, entry->name, depth)) return 0;
      at += entry->size;
    }
  }
  return size == 0;
}

static int remove_entry(long directory, const char *name, int depth) {
  long result = CALL(UNLINKAT, directory, (long)name, 0);
  if (result != -EISDIR) return result == 0;
  CALL(FCHMODAT, directory, (long)name, 0700);
  return depth < DEPTH_MAX && empty(open_at(directory, name, 0), depth + 1) &&
         CALL(UNLINKAT, directory, (long)name, AT_REMOVEDIR) == 0;
}

/* Closes the directory. No other process exists, so nothing changes meanwhile. */
static int empty(long directory, int depth) {
  int is_empty = each_entry(directory, depth, remove_entry);
  CALL(CLOSE, directory);
  return is_empty;
}

static const char *const SCRATCH[] = {"/tmp", "/dev/shm", "/dev/mqueue"};

/* Without CAP_SYS_ADMIN a file system cannot be replaced, so its entries are deleted. */
static int empty_scratch(const char *path) {
  long counts[15];
  if (CALL(STATFS, (long)path, (long)counts) < 0) return 0;
  if (counts[0] != TMPFS && counts[0] != MQUEUE) return 0;
  return empty(open_at(AT_FDCWD, path, 0), 0) && CALL(UTIMENSAT, AT_FDCWD, (long)path) == 0;
}

static int is_full(const char *path) {
  long counts[15];
  return CALL(STATFS, (long)path, (long)counts) == 0 && counts[3] == 0;
}

static unsigned long hash;

static void add(const void *bytes, long size) {
  for (long at = 0; at < size; at++) hash = (hash ^ ((unsigned char *)bytes)[at]) * 0x100000001b3;
}

static void add_number(long number) { add(&number, sizeof number); }

static void add_file(const char *path) {
  long file = open_at(AT_FDCWD, path, 0), text[512], size;
  while ((size = CALL(READ, file, (long)text, sizeof text)) > 0) add(text, size);
  CALL(CLOSE, file);
}

/* Its extended attributes and flags, and what `stat` has before the times. */
static void add_directory(const char *path, int has_status) {
  long directory = open_at(AT_FDCWD, path, 0), flags = 0, status[18] = {0};
  add_number(CALL(FLISTXATTR, directory));
  CALL(IOCTL, directory, (unsigned)FS_IOC_GETFLAGS, (long)&flags);
  add_number(flags);
  if (has_status) CALL(NEWFSTATAT, AT_FDCWD, (long)path, (long)status);
  add(status, 9 * sizeof *status);
  CALL(CLOSE, directory);
}

/* Any change of a device, link or directory changes its ctime. */
static int add_device(long directory, const char *name, int depth) {
  long status[18] = {0};
  CALL(NEWFSTATAT, directory, (long)name, (long)status, AT_SYMLINK_NOFOLLOW);
  if (!after(name, "shm") && !after(name, "mqueue")) add(status + 13, 2 * sizeof *status);
  return depth == 0;
}

/* Everything that an element can change and the starter cannot undo. */
static unsigned long fingerprint(void) {
  static const char *const files[] = {
      "/proc/sysvipc/shm", "/proc/sysvipc/sem",     "/proc/sysvipc/msg", "/proc/net/dev",
      "/proc/net/snmp",    "/proc/net/unix",        "/proc/1/limits",    "/proc/1/autogroup",
      "/proc/1/oom_score_adj", "/proc/1/coredump_filter"};
  hash = 0;
  for (unsigned n = 0; n < sizeof files / sizeof *files; n++) add_file(files[n]);
  for (int n = 0; n < 3; n++) add_directory(SCRATCH[n], 1);
  /* The host sets the owner, mode and times of /work. */
  add_directory("/work", 0);
  long devices = open_at(AT_FDCWD, "/dev", 0), scheduling[8] = {0}, processors[128] = {0};
  add_device(devices, ".", 0), add_device(devices, "pts/ptmx", 0);
  each_entry(devices, 0, add_device);
  CALL(CLOSE, devices);
  CALL(SCHED_GETATTR, 0, (long)scheduling, sizeof scheduling);
  CALL(SCHED_GETAFFINITY, 0, sizeof processors, (long)processors);
  add(scheduling, sizeof scheduling), add(processors, sizeof processors);
  add_number(CALL(IOPRIO_GET, 1, 0));
  return hash;
}

/* The container's variables, replaced in place by the element's. `pairs` alternates name and value. */
static void set_variables(char **pairs, long count) {
  long total = 0;
  for (; own_variables[total] && total < WORDS_MAX; total++) variables[total] = own_variables[total];
  for (long n = 0; n < count; n += 2) {
    long at = 0;
    for (const char *rest; at < total; at++)
      if ((rest = after(variables[at], pairs[n])) && *rest == '=') break;
    pairs[n + 1][-1] = '=';
    variables[at] = pairs[n];
    if (at == total) total++;
  }
}

static long execute(const char *path, char **command) {
  long error = -CALL(EXECVE, (long)path, (long)command, (long)variables);
  if (error != ENOEXEC) return error;
  command[-1] = "/bin/sh", command[0] = (char *)path;
  return -CALL(EXECVE, (long)command[-1], (long)(command - 1), (long)variables);
}

/* As execvp(3). Returns the error. */
static long search(char **command) {
  const char *name = command[0], *paths = 0;
  for (const char *at = name; *at; at++)
    if (*at == '/') return execute(name, command);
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
    long result = execute(path, command);
    if (result != ENOENT && result != ENOTDIR && result != EACCES) return result;
    if (error != EACCES) error = result;
    if (!*end) break;
  }
  return error;
}

static void print(const char *text) { CALL(WRITE, 2, (long)text, length(text)); }

/* The message and exit code are those of Docker's init, which users and hints know. */
static void fail(const char *name, long error) {
  char pid[24] = {0}, *start = pid + sizeof pid - 1;
  for (long number = CALL(GETPID, 0); number; number /= 10) *--start = '0' + number % 10;
  print("[FATAL tini ("), print(start), print(")] exec "), print(name), print(" failed: ");
  print(error == ENOENT    ? "No such file or directory\n"
        : error == EACCES  ? "Permission denied\n"
        : error == ENOTDIR ? "Not a directory\n"
                           : "The program cannot be executed\n");
  CALL(EXIT, error == ENOENT ? 127 : error == EACCES ? 126 : 1);
}

static void become_element(long word_count, int out, int err) {
  long count = 0, no_signals = 0;
  for (const char *digit = words[1]; *digit; digit++) count = count * 10 + *digit - '0';
  char **command = words + 2 + count, *name = *command;
  words[word_count] = 0;
  set_variables(words + 2, count);
  CALL(SETPGID, 0, 0);
  CALL(DUP3, open_at(AT_FDCWD, "/dev/null", 2), 0), CALL(DUP3, out, 1), CALL(DUP3, err, 2);
  CALL(RT_SIGPROCMASK, SIG_SETMASK, (long)&no_signals, 0, sizeof no_signals);
  fail(name, search(command));
}

/* Collects the processes that have exited. Returns whether any are left. */
static int reap(long flags) {
  for (;;) {
    long usage[18], pid;
    int status;
    if ((pid = CALL(WAIT4, -1, (long)&status, flags | WAIT_ALL, (long)usage)) <= 0) return pid == 0;
    element.micros += (usage[0] + usage[2]) * 1000000 + usage[1] + usage[3];
    if (usage[4] > element.peak) element.peak = usage[4];
    if (pid == element.pid && !element.has_exited) element.status = status, element.has_exited = 1;
  }
}

/* Forwards signals, as an init does. One from outside is the daemon's, which is stopping us. */
static void take_signals(void) {
  struct { unsigned number; int error, code; unsigned pid, rest[28]; } signal;
  while (CALL(READ, signals, (long)&signal, sizeof signal) > 0) {
    if (signal.code == SI_USER && signal.pid == 0) CALL(EXIT, 1);
    if (signal.number != SIGCHLD && !element.has_exited) CALL(KILL, element.pid, signal.number);
  }
}

static void take_signal_request(void) {
  unsigned word;
  receive(&word, sizeof word);
  long number = word & 0xff;
  if (word & TO_ALL) CALL(KILL, -1, number);
  else if (!element.has_exited) CALL(KILL, element.pid, number);
  if (number != SIGTERM || !(word & TO_ALL)) return;
  element.waits_for_all = 1;
  CALL(KILL, -1, SIGCONT);
}

/* While the host accepts nothing, the pipes are not read, which blocks the element. */
static void supervise(int out, int err) {
  for (int pipes[] = {0, out, err};;) {
    int is_blocked = sent_bytes < message_bytes;
    struct poll all[] = {{0, POLLIN, 0},
                         {is_blocked ? -1 : pipes[STDOUT], POLLIN, 0},
                         {is_blocked ? -1 : pipes[STDERR], POLLIN, 0},
                         {is_blocked ? 1 : -1, POLLOUT, 0},
                         {signals, POLLIN, 0}};
    /* Only an element that has lowered the starter's limits makes this fail. */
    if (CALL(PPOLL, (long)all, 5) < 0) return;
    if (all[0].found) take_signal_request();
    if (all[3].found) send_some();
    for (int kind = STDOUT; kind <= STDERR; kind++)
      if (all[kind].found && sent_bytes == message_bytes && !relay(pipes[kind], kind)) pipes[kind] = -1;
    if (!all[4].found) continue;
    take_signals();
    int has_children = reap(WNOHANG);
    if (element.has_exited && !(element.waits_for_all && has_children)) return;
  }
}

/* Returns the number of words. A signal for an element that has ended is dropped. */
static long receive_element(void) {
  unsigned size;
  for (;;) {
    struct poll both[] = {{0, POLLIN, 0}, {signals, POLLIN, 0}};
    CALL(PPOLL, (long)both, 2);
    take_signals();
    if (!both[0].found) continue;
    receive(&size, sizeof size);
    if (!(size & SIGNAL_REQUEST)) break;
  }
  if (size > REQUEST_BYTES_MAX) CALL(EXIT, 1);
  receive(request, size);
  request[size] = 0;
  long count = 0;
  for (char *at = request; at <= request + size; at += length(at) + 1) {
    if (count == WORDS_MAX) CALL(EXIT, 1);
    words[count++] = at;
  }
  return count;
}

/* Returns the flags of its end. An end without a start means that the element did not run. */
static unsigned run(long word_count, unsigned long fresh) {
  int out[2], err[2];
  element = (typeof(element)){.has_exited = 1};
  if (CALL(PIPE2, (long)out, O_CLOEXEC) || CALL(PIPE2, (long)err, O_CLOEXEC)) return 0;
  if (CALL(CHDIR, (long)words[0]) || (element.pid = CALL(CLONE, SIGCHLD)) < 0) return 0;
  if (element.pid == 0) become_element(word_count, out[1], err[1]);
  element.has_exited = 0;
  CALL(CHDIR, (long)"/"), CALL(CLOSE, out[1]), CALL(CLOSE, err[1]);
  report(STARTED, element.pid, 0);
  supervise(out[0], err[0]);
  /* A fork that races with this signal fails, so no process survives it. */
  CALL(KILL, -1, SIGKILL);
  reap(0);
  for (int kind = STDOUT; kind <= STDERR; kind++) {
    int pipe = kind == STDOUT ? out[0] : err[0];
    CALL(FCNTL, pipe, F_SETFL, O_NONBLOCK);
    do flush();
    while (relay(pipe, kind));
    CALL(CLOSE, pipe);
  }
  unsigned flags = element.status ? is_full("/tmp") * FILLED_TMP | is_full("/dev/shm") * FILLED_SHM : 0;
  for (int n = 0; n < 3; n++)
    if (!empty_scratch(SCRATCH[n])) return flags;
  return flags | (fingerprint() == fresh) * IS_REUSABLE;
}

__attribute__((used)) static void start(long *stack) {
  long every_signal = -1;
  own_variables = (char **)(stack + stack[0] + 2);
  /* Elements have the same user, and must not reach this process's memory or descriptors. */
  if (CALL(GETPID, 0) != 1 || CALL(PRCTL, PR_SET_DUMPABLE, 0)) CALL(EXIT, 1);
  CALL(PRCTL, PR_SET_NAME, (long)"nl-starter");
  CALL(RT_SIGPROCMASK, SIG_SETMASK, (long)&every_signal, 0, sizeof every_signal);
  signals = CALL(SIGNALFD4, -1, (long)&every_signal, sizeof every_signal, O_CLOEXEC | O_NONBLOCK);
  if (signals < 0 || CALL(FCNTL, 1, F_SETFL, O_NONBLOCK)) CALL(EXIT, 1);
  /* What the runtime has put there, as Podman copies the image's /tmp, could not be restored. */
  unsigned long fresh = fingerprint();
  for (int n = 0; n < 3; n++)
    if (!empty_scratch(SCRATCH[n])) CALL(EXIT, 1);
  if (fingerprint() != fresh) CALL(EXIT, 1);
  element.has_exited = 1;
  report(READY, 0, 0);
  for (;;) {
    unsigned flags = run(receive_element(), fresh);
    report(ENDED, element.status, flags);
  }
}

#if defined(__x86_64__)
__asm__(".globl _start\n_start: mov %rsp, %rdi\ncall start");
#elif defined(__aarch64__)
__asm__(".globl _start\n_start: mov x0, sp\nbl start");
#endif
