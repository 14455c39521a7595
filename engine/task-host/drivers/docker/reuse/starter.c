/*
 * Process 1 of a reused container (ADR-0117). It runs one element at a time, as the job's user and
 * without capabilities, and speaks `warm/starter-protocol.ts`. An element sees what Docker's init
 * would give it.
 *
 * Its standard output and standard error are those of the running element, which may open them in
 * /proc/1/fd. The protocol uses a socket, because /proc cannot open one. The filter and the masked
 * /proc/1/mem keep elements from its memory (ADR-0122).
 *
 * After a change, run `scripts/bun scripts/build-launcher.ts`.
 */
#include "../init/runtime.h"
#include "../init/background.h"
#include "../init/command.h"

enum { STARTED, STDOUT, STDERR, ENDED, READY = 6 };
enum { IS_REUSABLE = 1, FILLED_TMP = 2, FILLED_SHM = 4 };
/* In place of a request's length: a signal's number, for the main process or for all. */
enum { SIGNAL_REQUEST = 1 << 30, TO_ALL = 1 << 8 };

enum { AF_UNIX = 1, SOCK_STREAM = 1, PR_SET_NAME = 15, TMPFS = 0x01021994, MQUEUE = 0x19800202 };
enum { AT_SYMLINK_NOFOLLOW = 0x100 };
constexpr long FS_IOC_GETFLAGS = 0x80086601;
enum { REQUEST_BYTES_MAX = 1 << 17, WORDS_MAX = 1 << 13, CHUNK_BYTES = 1 << 16, DEPTH_MAX = 32 };

static char request[REQUEST_BYTES_MAX + 1];
static char *words[WORDS_MAX + 2], *variables[2 * WORDS_MAX], **own_variables;
/* The message that the host has not accepted completely. */
static struct { unsigned header[5]; char bytes[CHUNK_BYTES]; } message;
static long message_bytes, sent_bytes;
static long host, signals;

/* The running element. After TERM to all, the others may outlive the main process. */
static struct {
  long pid, micros, peak;
  int status;
  bool has_exited, is_terminated, waits_for_all, is_waiting, is_group;
} element;

/* The end of the input means that the host has gone. The container ends with this process. */
static void receive(void *to, long size) {
  for (long count; size; size -= count, to += count) {
    while ((count = CALL(READ, host, (long)to, size)) == -EAGAIN)
      CALL(PPOLL, (long)&(struct poll){host, POLLIN, 0}, 1);
    if (count <= 0) exit_with(0);
  }
}

static void send_some() {
  long count = CALL(WRITE, host, (long)&message + sent_bytes, message_bytes - sent_bytes);
  if (count < 0 && count != -EAGAIN) exit_with(1);
  if (count > 0) sent_bytes += count;
}

static void flush() {
  while (sent_bytes < message_bytes) {
    CALL(PPOLL, (long)&(struct poll){host, POLLOUT, 0}, 1);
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
static bool relay(int pipe, unsigned kind) {
  long count = CALL(READ, pipe, (long)message.bytes, CHUNK_BYTES);
  if (count > 0) begin_message(kind, count, count);
  return count > 0;
}

static void report_background() {
  flush();
  scan_background(exit_code_of(element.status));
  memcpy(message.bytes, background.report, background.report_bytes);
  begin_message(STDERR, background.report_bytes, background.report_bytes);
}

static bool empty(long directory, int depth);

static bool remove_entry(long directory, const char *name, int depth) {
  long result = CALL(UNLINKAT, directory, (long)name, 0);
  if (result != -EISDIR) return result == 0;
  CALL(FCHMODAT, directory, (long)name, 0700);
  return depth < DEPTH_MAX && empty(open_at(directory, name, 0), depth + 1) &&
         CALL(UNLINKAT, directory, (long)name, AT_REMOVEDIR) == 0;
}

/* Closes the directory. No other process exists, so nothing changes meanwhile. */
static bool empty(long directory, int depth) {
  bool is_empty = each_entry(directory, depth, remove_entry);
  CALL(CLOSE, directory);
  return is_empty;
}

static const char *const SCRATCH[] = {"/tmp", "/dev/shm", "/dev/mqueue"};

/* Without CAP_SYS_ADMIN a file system cannot be replaced, so its entries are deleted. */
static bool empty_scratch(const char *path) {
  long counts[15];
  if (CALL(STATFS, (long)path, (long)counts) < 0) return false;
  if (counts[0] != TMPFS && counts[0] != MQUEUE) return false;
  return empty(open_at(AT_FDCWD, path, 0), 0) && CALL(UTIMENSAT, AT_FDCWD, (long)path) == 0;
}

static bool is_full(const char *path) {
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
static void add_directory(const char *path, bool has_status) {
  long directory = open_at(AT_FDCWD, path, 0), flags = 0, status[18] = {};
  add_number(CALL(FLISTXATTR, directory));
  CALL(IOCTL, directory, FS_IOC_GETFLAGS, (long)&flags);
  add_number(flags);
  if (has_status) CALL(NEWFSTATAT, AT_FDCWD, (long)path, (long)status);
  add(status, 9 * sizeof *status);
  CALL(CLOSE, directory);
}

/* Any change of a device, link or directory changes its ctime. */
static bool add_device(long directory, const char *name, int depth) {
  long status[18] = {};
  CALL(NEWFSTATAT, directory, (long)name, (long)status, AT_SYMLINK_NOFOLLOW);
  if (!after(name, "shm") && !after(name, "mqueue")) add(status + 13, 2 * sizeof *status);
  return depth == 0;
}

/* Everything that an element can change and the starter cannot undo. */
static unsigned long fingerprint() {
  static const char *const files[] = {
      "/proc/sysvipc/shm", "/proc/sysvipc/sem",     "/proc/sysvipc/msg", "/proc/net/dev",
      "/proc/net/snmp",    "/proc/net/unix",        "/proc/1/limits",    "/proc/1/autogroup",
      "/proc/1/oom_score_adj", "/proc/1/coredump_filter"};
  hash = 0;
  for (unsigned n = 0; n < sizeof files / sizeof *files; n++) add_file(files[n]);
  for (int n = 0; n < 3; n++) add_directory(SCRATCH[n], true);
  /* The host sets the owner, mode and times of /work. */
  add_directory("/work", false);
  long devices = open_at(AT_FDCWD, "/dev", 0), scheduling[8] = {}, processors[128] = {};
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

[[noreturn]] static void become_element(long word_count) {
  long count = parse_number(words[1]);
  words[word_count] = nullptr;
  set_variables(words + 2, count);
  CALL(DUP3, open_at(AT_FDCWD, "/dev/null", 2), 0);
  become_command(words + 2 + count, variables);
}

/* Collects the processes that have exited. Returns whether any are left. */
static bool reap(long flags) {
  for (;;) {
    long usage[18], pid;
    int status;
    if ((pid = CALL(WAIT4, -1, (long)&status, flags | WAIT_ALL, (long)usage)) <= 0) return pid == 0;
    element.micros += (usage[0] + usage[2]) * 1000000 + usage[1] + usage[3];
    if (usage[4] > element.peak) element.peak = usage[4];
    if (pid == element.pid && !element.has_exited) element.status = status, element.has_exited = true;
  }
}

/* Forwards signals, as an init does. One from outside is the daemon's, which is stopping us. */
static void take_signals() {
  struct signal signal;
  while (CALL(READ, signals, (long)&signal, sizeof signal) > 0) {
    if (signal.code == SI_USER && signal.pid == 0) exit_with(1);
    if (signal.number != SIGCHLD && !element.has_exited)
      signal_command(element.pid, signal.number, element.is_group);
  }
}

static void take_signal_request() {
  unsigned word;
  receive(&word, sizeof word);
  long number = word & 0xff;
  if (word & TO_ALL) CALL(KILL, -1, number);
  else if (!element.has_exited) signal_command(element.pid, number, element.is_group);
  element.is_terminated |= number == SIGTERM;
  if (number != SIGTERM || !(word & TO_ALL)) return;
  element.waits_for_all = true;
  CALL(KILL, -1, SIGCONT);
}

/* For the processes that have outlived the main one. */
static bool keeps_waiting() {
  if (element.is_terminated) return element.waits_for_all;
  if (!element.is_waiting) report_background(), begin_wait();
  element.is_waiting = true;
  return !has_wait_ended();
}

/* While the host accepts nothing, the pipes are not read, which blocks the element. */
static void supervise(int out, int err) {
  for (int pipes[] = {0, out, err};;) {
    bool is_blocked = sent_bytes < message_bytes;
    struct poll all[] = {{host, POLLIN, 0},
                         {is_blocked ? -1 : pipes[STDOUT], POLLIN, 0},
                         {is_blocked ? -1 : pipes[STDERR], POLLIN, 0},
                         {is_blocked ? host : -1, POLLOUT, 0},
                         {signals, POLLIN, 0}};
    /* Only an element that has lowered the starter's limits makes this fail. */
    if (await_events(all, 5, element.is_waiting) < 0) return;
    if (all[0].found) take_signal_request();
    if (all[3].found) send_some();
    for (int kind = STDOUT; kind <= STDERR; kind++)
      if (all[kind].found && sent_bytes == message_bytes) relay(pipes[kind], kind);
    if (!all[4].found && !element.is_waiting) continue;
    take_signals();
    bool has_children = reap(WNOHANG);
    if (element.has_exited && !(has_children && keeps_waiting())) return;
  }
}

/* Returns the number of words. A signal for an element that has ended is dropped. */
static long receive_element() {
  unsigned size;
  for (;;) {
    struct poll both[] = {{host, POLLIN, 0}, {signals, POLLIN, 0}};
    CALL(PPOLL, (long)both, 2);
    take_signals();
    if (!both[0].found) continue;
    receive(&size, sizeof size);
    if (!(size & SIGNAL_REQUEST)) break;
  }
  if (size > REQUEST_BYTES_MAX) exit_with(1);
  receive(request, size);
  request[size] = 0;
  long count = 0;
  for (char *at = request; at <= request + size; at += length(at) + 1) {
    if (count == WORDS_MAX) exit_with(1);
    words[count++] = at;
  }
  return count;
}

/* Makes a new pipe the descriptor `kind` of the starter. Returns the end to read, or -1. */
static int open_output(int kind) {
  int ends[2];
  if (CALL(PIPE2, (long)ends, O_CLOEXEC) || CALL(DUP3, ends[1], kind) < 0) return -1;
  CALL(CLOSE, ends[1]), CALL(FCNTL, ends[0], F_SETFL, O_NONBLOCK);
  return ends[0];
}

/* Returns the flags of its end. An end without a start means that the element did not run. */
static unsigned run(long word_count, unsigned long fresh) {
  int out = open_output(STDOUT), err = open_output(STDERR);
  element = (typeof(element)){.has_exited = true};
  if (out < 0 || err < 0) return 0;
  if (CALL(CHDIR, (long)words[0]) || (element.pid = CALL(CLONE, SIGCHLD)) < 0) return 0;
  if (element.pid == 0) become_element(word_count);
  element.has_exited = false;
  element.is_group = has_group_variable(own_variables);
  for (long n = 0; n < parse_number(words[1]); n += 2)
    element.is_group |= is_group_variable(words[2 + n]);
  CALL(CHDIR, (long)"/");
  report(STARTED, element.pid, 0);
  supervise(out, err);
  if (element.is_waiting) report_background();
  /* A fork that races with this signal fails, so no process survives it. */
  CALL(KILL, -1, SIGKILL);
  reap(0);
  for (int kind = STDOUT; kind <= STDERR; kind++) {
    int pipe = kind == STDOUT ? out : err;
    do flush();
    while (relay(pipe, kind));
    CALL(CLOSE, pipe);
  }
  unsigned flags = element.status ? is_full("/tmp") * FILLED_TMP | is_full("/dev/shm") * FILLED_SHM : 0;
  for (int n = 0; n < 3; n++)
    if (!empty_scratch(SCRATCH[n])) return flags;
  return flags | (fingerprint() == fresh) * IS_REUSABLE;
}

/* Returns when the host has accepted the connection, which changes /proc/net/unix. */
static void connect_to_host(const char *path) {
  struct { unsigned short family; char path[108]; } address = {.family = AF_UNIX};
  unsigned release;
  memcpy(address.path, path, length(path));
  host = CALL(SOCKET, AF_UNIX, SOCK_STREAM | O_CLOEXEC | O_NONBLOCK);
  if (CALL(CONNECT, host, (long)&address, sizeof address)) exit_with(1);
  receive(&release, sizeof release);
}

/* The arguments are KEY WAIT_MILLIS SOCKET. */
[[gnu::used]] static void start(long *stack) {
  char **arguments = (char **)stack + 1;
  own_variables = arguments + stack[0] + 1;
  if (CALL(GETPID, 0) != 1) run_as_docker_init(arguments, own_variables);
  if (stack[0] != 4 || (signals = open_signals()) < 0) exit_with(1);
  background.key = arguments[1], read_wait(arguments[2]);
  CALL(PRCTL, PR_SET_NAME, (long)"nl-starter");
  connect_to_host(arguments[3]);
  /* What the runtime has put there, as Podman copies the image's /tmp, could not be restored. */
  unsigned long fresh = fingerprint();
  for (int n = 0; n < 3; n++)
    if (!empty_scratch(SCRATCH[n])) exit_with(1);
  if (fingerprint() != fresh) exit_with(1);
  element.has_exited = true;
  report(READY, 0, 0);
  for (;;) {
    unsigned flags = run(receive_element(), fresh);
    report(ENDED, element.status, flags);
  }
}
