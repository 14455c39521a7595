/*
 * What both starters have in common: `starter-protocol.ts`, the relay of an element's output, the
 * collection of its processes, and the hash of what it may have changed.
 */

enum { STARTED, STDOUT, STDERR, ENDED, BACKGROUND, MOUNTED, READY };
enum { IS_REUSABLE = 1, FILLED_TMP = 2, FILLED_SHM = 4 };
/* The first two are also in `starter-protocol.ts`. */
enum { REQUEST_BYTES_MAX = 1 << 17, WORDS_MAX = 1 << 13, CHUNK_BYTES = 1 << 16, HEADER_BYTES = 20 };
/* Little output waits this long, so that it wakes the host together with the element's end. */
enum { LITTLE_BYTES = 4096, LITTLE_NANOS = 5'000'000 };
enum { FIONREAD = 0x541b };
constexpr long FS_IOC_GETFLAGS = 0x80086601;

/* Writes to the host do not block. */
static long from_host, to_host, signals;

/* The running element, and what its exited processes have used. `pipes` has the index of a stream. */
static struct {
  long pid, micros, peak_kibibytes;
  int status, pipes[3];
  bool has_exited;
} element;

/* The end of the input means that the host has gone. All elements end with this process. */
static void receive(void *to, long size) {
  for (long count; size; size -= count, to += count) {
    while ((count = CALL(READ, from_host, (long)to, size)) == -EAGAIN)
      CALL(PPOLL, (long)&(struct poll){from_host, POLLIN, 0}, 1);
    if (count <= 0) exit_with(0);
  }
}

/* Every request begins with such a number. For an element, it is the size of the rest. */
static unsigned receive_number() {
  unsigned number;
  receive(&number, sizeof number);
  return number;
}

/* Returns the words of an element's request, and a null. The two before them may be overwritten. */
static char **receive_words(unsigned size) {
  static char request[REQUEST_BYTES_MAX + 1], *words[2 + WORDS_MAX + 1];
  if (size > REQUEST_BYTES_MAX) exit_with(1);
  receive(request, size);
  request[size] = 0;
  char **word = words + 2;
  for (char *at = request; at <= request + size; at += length(at) + 1) {
    if (word == words + 2 + WORDS_MAX) exit_with(1);
    *word++ = at;
  }
  *word = nullptr;
  return words + 2;
}

static char *variables[2 * WORDS_MAX + 1];

/*
 * Sets `variables` to the inherited ones, replaced in place by those of the request. `words` is a
 * count, and that many names and values. Returns the command, which follows them.
 */
static char **take_variables(char **words, char *const *inherited) {
  long total = 0, count = parse_number(*words++);
  for (; inherited[total] && total < WORDS_MAX; total++) variables[total] = inherited[total];
  for (; count; count -= 2, words += 2) {
    long at = 0;
    for (const char *rest; at < total; at++)
      if ((rest = after(variables[at], words[0])) && *rest == '=') break;
    words[1][-1] = '=';
    variables[at] = words[0];
    if (at == total) total++;
  }
  variables[total] = nullptr;
  return words;
}

/* The messages that the host has not accepted yet. Unless they are due, they wait for `delay`. */
static struct {
  char bytes[3 * CHUNK_BYTES];
  long start, end, delay[2];
  bool is_due;
} unsent;

static void send_some() {
  long count = CALL(WRITE, to_host, (long)unsent.bytes + unsent.start, unsent.end - unsent.start);
  if (count < 0 && count != -EAGAIN) exit_with(1);
  if (count > 0 && (unsent.start += count) == unsent.end) unsent.start = unsent.end = unsent.is_due = 0;
}

static void flush() {
  if (unsent.end) send_some();
  while (unsent.end) CALL(PPOLL, (long)&(struct poll){to_host, POLLOUT, 0}, 1), send_some();
}

static void add_header(unsigned kind, unsigned value, unsigned flags) {
  unsigned header[] = {kind, value, flags, (element.micros + 999) / 1000, element.peak_kibibytes};
  static_assert(sizeof header == HEADER_BYTES);
  if (!unsent.end) unsent.delay[1] = LITTLE_NANOS;
  memcpy(unsent.bytes + unsent.end, header, HEADER_BYTES);
  unsent.end += HEADER_BYTES;
}

static void report(unsigned kind, unsigned value, unsigned flags) {
  add_header(kind, value, flags);
  flush();
}

/* Reads at most one chunk of a stream. Returns the result of read(2). */
static long add_output(int stream, long most) {
  char *to = unsent.bytes + unsent.end + HEADER_BYTES;
  long count = CALL(READ, element.pipes[stream], (long)to, most < CHUNK_BYTES ? most : CHUNK_BYTES);
  if (count > 0) add_header(stream, count, 0), unsent.end += count;
  return count;
}

static void close_output(int stream) {
  CALL(CLOSE, element.pipes[stream]);
  element.pipes[stream] = -1;
}

struct events { bool has_failed, has_request, has_signal; };

/*
 * Waits for any event, or for `pause` if it is not null, and relays the output that has arrived.
 * While the host accepts nothing, the pipes are not read, which blocks the element.
 */
static struct events relay_output(long *pause) {
  if (unsent.end && (unsent.is_due |= unsent.end > LITTLE_BYTES)) send_some();
  bool is_blocked = unsent.is_due, is_delayed = unsent.end && !is_blocked;
  struct poll all[] = {{from_host, POLLIN, 0},
                       {is_blocked ? -1 : element.pipes[STDOUT], POLLIN, 0},
                       {is_blocked ? -1 : element.pipes[STDERR], POLLIN, 0},
                       {is_blocked ? to_host : -1, POLLOUT, 0},
                       {signals, POLLIN, 0}};
  /* The kernel subtracts the time that has passed from the delay. */
  long count = CALL(PPOLL, (long)all, 5, (long)(is_delayed ? unsent.delay : pause));
  unsent.is_due |= is_delayed && count == 0;
  for (int stream = STDOUT; stream <= STDERR; stream++)
    if (all[stream].found && (!(all[stream].found & POLLIN) || !add_output(stream, CHUNK_BYTES)))
      close_output(stream);
  return (struct events){count < 0, all[0].found, all[4].found};
}

/* Relays what the pipes hold now, because a process that is left may write forever. Closes them. */
static void drain_output() {
  for (int stream = STDOUT; stream <= STDERR; stream++) {
    if (element.pipes[stream] < 0) continue;
    int left = 0;
    CALL(IOCTL, element.pipes[stream], FIONREAD, (long)&left);
    for (long count = 1; left > 0 && count > 0; left -= count) {
      if (unsent.end > LITTLE_BYTES) flush();
      count = add_output(stream, left);
    }
    close_output(stream);
  }
}

/* Collects the processes that have exited, including orphans. Returns whether any are left. */
static bool reap(long flags) {
  for (;;) {
    long usage[18], pid;
    int status;
    if ((pid = CALL(WAIT4, -1, (long)&status, flags | WAIT_ALL, (long)usage)) <= 0) return pid == 0;
    element.micros += (usage[0] + usage[2]) * 1'000'000 + usage[1] + usage[3];
    if (usage[4] > element.peak_kibibytes) element.peak_kibibytes = usage[4];
    if (pid == element.pid && !element.has_exited) element.status = status, element.has_exited = true;
  }
}

/* Only for process 1. A fork that races with this signal fails, so no process survives it. */
static void kill_all() {
  CALL(KILL, -1, SIGKILL);
  reap(0);
}

static bool is_full(const char *path) {
  long counts[15];
  return CALL(STATFS, (long)path, (long)counts) == 0 && counts[3] == 0;
}

/* The flags that may explain why the element has failed. */
static unsigned full_directories() {
  return element.status ? is_full("/tmp") * FILLED_TMP | is_full("/dev/shm") * FILLED_SHM : 0;
}

static unsigned long hash;

static void hash_bytes(const void *bytes, long size) {
  for (long at = 0; at < size; at++) hash = (hash ^ ((unsigned char *)bytes)[at]) * 0x100000001b3;
}

static void hash_number(long number) { hash_bytes(&number, sizeof number); }

/* The list ends with a null. */
static void hash_files(const char *const *paths) {
  for (; *paths; paths++) {
    long file = open_at(AT_FDCWD, *paths, 0), text[512], size;
    while ((size = CALL(READ, file, (long)text, sizeof text)) > 0) hash_bytes(text, size);
    CALL(CLOSE, file);
  }
}

/* Its extended attributes and flags, and what `stat` has before the times. */
static void hash_directory(const char *path, bool has_status) {
  long directory = open_at(AT_FDCWD, path, 0), flags = 0, status[18] = {};
  hash_number(CALL(FLISTXATTR, directory));
  CALL(IOCTL, directory, FS_IOC_GETFLAGS, (long)&flags);
  hash_number(flags);
  if (has_status) CALL(NEWFSTATAT, AT_FDCWD, (long)path, (long)status);
  hash_bytes(status, 9 * sizeof *status);
  CALL(CLOSE, directory);
}
