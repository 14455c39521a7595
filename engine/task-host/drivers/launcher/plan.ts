import { closeSync } from "node:fs";
import { errnoText } from "../../libc.ts";
import type { LauncherCopy } from "./launcher-files.ts";
import { AT_FDCWD, O, SIG } from "./linux.ts";

/** The launcher reports to the task host on this descriptor. */
export const STATUS_FD = 3;
export const PLAN_FD = 4;
export const LAUNCHER_FD = 5;

/** Text, bytes and arrays are passed by address. An array is a structure of 64-bit words. */
export type Value = number | bigint | string | Uint8Array | readonly Value[];

/** An int that is known only when the plan runs: a step's result, or what it wrote to a buffer. */
export type Variable =
  | { readonly kind: "result"; readonly step: number }
  | { readonly kind: "written"; readonly buffer: Uint8Array; readonly offset: number };

export type Argument = Value | Variable;

/**
 * A system call, `wait` for a child's exit code, or `report` to send a number to the host. After
 * `starter`, each element makes the calls up to `end`.
 */
type Call = readonly [name: string, ...parameters: Argument[]];

/** Error numbers, where 0 stands for the result 0. */
export type Handled = readonly number[] | "any error";

export type Step = {
  readonly call: Call;
  readonly message: string;
  readonly expected: number | null;
  readonly handled: Handled;
  /** The number of steps that a handled result skips. */
  skipped: number;
};

/** `errno` is 0 if the call succeeded with an unexpected result. */
export type StepFailure = { readonly step: number; readonly errno: number };

const NONE: Handled = [];

/**
 * The system calls that the launcher makes, in order. A call that fails ends its process, unless
 * the plan handles that error. Every process of a plan must end in `execve`, `exit` or `starter`.
 */
export class Plan {
  /** The error log of a program that leaves stderr to the job. Empty if there is none. */
  logFile = "";
  launcherCopy: LauncherCopy = "any";
  readonly #steps: Step[] = [];
  readonly #files: number[] = [];
  #message = "cannot start the launcher";

  get steps(): readonly Step[] {
    return this.#steps;
  }

  get files(): readonly number[] {
    return this.#files;
  }

  /** Sets the message for a failure of the calls that follow. */
  onFailure(message: string): void {
    this.#message = message;
  }

  call(...call: Call): Variable {
    return this.#add(call, NONE, null);
  }

  /** Any other result is a failure. */
  expect(result: number, ...call: Call): void {
    this.#add(call, NONE, result);
  }

  /** Success is a failure too. */
  expectError(errno: number, ...call: Call): void {
    this.#add(call, [errno], Number.MAX_SAFE_INTEGER);
  }

  tolerate(errors: Handled, ...call: Call): void {
    this.#add(call, errors, null);
  }

  /** The steps that `body` adds run unless the call ends in one of these ways. */
  unless(handled: Handled, call: Call, body: (result: Variable) => void): void {
    const index = this.#steps.length;
    body(this.#add(call, handled, null));
    this.#skip(index, this.#steps.length - index - 1);
  }

  /** Only a new child runs the steps that `body` adds, and no others. */
  fork(body: () => void): void {
    // The child skips one call. That call always returns 0, at which the parent skips the body.
    this.#add(["clone", SIG.CHLD], [0], null);
    this.#skip(this.#steps.length - 1, 1);
    this.unless([0], ["sched_yield"], body);
  }

  open(path: string, flags: number, directory: Argument = AT_FDCWD): Variable {
    return this.call("openat", directory, path, flags | O.CLOEXEC, 0o644);
  }

  close(...fds: readonly Argument[]): void {
    for (const fd of fds) this.call("close", fd);
  }

  write(path: string, text: string, flags = 0): void {
    const [fd, length] = [this.open(path, O.WRONLY | flags), Buffer.byteLength(text)];
    this.expect(length, "write", fd, Buffer.from(text), length);
    this.close(fd);
  }

  pipe(flags = 0): readonly [readFd: Variable, writeFd: Variable] {
    const buffer = new Uint8Array(8);
    this.call("pipe2", buffer, flags | O.CLOEXEC);
    return [
      { kind: "written", buffer, offset: 0 },
      { kind: "written", buffer, offset: 4 },
    ];
  }

  /** Takes ownership of an open file of this process. Returns its descriptor in the launcher. */
  pass(fd: number): number {
    return LAUNCHER_FD + this.#files.push(fd);
  }

  /** Closes the passed files in this process. Idempotent. */
  release(): void {
    for (const fd of this.#files.splice(0)) closeSync(fd);
  }

  explain({ step, errno }: StepFailure): string {
    const failed = this.#steps[step];
    if (failed === undefined) return "the launcher failed";
    const { message, call } = failed;
    return errno === 0 ? message : `${message} (${call[0]}: ${errnoText(errno)})`;
  }

  #skip(index: number, count: number): void {
    const step = this.#steps[index];
    if (step !== undefined) step.skipped = count;
  }

  #add(call: Call, handled: Handled, expected: number | null): Variable {
    const count = this.#steps.push({ call, message: this.#message, expected, handled, skipped: 0 });
    return { kind: "result", step: count - 1 };
  }
}
