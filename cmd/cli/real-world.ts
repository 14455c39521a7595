import { createReadStream, existsSync, fstatSync, write as writeLater, writeSync } from "node:fs";
import { asBuffer } from "../../engine/lib/bytes/as-buffer.ts";
import { escapeControls } from "../../engine/lib/text/clean-text.ts";
import { setLocalZone } from "../../engine/lib/time/local-time.ts";
import { setZoneRules } from "../../engine/lib/time/zone-rules.ts";
import { installedRules } from "../../engine/node/zones/installed-rules.ts";
import { machineTimezone, unknownZoneText } from "../../engine/node/zones/machine-timezone.ts";
import { type OutputTarget, type OwnWrites, positionInFile } from "../print/output-target.ts";
import { splitLines } from "./input/read-lines.ts";
import { readUpTo } from "./input/read-up-to.ts";
import { terminalChunks } from "./input/terminal-chunks.ts";
import { hasUnreadInput } from "./input/unread-input.ts";
import { UNREAD } from "./interrupted.ts";
import { nlFailure } from "./nl-failure.ts";
import { reexec } from "./process/self-command.ts";
import { EXIT_INTERRUPTED, EXIT_UNREAD } from "./report-error.ts";
import type { ForwardedKeys, World } from "./world.ts";

const STDIN = 0;
const STDOUT = 1;
const STDERR = 2;

const COLUMNS_DEFAULT = 80;
const ROWS_DEFAULT = 24;

/**
 * The terminal and environment of this process. Slow lookups are lazy: creating `process.stdout`
 * alone takes longer than starting Bun.
 */
export function realWorld(): World {
  leaveMissingDirectory();
  setZoneRules(installedRules);
  setLocalZone(machineZoneOrUtc);
  return {
    out: (text) => write(STDOUT, text),
    err: (text) => write(STDERR, text),
    target: (stream) => outputTargetForFd(stream === "stdout" ? STDOUT : STDERR),
    env: process.env,
    get outIsTerminal() {
      return isTerminal(STDOUT);
    },
    get errIsTerminal() {
      return isTerminal(STDERR);
    },
    get inIsTerminal() {
      return isTerminal(STDIN);
    },
    get inIsUnread() {
      return hasUnreadInput(STDIN);
    },
    get columns() {
      return isTerminal(STDOUT) ? (process.stdout.columns ?? COLUMNS_DEFAULT) : COLUMNS_DEFAULT;
    },
    get rows() {
      return isTerminal(STDOUT) ? (process.stdout.rows ?? ROWS_DEFAULT) : ROWS_DEFAULT;
    },
    get errColumns() {
      return isTerminal(STDERR) ? (process.stderr.columns ?? COLUMNS_DEFAULT) : COLUMNS_DEFAULT;
    },
    get useColor() {
      return isTerminal(STDOUT) && (process.env["NO_COLOR"] ?? "") === "";
    },
    readInput,
    input: standardInput,
    inputLines: () => splitLines(isTerminal(STDIN) ? terminalChunks(STDIN) : standardInput()),
    forwardKeys,
    now: () => Date.now(),
    get interrupted() {
      return interruption();
    },
    restart: reexec,
    onForcedExit(work) {
      forcedEnd.add(work);
      return () => forcedEnd.delete(work);
    },
  };
}

function machineZoneOrUtc(): string {
  const { TZ: tz } = process.env;
  const zone = machineTimezone(tz);
  if (zone !== null) return zone;
  write(
    STDERR,
    `warning: ${unknownZoneText(tz)}; times are in UTC unless you set TZ to a zone's name\n`,
  );
  return "UTC";
}

/** Leaves standard input readable afterwards; iterating over it would close it. */
function forwardKeys(onResize: () => void): ForwardedKeys {
  const { stdin } = process;
  const { readable: keys, writable } = new TransformStream<Uint8Array, Uint8Array>();
  const writer = writable.getWriter();
  const take = (): void => {
    for (let data = stdin.read(); data !== null; data = stdin.read()) {
      // The write fails if the reader has stopped.
      writer.write(typeof data === "string" ? Buffer.from(data) : data).catch(() => {});
    }
  };
  stdin.setRawMode(true);
  stdin.ref();
  stdin.on("readable", take);
  process.on("SIGWINCH", onResize);
  return {
    keys,
    giveBack() {
      process.off("SIGWINCH", onResize);
      stdin.off("readable", take);
      stdin.setRawMode(false);
      stdin.unref();
      void writer.close().catch(() => {});
    },
  };
}

/** Descriptors whose reader has closed the pipe. */
const unread = new Set<number>();

/**
 * Synchronous, so that nothing is lost when the process exits. All text passes through here, so no
 * command can print another user's control characters; bytes are written unchanged.
 */
function write(fd: number, text: string | Uint8Array): void {
  let rest = typeof text === "string" ? Buffer.from(escapeControls(text)) : asBuffer(text);
  while (rest.length > 0 && !unread.has(fd)) {
    const written = tryWrite(fd, rest);
    rest = rest.subarray(written);
  }
}

function tryWrite(fd: number, bytes: Buffer): number {
  try {
    const written = writeSync(fd, bytes);
    const own = ownWrites.get(fd);
    if (own !== undefined) own.bytes += written;
    return written;
  } catch (error) {
    if (!isFull(fd, error)) return discard(bytes.length);
    Bun.sleepSync(FULL_MILLIS);
    return 0;
  }
}

/** Retry delay when a non-blocking terminal is full. */
const FULL_MILLIS = 1;

/** False if the reader has closed the pipe. */
function isFull(fd: number, error: unknown): boolean {
  const { code } = error as NodeJS.ErrnoException;
  if (code === "EPIPE") stopUnread(fd);
  else if (code !== "EAGAIN") throw error;
  return code === "EAGAIN";
}

/** By descriptor. After `>FILE 2>&1`, both have the same entry. */
const ownWrites = new Map<number, OwnWrites & { readonly file: string }>();

function outputTargetForFd(fd: number): OutputTarget {
  const stats = fstatSync(fd, { bigint: true });
  const file = `${stats.dev}:${stats.ino}`;
  const own = [...ownWrites.values()].find((entry) => entry.file === file) ?? { file, bytes: 0 };
  ownWrites.set(fd, own);
  // A file has no slow reader, and a synchronous write costs less than a hop to another thread.
  const isFile = stats.isFile();
  return {
    write: async (bytes) => (isFile ? write(fd, bytes) : writeAll(fd, bytes)),
    truncate: positionInFile(fd, own),
  };
}

async function writeAll(fd: number, bytes: Uint8Array): Promise<void> {
  let rest = bytes;
  while (rest.length > 0 && !unread.has(fd)) {
    try {
      rest = rest.subarray(await writeSome(fd, rest));
    } catch (error) {
      if (isFull(fd, error)) await Bun.sleep(FULL_MILLIS);
      else rest = rest.subarray(discard(rest.length));
    }
  }
}

const writeSome = (fd: number, bytes: Uint8Array): Promise<number> =>
  new Promise((resolve, reject) => {
    writeLater(fd, bytes, (error, written) => (error === null ? resolve(written) : reject(error)));
  });

/** Acts like SIGPIPE, but first lets the command clean up as it would on Ctrl-C. */
function stopUnread(fd: number): void {
  if (controller === null) return;
  unread.add(fd);
  controller.abort(UNREAD);
}

/** Listings and downloads write chunks at least this large; reports of changes write lines. */
const BULK_BYTES = 4 * 1024;
const DISCARDED_BYTES_MAX = 1024 * 1024;
let discardedBytes = 0;

/**
 * A command whose reader is gone still finishes, so that `nl apply … | head -1` makes its changes and
 * a rejected command keeps its exit code. Only a long listing or download is cut short.
 */
function discard(bytes: number): number {
  if (bytes >= BULK_BYTES) discardedBytes += bytes;
  if (controller === null && discardedBytes > DISCARDED_BYTES_MAX) process.exit(0);
  return bytes;
}

/** Falls back to the system's temporary directory if TMPDIR was removed, as after a logout. */
function leaveMissingDirectory(): void {
  const directory = process.env["TMPDIR"];
  if (directory !== undefined && !existsSync(directory)) delete process.env["TMPDIR"];
}

function isTerminal(fd: number): boolean {
  try {
    return fstatSync(fd).isCharacterDevice() && process.getBuiltinModule("node:tty").isatty(fd);
  } catch {
    return false; // A closed descriptor is not a terminal.
  }
}

/** Bun's `process.stdin` ignores the offset of a file, as in `{ read header; nl map; } <FILE`. */
function standardInput(): AsyncIterable<Uint8Array> {
  if (!fstatSync(STDIN).isFile()) return process.stdin;
  return createReadStream("", { fd: STDIN, autoClose: false });
}

async function readInput(maxBytes: number): Promise<string> {
  const bytes = await readUpTo(standardInput(), maxBytes);
  const { inputText } = await import("./input/input-text.ts");
  if (bytes.length <= maxBytes) return inputText(bytes);
  throw nlFailure(
    "too_large",
    `standard input is larger than ${maxBytes} bytes`,
    "split the input into smaller parts",
  );
}

/** timeout(1) signals a process and its group, so two signals within this time count as one. */
const ONE_INTERRUPT_MILLIS = 250;

let controller: AbortController | null = null;
let interruptedBy: NodeJS.Signals | null = null;
const forcedEnd = new Set<() => void>();

/** Installs the handlers on first use, so that other commands keep the default signal action. */
function interruption(): AbortSignal {
  if (controller !== null) return controller.signal;
  const created = new AbortController();
  controller = created;
  let firstAt = 0;
  const onSignal = (name: NodeJS.Signals) => {
    if (!created.signal.aborted) {
      interruptedBy = name;
      firstAt = performance.now();
      return created.abort();
    }
    if (performance.now() - firstAt < ONE_INTERRUPT_MILLIS) return;
    for (const work of forcedEnd) work();
    leave(EXIT_INTERRUPTED);
  };
  process.on("SIGINT", onSignal);
  process.on("SIGTERM", onSignal);
  return created.signal;
}

/**
 * Exits even if idle connections remain. An interrupted process dies from its signal, because only
 * then does a shell also abort the enclosing loop or script.
 */
export function leave(code: number): never {
  if (code !== EXIT_INTERRUPTED) process.exit(code);
  if (interruptedBy !== null) {
    process.removeAllListeners(interruptedBy);
    process.kill(process.pid, interruptedBy);
  }
  process.exit(unread.size > 0 ? EXIT_UNREAD : EXIT_INTERRUPTED);
}
