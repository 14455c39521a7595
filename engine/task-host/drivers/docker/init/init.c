/*
 * Process 1 of a task's own container (ADR-0122): `init KEY WAIT_MILLIS COMMAND...`. Like Docker's
 * init, it forwards signals and exits with the command's code. Unlike it, it first waits for
 * background processes, and reports those that the container's end kills. It also counts the output.
 *
 * As `/nl-probe CODE`, it is the probe job for an image without a shell, and exits with that code.
 * After a change, run `scripts/bun scripts/build-launcher.ts`.
 */
#include "../../launcher/runtime.h"
#include "background.h"
#include "command.h"
#include "relay.h"

enum { P_ALL = 0, WEXITED = 4, WNOWAIT = 0x1000000, CLD_EXITED = 1, O_WRONLY = 1, O_CREAT = 0100 };
/* As in `terminate.ts`. Between these signals, process 1 does not notice the command's exit. */
enum { SIGNAL_SUSPEND = 63, SIGNAL_RESUME = 64 };

static struct {
  long pid;
  int exit_code;
  bool has_exited, is_terminated, is_suspended, has_reported_end, is_group;
} command;

/* Every exit is reported, because a daemon that restarts may lose the exit code (ADR-0180). */
static void report_background() {
  scan_background(command.exit_code);
  if (!background.count && command.has_reported_end) return;
  command.has_reported_end = !background.count;
  send_report();
}

static void forward_signals(long signals) {
  struct signal signal;
  while (CALL(READ, signals, (long)&signal, sizeof signal) > 0) {
    command.is_terminated |= signal.number == SIGTERM;
    if (signal.number >= SIGNAL_SUSPEND && signal.pid == 0) command.is_suspended = signal.number != SIGNAL_RESUME;
    else if (signal.number != SIGCHLD && !command.has_exited)
      signal_command(command.pid, signal.number, command.is_group);
  }
}

/* Returns whether any child is left. The command's exit is reported before others can see it. */
static bool reap(long signals) {
  for (;;) {
    struct { int number, error, code, padding, pid, uid, status, rest[25]; } child = {};
    static_assert(sizeof child == 128, "as siginfo_t");
    if (CALL(WAITID, P_ALL, 0, (long)&child, WEXITED | WNOWAIT | WNOHANG | WAIT_ALL) < 0) return false;
    /* The suspension is sent before the signal that ends the child, so it has arrived by now. */
    forward_signals(signals);
    if (child.pid == 0 || command.is_suspended) return true;
    if (child.pid == command.pid && !command.has_exited) {
      command.has_exited = true;
      command.exit_code = exit_code_of(child.code == CLD_EXITED ? child.status << 8 : child.status);
      report_background();
      begin_wait();
    }
    CALL(WAIT4, child.pid, 0, WAIT_ALL);
  }
}

/* As in `exit-delay.ts`. The index of st_mtime is the same on both architectures. */
static bool is_exit_delayed() {
  enum { MODIFIED = 11, DELAY_TIME = 1 };
  long status[18];
  return CALL(NEWFSTATAT, AT_FDCWD, (long)"/sbin/docker-init", (long)status) == 0 && status[MODIFIED] == DELAY_TIME;
}

/* A daemon that starts discards the unread output of a container that has exited (ADR-0180). */
static void await_daemon(long signals) {
  while (!command.is_terminated && is_exit_delayed()) {
    await_events(&(struct poll){signals, POLLIN, 0}, 1, true);
    forward_signals(signals);
  }
}

static long or_exit(long result) {
  if (result < 0) print_error(-result), exit_with(1);
  return result;
}

/* Does what the script of `probe-job.ts` does. */
[[noreturn]] static void run_probe(long exit_code) {
  char text[64];
  long size = or_exit(CALL(READ, or_exit(open_at(AT_FDCWD, "input", 0)), (long)text, sizeof text));
  CALL(WRITE, 1, (long)text, size);
  long output = or_exit(CALL(OPENAT, AT_FDCWD, (long)"output", O_WRONLY | O_CREAT, 0644));
  or_exit(CALL(WRITE, output, (long)text, size));
  exit_with(exit_code);
}

/* As under nohup, a descriptor that is open only for writing makes each read fail. */
static void withhold_input(char **variables) {
  while (*variables && !after(*variables, "NL_LACKS_INPUT=1")) variables++;
  if (*variables) or_exit(CALL(DUP3, or_exit(open_at(AT_FDCWD, "/dev/null", O_WRONLY)), 0, 0));
}

[[gnu::used]] static void start(long *stack) {
  char **arguments = (char **)stack + 1;
  if (stack[0] == 2 && after(arguments[0], "/nl-probe")) run_probe(parse_number(arguments[1]));
  if (CALL(GETPID, 0) != 1) run_as_docker_init(arguments, arguments + stack[0] + 1);
  if (stack[0] < 4) exit_with(1);
  background.key = arguments[1], read_wait(arguments[2]);
  command.is_group = has_group_variable(arguments + stack[0] + 1);
  withhold_input(arguments + stack[0] + 1);
  long signals = or_exit(open_signals());
  for (int n = 0; n < STREAMS; n++) or_exit(open_relay(&relays[n], n + 1));
  if ((command.pid = CALL(CLONE, SIGCHLD)) < 0) CALL(DUP3, relays[1].to, 2, 0), fail(arguments[3], -command.pid);
  if (command.pid == 0) become_command(arguments + 3, arguments + stack[0] + 1);
  do {
    struct poll events[] = {next_event(&relays[0]), next_event(&relays[1]), {signals, POLLIN, 0}};
    await_events(events, STREAMS + 1, command.has_exited);
    for (int n = 0; n < STREAMS; n++)
      if (events[n].found) relay_once(&relays[n]);
  } while (reap(signals) && !(command.has_exited && (command.is_terminated || has_wait_ended())));
  report_background();
  CALL(KILL, -1, SIGKILL);
  for (int n = 0; n < STREAMS; n++) drain(&relays[n]);
  await_daemon(signals);
  report_sizes();
  exit_with(command.exit_code);
}
