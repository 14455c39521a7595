/*
 * Runs the elements of one array (ADR-0034) or of one backlog (ADR-0130), one at a time. A launcher
 * becomes this starter with a step of its plan (ADR-0228). `become-starter.ts` writes the steps
 * before it, which set up the starter, and those after it, which set up each element.
 */
#include "starter.h"

enum { CLONE_VM = 0x100, CLONE_VFORK = 0x4000, MS_NOSUID_NODEV = 6, MS_BIND = 0x1000, MNT_DETACH = 2 };
enum { O_PATH = 010000000, RULE_PATH_BENEATH = 1, SCRATCH_COUNT = 2 };

/* As `become-starter.ts` writes them. */
static const struct settings {
  long is_isolated, has_work, uid, gid;
  /* The last argument of the calls that the filter denies to elements. */
  long key;
  /* What an element may do in its own directories. Without Landlock, 0. */
  long own_rights, ruleset;
  /* An element that changes one of these is the last of its sandbox. */
  const char *const *watched_files, *const *watched_modes;
  struct { const char *path, *options; } scratch[SCRATCH_COUNT];
} *settings;

static struct step *element_steps;
/* The request and the pipes' other ends, for the element that is being started. */
static char **request;
static int write_ends[3];
static unsigned long fresh_scratch[SCRATCH_COUNT];

static long or_exit(const char *subject, long result) {
  if (result >= 0) return result;
  const char *parts[] = {subject, ": error ", number_text(-result), "\n"};
  for (int n = 0; n < 4; n++) CALL(WRITE, STATUS_FD, (long)parts[n], length(parts[n]));
  exit_with(1);
}

static long mount(const char *source, const char *target, long flags, const char *options) {
  return CALL(MOUNT, (long)source, (long)target, (long)"tmpfs", flags, (long)options, settings->key);
}

static long unmount(const char *path) {
  return CALL(UMOUNT2, (long)path, MNT_DETACH, 0, 0, 0, settings->key);
}

/* On tmpfs, the size of a directory counts its entries. */
static unsigned long scratch_state(int n) {
  hash = 0;
  hash_directory(settings->scratch[n].path, true);
  return hash;
}

static long mount_scratch(int n) {
  long result = mount("tmpfs", settings->scratch[n].path, MS_NOSUID_NODEV, settings->scratch[n].options);
  fresh_scratch[n] = scratch_state(n);
  return result;
}

/* Everything that an element can change and the starter cannot undo. */
static unsigned long fingerprint() {
  hash = 0;
  hash_files(settings->watched_files);
  for (const char *const *path = settings->watched_modes; *path; path++) {
    long status[18] = {};
    CALL(NEWFSTATAT, AT_FDCWD, (long)*path, (long)status);
    hash_number(mode_of(status));
  }
  return hash;
}

/* Removes every trace of the element. Returns false if the sandbox cannot be used again. */
static bool clean_up(unsigned long fresh) {
  if (fingerprint() != fresh || (settings->has_work && unmount("/work") < 0)) return false;
  for (int n = 0; n < SCRATCH_COUNT; n++) {
    const char *path = settings->scratch[n].path;
    /* Unmounting waits for all cores, so an empty and unchanged directory is kept. */
    if (scratch_state(n) == fresh_scratch[n]) CALL(UTIMENSAT, AT_FDCWD, (long)path);
    else if (unmount(path) < 0 || mount_scratch(n) < 0) return false;
  }
  for (const char *const *path = settings->watched_modes; *path; path++)
    CALL(UTIMENSAT, AT_FDCWD, (long)*path);
  return true;
}

/* Completes the ruleset that the steps have begun. `words` is a count, and that many directories. */
static char **confine(char **words) {
  for (long count = parse_number(*words++); count; count--, words++) {
    long rule[] = {settings->own_rights, open_at(AT_FDCWD, *words, O_PATH)};
    /* As in a plan, a path that is out of reach gets no rule. */
    if (rule[1] == -ENOENT || rule[1] == -EACCES) continue;
    or_exit(*words, rule[1]);
    or_exit("Landlock", CALL(LANDLOCK_ADD_RULE, settings->ruleset, RULE_PATH_BENEATH, (long)rule));
  }
  or_exit("Landlock", CALL(LANDLOCK_RESTRICT_SELF, settings->ruleset));
  return words;
}

static long execute_exactly(const char *path, char **command, char **environment) {
  return -CALL(EXECVE, (long)path, (long)command, (long)environment);
}

/* Shares the starter's memory until it executes the command. The starter waits meanwhile. */
[[noreturn]] static void become_element() {
  /* Each element gets its own, because flags and locks stay with an open file. */
  write_ends[0] = or_exit("/dev/null", open_at(AT_FDCWD, "/dev/null", 0));
  for (int n = 0; n < 3; n++) or_exit("dup3", CALL(DUP3, write_ends[n], n));
  execute_steps(element_steps);
  char **words = settings->own_rights ? confine(request) : request;
  or_exit(words[0], CALL(CHDIR, (long)words[0]));
  char **command = take_variables(words + 1, (char *[]){nullptr});
  /* The child itself reports the start, so an element that was not reported has not run. */
  report(STARTED, CALL(GETPID, 0), 0);
  search(command, variables, execute_exactly);
  /* A shell runs a script without an interpreter line, or reports why the command cannot run. */
  static char *const shell[] = {"/bin/sh", "-c", "exec \"$@\"", "nl"};
  execute_exactly(*shell, memcpy(command - 4, shell, sizeof shell), variables);
  exit_with(126);
}

/*
 * Relays until the main process exits or, if it leaves others running, until the host releases the
 * element. Returns whether any process is left.
 */
static bool supervise() {
  bool has_children = true, is_released = false;
  for (int reported = -1; !element.has_exited || !(is_released || (!has_children && reported < 0));) {
    bool holds_output = element.pipes[STDOUT] >= 0 || element.pipes[STDERR] >= 0;
    if (element.has_exited && holds_output != reported)
      add_header(BACKGROUND, reported = holds_output, 0), unsent.is_due = true;
    struct events events = relay_output(nullptr);
    /* Only an element without a sandbox, which can lower the starter's limits, makes this fail. */
    if (events.has_failed) exit_with(1);
    if (events.has_request) receive_number(), is_released = true;
    if (!events.has_signal) continue;
    CALL(READ, signals, (long)&(struct signal){}, sizeof(struct signal));
    has_children = reap(WNOHANG);
  }
  return has_children && reap(WNOHANG);
}

static void open_output(int stream) {
  int ends[2];
  or_exit("pipe", CALL(PIPE2, (long)ends, O_CLOEXEC));
  element.pipes[stream] = ends[0], write_ends[stream] = ends[1];
  /* The element may reopen it as /dev/stdout or /dev/stderr. */
  if (settings->uid) or_exit("chown", CALL(FCHOWN, ends[1], settings->uid, settings->gid));
}

static void run_element(unsigned long fresh) {
  alignas(16) static char stack[1 << 14];
  element = (typeof(element)){};
  open_output(STDOUT), open_output(STDERR);
  unsigned size = receive_number();
  /* A release that came after its element has no content. The host is discarding the sandbox. */
  if (size == 0) exit_with(0);
  request = receive_words(size);
  /* The element's own /work (`work-handover.ts`). The host releases it when it has moved it back. */
  if (settings->has_work)
    or_exit("/work", mount("/work/element", "/work", MS_BIND, nullptr)), report(MOUNTED, 0, 0), receive_number();
  element.pid = or_exit("fork", clone_to(CLONE_VM | CLONE_VFORK | SIGCHLD, stack + sizeof stack, become_element));
  CALL(CLOSE, write_ends[STDOUT]), CALL(CLOSE, write_ends[STDERR]);
  bool has_children = supervise();
  unsigned flags = settings->is_isolated ? full_directories() : 0;
  if (settings->is_isolated && has_children) kill_all();
  flags |= (settings->is_isolated ? clean_up(fresh) : !has_children) * IS_REUSABLE;
  drain_output();
  report(ENDED, element.status, flags);
}

[[noreturn]] static void run_starter(const struct settings *given, long given_signals, long host, struct step *steps) {
  settings = given, signals = given_signals, to_host = host, element_steps = steps;
  for (int n = 0; settings->is_isolated && n < SCRATCH_COUNT; n++)
    or_exit(settings->scratch[n].path, mount_scratch(n));
  for (unsigned long fresh = fingerprint();;) run_element(fresh);
}
