/*
 * The wait for the processes that outlive a command (ADR-0122). It has the rules of
 * `process/background-wait.ts` and `process/session-work.ts`. `background-reports.ts` describes and
 * reads the reports.
 */

enum { SEPARATOR = 0x1e, NAME_BYTES_MAX = 16, EXIT_MILLIS = 250, PAUSE_MILLIS = 20 };
enum { PAUSE_NANOS = PAUSE_MILLIS * 1'000'000 };
enum { STATUS_BYTES = 4 * NAME_BYTES_MAX, ANCESTORS_MAX = 32, DAEMON_PIPES_MAX = 64 };
/* A pipe delivers a write of this size in one part. */
enum { REPORT_BYTES_MAX = 4096 };

static struct {
  /* The first two arguments of process 1. */
  const char *key;
  long wait_millis;
  bool needs_work;
  /* The result of the last scan. */
  long count, work_count, exit_code, report_bytes;
  bool holds_output;
  char report[REPORT_BYTES_MAX];
  long began_at, held_at, scanned_at;
  bool awaits_work, is_daemon;
  /* The inodes of the pipes that daemons were last seen with. */
  long daemon_pipes[DAEMON_PIPES_MAX], daemon_pipe_count;
} background;

/* The time, followed by "+" if the job fails unless the processes of its session end in that time. */
static void read_wait(const char *text) {
  background.wait_millis = parse_number(text);
  background.needs_work = text[length(text) - 1] == '+';
}

/* The results of stat(2) for the standard output and standard error of process 1. */
static long outputs[2][18];

static long now_millis() {
  enum { CLOCK_MONOTONIC = 1 };
  long time[2];
  CALL(CLOCK_GETTIME, CLOCK_MONOTONIC, (long)time);
  return time[0] * 1000 + time[1] / 1000000;
}

static void append(char byte) { background.report[background.report_bytes++] = byte; }

static void append_text(const char *text) {
  while (*text) append(*text++);
}

/* The inode of the pipe that a descriptor has open, or 0. */
static long pipe_of(long directory, const char *name) {
  enum { TYPE_MASK = 0170000, FIFO = 0010000 };
  long status[18];
  if (CALL(NEWFSTATAT, directory, (long)name, (long)status) != 0) return 0;
  return (mode_of(status) & TYPE_MASK) == FIFO ? status[1] : 0;
}

static bool is_daemon_pipe(long inode) {
  for (int n = 0; inode && n < DAEMON_PIPES_MAX; n++)
    if (background.daemon_pipes[n] == inode) return true;
  return false;
}

/* Compares the device and the inode. */
static bool check_descriptor(long directory, const char *name, int depth) {
  long status[18], inode = background.is_daemon ? pipe_of(directory, name) : 0;
  if (inode && !is_daemon_pipe(inode))
    background.daemon_pipes[background.daemon_pipe_count++ % DAEMON_PIPES_MAX] = inode;
  if (CALL(NEWFSTATAT, directory, (long)name, (long)status) == 0)
    for (int n = 0; n < 2; n++)
      background.holds_output |= status[0] == outputs[n][0] && status[1] == outputs[n][1];
  return depth == 0 && (background.is_daemon || !background.holds_output);
}

/* Reads "PID (NAME) STATE PARENT GROUP SESSION ..." into `line`. Returns the end of NAME, or null after an exit. */
static const char *read_status(long process, char line[STATUS_BYTES]) {
  long file = open_at(process, "stat", 0), size = CALL(READ, file, (long)line, STATUS_BYTES - 1);
  CALL(CLOSE, file);
  if (size <= 0) return nullptr;
  for (line[size] = 0; size > 0; size--)
    if (line[size] == ')') return line + size;
  return nullptr;
}

/* Process 1 and exec sessions have the parent 0. A process of unknown origin counts as the job's. */
static bool is_of_job(long processes, long parent) {
  for (int depth = 0; parent > 1 && depth < ANCESTORS_MAX; depth++) {
    char line[STATUS_BYTES];
    long process = open_at(processes, number_text(parent), 0);
    const char *end = read_status(process, line);
    CALL(CLOSE, process);
    if (!end) return true;
    parent = parse_number(end + 4);
  }
  return parent != 0;
}

/* The command has the session of process 1, whose id is 0 if its leader is outside the container. */
static bool has_own_session(const char *fields) {
  for (int spaces = 0; *fields && spaces < 4; fields++) spaces += *fields == ' ';
  return parse_number(fields) > 1;
}

static bool add_if_running(long processes, long process) {
  char line[STATUS_BYTES];
  const char *name = line, *end = read_status(process, line);
  if (!end || end[2] == 'Z' || !is_of_job(processes, parse_number(end + 4))) return false;
  while (*name && *name++ != '(') {}
  background.count++;
  if ((background.is_daemon = has_own_session(end)) || is_daemon_pipe(pipe_of(process, "fd/0"))) return true;
  if (after(name, "sleep") == end) return true;
  background.work_count++;
  if (background.report_bytes + (end - name) + 2 > REPORT_BYTES_MAX) return true;
  for (append('/'); name < end; name++) append(*name == '/' || *name == SEPARATOR ? '?' : *name);
  return true;
}

static bool check_process(long processes, const char *name, int depth) {
  if (parse_number(name) == 0) return true;
  long process = open_at(processes, name, 0);
  if (add_if_running(processes, process)) {
    long descriptors = open_at(process, "fd", 0);
    each_entry(descriptors, depth, check_descriptor);
    CALL(CLOSE, descriptors);
  }
  CALL(CLOSE, process);
  return true;
}

/* Reads a small file. The text is valid until the next call. */
static const char *read_text(const char *path) {
  static char text[256];
  long file = open_at(AT_FDCWD, path, 0), size = CALL(READ, file, (long)text, sizeof text - 1);
  CALL(CLOSE, file);
  text[size < 0 ? 0 : size] = 0;
  return text;
}

/*
 * The daemon misses a kill for memory that comes just before the container's end. With cgroup
 * version 2, the files are the container's only in a cgroup namespace.
 */
static bool has_oom_kill() {
  const char *text = read_text(after(read_text("/proc/self/cgroup"), "0::/\n")
                                   ? "/sys/fs/cgroup/memory.events"
                                   : "/sys/fs/cgroup/memory/memory.oom_control");
  for (const char *count; *text; text++)
    if ((count = after(text, "oom_kill "))) return parse_number(count) > 0;
  return false;
}

/* Finds the running processes, and prepares the report that names those with the command's work. */
static void scan_background(int exit_code) {
  background.exit_code = exit_code;
  background.count = background.work_count = background.report_bytes = 0;
  background.holds_output = false;
  append(SEPARATOR), append_text(background.key), append(SEPARATOR);
  append_text(number_text(exit_code));
  if (has_oom_kill()) append('!');
  long processes = open_at(AT_FDCWD, "/proc", 0);
  CALL(NEWFSTATAT, processes, (long)"1/fd/1", (long)outputs[0]);
  CALL(NEWFSTATAT, processes, (long)"1/fd/2", (long)outputs[1]);
  each_entry(processes, 0, check_process);
  CALL(CLOSE, processes);
  append(SEPARATOR);
}

/* Follows a scan. */
static void begin_wait() {
  background.awaits_work = background.needs_work && background.exit_code == 0;
  background.began_at = background.held_at = background.scanned_at = now_millis();
}

/* A process closes its output shortly before it exits, and should not count as killed. */
static bool has_wait_ended() {
  long now = now_millis();
  if (now - background.scanned_at >= PAUSE_MILLIS) {
    scan_background(0);
    background.scanned_at = now;
    if (background.holds_output || (background.awaits_work && background.work_count)) background.held_at = now;
  }
  return now - background.began_at >= background.wait_millis || now - background.held_at >= EXIT_MILLIS;
}

/* During the wait, it also returns when the next scan is due. */
static long await_events(struct poll *all, long count, bool is_waiting) {
  long pause[] = {0, PAUSE_NANOS};
  return CALL(PPOLL, (long)all, count, is_waiting ? (long)pause : 0);
}
