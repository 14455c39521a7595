/*
 * Passes the job's output on to Docker, and counts it (ADR-0180). Descriptors 1 and 2 of process 1
 * become new pipes, so what an image writes to /proc/1/fd/1 is counted too. Nothing here blocks:
 * process 1 must forward signals while the daemon does not read.
 */

enum { STREAMS = 2, RELAY_BYTES = 65536, F_DUPFD_CLOEXEC = 1030 };

static struct relay { long from, to, start, end, bytes; char buffer[RELAY_BYTES]; } relays[STREAMS];

/* Returns a negative error if it fails. */
static long open_relay(struct relay *relay, long descriptor) {
  int ends[2];
  long result = relay->to = CALL(FCNTL, descriptor, F_DUPFD_CLOEXEC, 3);
  if (result >= 0) result = CALL(PIPE2, (long)ends, O_CLOEXEC);
  if (result >= 0) result = CALL(DUP3, ends[1], descriptor, 0);
  if (result < 0) return result;
  CALL(CLOSE, ends[1]);
  relay->from = ends[0];
  CALL(FCNTL, relay->from, F_SETFL, O_NONBLOCK);
  return CALL(FCNTL, relay->to, F_SETFL, O_NONBLOCK);
}

/* Moves at most one buffer. Returns whether more may be waiting. */
static bool relay_once(struct relay *relay) {
  if (relay->start == relay->end) {
    long size = CALL(READ, relay->from, (long)relay->buffer, RELAY_BYTES);
    if (size <= 0) return false;
    relay->start = 0, relay->end = size, relay->bytes += size;
  }
  long size = CALL(WRITE, relay->to, (long)relay->buffer + relay->start, relay->end - relay->start);
  /* Bytes that cannot be written stay counted, so the task host notices their loss. */
  if (size != -EAGAIN) relay->start = size < 0 ? relay->end : relay->start + size;
  return true;
}

static struct poll next_event(const struct relay *relay) {
  return relay->start == relay->end ? (struct poll){relay->from, POLLIN, 0} : (struct poll){relay->to, POLLOUT, 0};
}

static void await_writable(const struct relay *relay) {
  CALL(PPOLL, (long)&(struct poll){relay->to, POLLOUT, 0}, 1);
}

/* Blocks until the pipe is empty, so its writers must have been killed. */
static void drain(struct relay *relay) {
  while (relay_once(relay))
    if (relay->start != relay->end) await_writable(relay);
}

/* A report bypasses the count. */
static void send_report() {
  const struct relay *errors = &relays[1];
  while (CALL(WRITE, errors->to, (long)background.report, background.report_bytes) == -EAGAIN)
    await_writable(errors);
}

static void report_sizes() {
  background.report_bytes = 0;
  append(SEPARATOR), append_text(background.key), append(SEPARATOR);
  append_text(number_text(relays[0].bytes)), append('+'), append_text(number_text(relays[1].bytes));
  append(SEPARATOR);
  send_report();
}
