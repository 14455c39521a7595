import { signalOf } from "../../exit-signal.ts";
import type { OutputStream, RunningTask, TaskExit, TaskLaunch } from "../../task-driver.ts";

type OnOutput = TaskLaunch["onOutput"];

export type ReportFilter = {
  readonly onOutput: OnOutput;
  /** Delivers the bytes that looked like the start of a report. */
  readonly end: () => void;
};

/** As in `background.h`. */
const SEPARATOR = "\x1e";
const REPORT_BYTES_MAX = 4096;

/**
 * What process 1 of a container reports: the command's exit, and the processes that outlive it. They
 * travel in standard error, which also reaches a host that adopts the container.
 *
 * Invariants: every other byte is delivered in order, however the stream is split. The last report
 * counts. A job that forges one can only claim an exit code that it could also exit with.
 *
 * Example, with `|` for the separator: `gzip <in & exit 3` causes `|KEY|3/gzip|` when the shell exits.
 * If gzip finishes in time, `|KEY|3|` follows. If the container is killed first, the task has still
 * exited with 3, and the report names gzip. `3!` adds that a process was killed for memory.
 * The last thing that init prints is `|KEY|120+0|`: the
 * bytes of standard output and standard error.
 */
export class BackgroundReports {
  readonly #mark: Buffer;
  #last: Partial<TaskExit> | null = null;
  /** What the job has printed in all. Null until init has reported it. */
  sizes: Readonly<Record<OutputStream, number>> | null = null;

  /** `key` is the first argument of process 1. */
  constructor(key: string) {
    this.#mark = Buffer.from(`${SEPARATOR}${key}${SEPARATOR}`);
  }

  /** Makes the task of a container that of its command. A stop during the wait only ends the wait. */
  follow(task: RunningTask): RunningTask {
    const endWait = async (): Promise<boolean> => {
      // Process 1 then reports what is running now.
      await task.signal("TERM").catch(() => false);
      await task.kill();
      return false;
    };
    return {
      ...task,
      exited: task.exited.then((exit) =>
        exit.lostDetail === "" && this.#last !== null
          ? { ...exit, ...this.#last, ...(exit.isCodeUnknown && { isCodeUnknown: false }) }
          : exit,
      ),
      terminate: () => (this.#last === null ? task.terminate() : endWait()),
      kill: () => (this.#last === null ? task.kill() : endWait()),
    };
  }

  /** Removes the reports from one stream of output. */
  strip(deliver: OnOutput): ReportFilter {
    let held: Buffer = Buffer.alloc(0);
    return {
      onOutput: (stream, bytes) => {
        if (stream === "stdout") return deliver(stream, bytes);
        const { output, rest } = this.#split(Buffer.concat([held, bytes]));
        held = rest;
        if (output.length > 0) return deliver(stream, output);
      },
      end: () => {
        if (held.length > 0) void deliver("stderr", held);
        held = Buffer.alloc(0);
      },
    };
  }

  #split(bytes: Buffer): { readonly output: Buffer; readonly rest: Buffer } {
    const parts: Buffer[] = [];
    for (let rest = bytes; ;) {
      const start = this.#findMark(rest);
      parts.push(rest.subarray(0, start));
      rest = rest.subarray(start);
      const end = rest.indexOf(SEPARATOR, this.#mark.length);
      if (end < 0 && rest.length < REPORT_BYTES_MAX) return { output: Buffer.concat(parts), rest };
      const isReport = end >= 0 && this.#read(rest.toString("utf8", this.#mark.length, end));
      if (!isReport) parts.push(rest.subarray(0, 1));
      rest = rest.subarray(isReport ? end + 1 : 1);
    }
  }

  /** The position of the mark, or of a beginning of it at the end, or else the length. */
  #findMark(bytes: Buffer): number {
    const whole = bytes.indexOf(this.#mark);
    if (whole >= 0) return whole;
    const last = bytes.lastIndexOf(SEPARATOR);
    if (last < 0) return bytes.length;
    const tail = bytes.subarray(last);
    return tail.equals(this.#mark.subarray(0, tail.length)) ? last : bytes.length;
  }

  #read(text: string): boolean {
    const [, stdout, stderr] = /^(\d+)\+(\d+)$/.exec(text) ?? [];
    if (stdout !== undefined) {
      this.sizes = { stdout: Number(stdout), stderr: Number(stderr) };
      return true;
    }
    const [code = "", ...killedProcesses] = text.split("/");
    const exitCode = Number.parseInt(code, 10);
    if (!/^\d+!?$/.test(code) || exitCode > 255) return false;
    const oom = code.endsWith("!") && { oomKilled: true };
    this.#last = { exitCode, signal: signalOf(exitCode), killedProcesses, ...oom };
    return true;
  }
}
