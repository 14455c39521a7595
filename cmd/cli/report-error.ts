import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { ERROR_CODES } from "../../engine/model/error-code.ts";
import { isJsonFormat } from "../print/print.ts";
import { fsFailure } from "./fs-failure.ts";
import { Interrupted } from "./interrupted.ts";
import { NlFailure } from "./nl-failure.ts";
import { asTyped } from "./program-name.ts";
import { UsageError } from "./usage-error.ts";
import type { World } from "./world.ts";

export const EXIT_FAILED = 1;
export const EXIT_USAGE = 2;
export const EXIT_PARTLY_FAILED = 8;
export const EXIT_NOT_MET = 9;
/** `nl apply --dry-run --exit-code` found a change. */
export const EXIT_DIFFERENT = 10;
export const EXIT_BUG = 70;
export const EXIT_DISK = 74;
/** The cluster rejects this node, so a restart is futile. */
export const EXIT_REJECTED = 78;
export const EXIT_NL_ERROR = 125;
export const EXIT_INTERRUPTED = 130;
/** The shell's exit code for a program killed by SIGPIPE. */
export const EXIT_UNREAD = 141;

export type Reporting = {
  /** The command exits with the job's code, so nl's own errors use 125 to be distinguishable. */
  readonly exitsAsJob: boolean;
  readonly format: string | null;
};

/** Prints the error that ended a command and returns the exit code. No stack trace by default. */
export function report(error: unknown, world: World, reporting: Reporting): number {
  const { exitsAsJob, format } = reporting;
  if (error instanceof UsageError) {
    reportError({ code: "usage", message: error.message, hint: error.hint }, world, format);
    return exitsAsJob ? EXIT_NL_ERROR : EXIT_USAGE;
  }
  if (error instanceof Interrupted) {
    if (error.message !== "") world.err(`nl: interrupted; ${asTyped(error.message, world.env)}\n`);
    return EXIT_INTERRUPTED;
  }
  const failure = error instanceof NlFailure ? error : fsFailure(error);
  if (failure === null) {
    printBug(error, world);
    return exitsAsJob ? EXIT_NL_ERROR : EXIT_BUG;
  }
  reportAll(failure, world, format);
  return exitsAsJob ? EXIT_NL_ERROR : ERROR_CODES[failure.error.code].exit;
}

function reportAll(failure: NlFailure, world: World, format: string | null): void {
  reportError(failure.error, world, format);
  // Programs parse one object.
  for (const other of isJsonFormat(format) ? [] : failure.others) reportError(other, world, format);
}

type ErrorText = { readonly code: string; readonly message: string; readonly hint: string };

/** Prints the message, the hint and the stable code on stderr; with `-o json`, one object. */
export function reportError(
  { code, message, ...rest }: ErrorText,
  world: World,
  format: string | null,
): void {
  const hint = asTyped(rest.hint, world.env);
  if (isJsonFormat(format)) {
    world.err(`${JSON.stringify({ error: { code, message, hint } })}\n`);
    return;
  }
  world.err(`error: ${cleanLine(message)}\n`);
  if (hint !== "") world.err(`hint: ${cleanLine(hint)}\n`);
  reportCode(code, world);
}

/** The stable code is for programs, so a terminal does not get it. */
export function reportCode(code: string, world: World): void {
  if (!world.errIsTerminal) world.err(`code: ${code}\n`);
}

function printBug(error: unknown, world: World): void {
  const text = error instanceof Error ? error.message : String(error);
  world.err(`nl: internal error, please report it: ${cleanLine(text)}\n`);
  if (world.env["NL_DEBUG"] === "1" && error instanceof Error) world.err(`${error.stack ?? ""}\n`);
  else world.err("hint: set NL_DEBUG=1 to print the stack trace\n");
}
