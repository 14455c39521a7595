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
#include "../../launcher/runtime.h"
#include "../init/background.h"
#include "../init/command.h"
#include "../../warm/starter.h"

/* In place of a request's length: a signal's number, for the main process or for all. */
enum { SIGNAL_REQUEST = 1 << 30, TO_ALL = 1 << 8 };

enum { AF_UNIX = 1, SOCK_STREAM = 1, PR_SET_NAME = 15, TMPFS = 0x01021994, MQUEUE = 0x19800202 };
enum { AT_SYMLINK_NOFOLLOW = 0x100, DEPTH_MAX = 32 };

static char **own_variables;

/* How the running element is stopped. After TERM to all, the others may outlive the main process. */
static struct { bool is_terminated, waits_for_all, is_waiting, is_group; } ending;

static void report_background() {
  flush();
  scan_background(exit_code_of(element.status));
  add_header(STDERR, background.report_bytes, 0);
  memcpy(unsent.bytes + unsent.end, background.report, background.report_bytes);
  unsent.end += background.report_bytes, unsent.is_due = true;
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

/* Any change of a device, link or directory changes its ctime. */
static bool hash_device(long directory, const char *name, int depth) {
  long status[18] = {};
  CALL(NEWFSTATAT, directory, (long)name, (long)status, AT_SYMLINK_NOFOLLOW);
  if (!after(name, "shm") && !after(name, "mqueue")) hash_bytes(status + 13, 2 * sizeof *status);
  return depth == 0;
}

/* Everything that an element can change and the starter cannot undo. */
static unsigned long fingerprint() {
  static const char *const files[] = {
      "/proc/sysvipc/shm", "/proc/sysvipc/sem",     "/proc/sysvipc/msg", "/proc/net/dev",
      "/proc/net/snmp",    "/proc/net/unix",        "/proc/1/limits",    "/proc/1/autogroup",
      "/proc/1/oom_score_adj", "/proc/1/coredump_filter", nullptr};
  hash = 0;
  hash_files(files);
  for (int n = 0; n < 3; n++) hash_directory(SCRATCH[n], true);
  /* The host sets the owner, mode and times of /work. */
  hash_directory("/work", false);
  long devices = open_at(AT_FDCWD, "/dev", 0), scheduling[8] = {}, processors[128] = {};
  hash_device(devices, ".", 0), hash_device(devices, "pts/ptmx", 0);
  each_entry(devices, 0, hash_device);
  CALL(CLOSE, devices);
  CALL(SCHED_GETATTR, 0, (long)scheduling, sizeof scheduling);
  CALL(SCHED_GETAFFINITY, 0, sizeof processors, (long)processors);
  hash_bytes(scheduling, sizeof scheduling), hash_bytes(processors, sizeof processors);
  hash_number(CALL(IOPRIO_GET, 1, 0));
  return hash;
}

[[noreturn]] static void become_element(char **words) {
  char **command = take_variables(words + 1, own_variables);
  CALL(DUP3, open_at(AT_FDCWD, "/dev/null", 2), 0);
  become_command(command, variables);
}

/* Forwards signals, as an init does. One from outside is the daemon's, which is stopping us. */
static void take_signals() {
  struct signal signal;
  while (CALL(READ, signals, (long)&signal, sizeof signal) > 0) {
    if (signal.code == SI_USER && signal.pid == 0) exit_with(1);
    if (signal.number != SIGCHLD && !element.has_exited)
      signal_command(element.pid, signal.number, ending.is_group);
  }
}

static void take_signal_request() {
  unsigned word = receive_number();
  long number = word & 0xff;
  if (word & TO_ALL) CALL(KILL, -1, number);
  else if (!element.has_exited) signal_command(element.pid, number, ending.is_group);
  ending.is_terminated |= number == SIGTERM;
  if (number != SIGTERM || !(word & TO_ALL)) return;
  ending.waits_for_all = true;
  CALL(KILL, -1, SIGCONT);
}

/* For the processes that have outlived the main one. */
static bool keeps_waiting() {
  if (ending.is_terminated) return ending.waits_for_all;
  if (!ending.is_waiting) report_background(), begin_wait();
  ending.is_waiting = true;
  return !has_wait_ended();
}

static void supervise() {
  for (;;) {
    struct events events = relay_output(ending.is_waiting ? (long[]){0, PAUSE_NANOS} : nullptr);
    /* Only an element that has lowered the starter's limits makes this fail. */
    if (events.has_failed) return;
    if (events.has_request) take_signal_request();
    if (!events.has_signal && !ending.is_waiting) continue;
    take_signals();
    bool has_children = reap(WNOHANG);
    if (element.has_exited && !(has_children && keeps_waiting())) return;
  }
}

/* A signal for an element that has ended is dropped. */
static char **receive_element() {
  for (;;) {
    struct poll both[] = {{from_host, POLLIN, 0}, {signals, POLLIN, 0}};
    CALL(PPOLL, (long)both, 2);
    take_signals();
    if (!both[0].found) continue;
    unsigned size = receive_number();
    if (!(size & SIGNAL_REQUEST)) return receive_words(size);
  }
}

/* Makes a new pipe the descriptor `kind` of the starter. Returns the end to read, or -1. */
static int open_output(int kind) {
  int ends[2];
  if (CALL(PIPE2, (long)ends, O_CLOEXEC) || CALL(DUP3, ends[1], kind) < 0) return -1;
  CALL(CLOSE, ends[1]), CALL(FCNTL, ends[0], F_SETFL, O_NONBLOCK);
  return ends[0];
}

/* Returns the flags of its end. An end without a start means that the element did not run. */
static unsigned run(char **words, unsigned long fresh) {
  element = (typeof(element)){.pipes = {0, open_output(STDOUT), open_output(STDERR)}, .has_exited = true};
  ending = (typeof(ending)){};
  if (element.pipes[STDOUT] < 0 || element.pipes[STDERR] < 0) return 0;
  if (CALL(CHDIR, (long)words[0]) || (element.pid = CALL(CLONE, SIGCHLD)) < 0) return 0;
  if (element.pid == 0) become_element(words);
  element.has_exited = false;
  ending.is_group = has_group_variable(own_variables);
  for (long n = 0; n < parse_number(words[1]); n += 2)
    ending.is_group |= is_group_variable(words[2 + n]);
  CALL(CHDIR, (long)"/");
  report(STARTED, element.pid, 0);
  supervise();
  if (ending.is_waiting) report_background();
  kill_all();
  drain_output();
  unsigned flags = full_directories();
  for (int n = 0; n < 3; n++)
    if (!empty_scratch(SCRATCH[n])) return flags;
  return flags | (fingerprint() == fresh) * IS_REUSABLE;
}

/* Returns when the host has accepted the connection, which changes /proc/net/unix. */
static void connect_to_host(const char *path) {
  struct { unsigned short family; char path[108]; } address = {.family = AF_UNIX};
  memcpy(address.path, path, length(path));
  from_host = to_host = CALL(SOCKET, AF_UNIX, SOCK_STREAM | O_CLOEXEC | O_NONBLOCK);
  if (CALL(CONNECT, to_host, (long)&address, sizeof address)) exit_with(1);
  receive_number();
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
