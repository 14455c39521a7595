import { escapeControls } from "../lib/text/clean-text.ts";
import type { UnixMillis } from "../model/ids.ts";
import type { Clock } from "../platform/clock.ts";
import type { Logger, LogLevel, LogValue } from "../platform/logger.ts";
import type { Random } from "../platform/random.ts";
import type { Timers } from "../platform/timers.ts";
import { tryReadFile } from "../storage/small-files/try-read-file.ts";
import { thinRepeats } from "../telemetry/thin-repeats.ts";

/** The real implementations of the platform ports: the only source of time and randomness. */

/** Interval between checks for a suspend. Being late by this much is safe. */
const SUSPEND_CHECK_MILLIS = 1_000;
/** /proc/uptime has a resolution of 10 ms: only a larger difference is a suspend. */
const SUSPEND_MILLIS = 50;

type Readings = {
  readonly wallMillis: () => number;
  /** Precise, but stops during suspend. */
  readonly processMillis: () => number;
  readonly bootMillis: () => number;
};

const REAL: Readings = {
  wallMillis: () => Date.now(),
  processMillis: () => performance.now(),
  bootMillis,
};

/**
 * Milliseconds since boot, including suspend, as leases require. The kernel's file is read once a
 * second, and whenever the wall clock has advanced without the process clock. The process clock is
 * used between readings.
 */
export function bunClock({ wallMillis, processMillis, bootMillis }: Readings = REAL): Clock {
  let offset = bootMillis() - processMillis();
  let checkedAt = processMillis();
  let wallAhead = wallMillis() - checkedAt;
  return {
    now: () => wallMillis() as UnixMillis,
    monotonicMillis() {
      const now = processMillis();
      const ahead = wallMillis() - now;
      const mayHaveSlept = Math.abs(ahead - wallAhead) > SUSPEND_MILLIS;
      if (mayHaveSlept || now - checkedAt > SUSPEND_CHECK_MILLIS) {
        checkedAt = now;
        wallAhead = ahead;
        // In this order: a pause between the two readings must not look like a suspend.
        const booted = bootMillis();
        const slept = booted - (processMillis() + offset);
        if (slept > SUSPEND_MILLIS) offset += slept;
      }
      return now + offset;
    },
  };
}

/** Falls back to the process clock if /proc is unavailable. */
function bootMillis(): number {
  const uptime = tryReadFile("/proc/uptime");
  return uptime === null ? performance.now() : Number.parseFloat(uptime) * 1000;
}

export function bunTimers(): Timers {
  return {
    after(millis, callback) {
      const timer = setTimeout(callback, millis);
      return () => clearTimeout(timer);
    },
    soon(callback) {
      setImmediate(callback);
    },
  };
}

export function bunRandom(): Random {
  const words = new Uint32Array(1);
  return {
    below(n) {
      // Rejection sampling keeps the choice uniform: the last, incomplete range of 2^32 is redrawn.
      const limit = 2 ** 32 - (2 ** 32 % n);
      for (;;) {
        crypto.getRandomValues(words);
        const word = words[0] ?? 0;
        if (word < limit) return word % n;
      }
    },
  };
}

const RANK: Readonly<Record<LogLevel, number>> = { debug: 0, info: 1, warn: 2, error: 3 };

export type NodeLogger = Logger;

/** JSON lines, or text for a terminal. Control characters are escaped, so nothing can forge a line. */
export function bunLogger(options: {
  readonly level: () => LogLevel;
  readonly write: (line: string) => void;
  readonly fields: Readonly<Record<string, LogValue>>;
  readonly isTerminal?: boolean;
}): Logger {
  const isEnabled = (level: LogLevel): boolean => RANK[level] >= RANK[options.level()];
  const logger: Logger = {
    isEnabled,
    log(level, message, fields) {
      if (!isEnabled(level)) return;
      const at = new Date();
      const all = { ...options.fields, ...fields };
      const line = options.isTerminal
        ? `${at.toTimeString().slice(0, 8)} ${level.toUpperCase().padEnd(5)} ${formatLogLine(message, all)}`
        : JSON.stringify({ at, level, message, ...all });
      // Fields contain users' text, and logs are read in terminals.
      options.write(`${escapeControls(line)}\n`);
    },
  };
  return thinRepeats(logger, { monotonicMillis: () => performance.now() });
}

function formatLogLine(message: string, fields: Readonly<Record<string, LogValue>>): string {
  const pairs = Object.entries(fields).map(
    ([name, value]) =>
      `${name}=${/^[\w.:/@,+-]+$/.test(`${value}`) ? value : JSON.stringify(value)}`,
  );
  return [message.replaceAll("\n", "\\n"), ...pairs].join(" ");
}
