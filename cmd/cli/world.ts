import type { OutputTarget } from "../print/output-target.ts";
import type { Args } from "./args.ts";

/** What a command runs with: its arguments and its process. */
export type CommandContext<A = Args> = { readonly args: A; readonly world: World };

export type ForwardedKeys = {
  readonly keys: AsyncIterable<Uint8Array>;
  readonly giveBack: () => void;
};

/** A command's access to its process and terminal, injected so that tests need no terminal. */
export type World = {
  /** Data. Control characters in a string are escaped; bytes are written unchanged. */
  readonly out: (text: string | Uint8Array) => void;
  /** Messages, progress and errors. */
  readonly err: (text: string | Uint8Array) => void;
  /** Opens a target for a job's output, starting at the stream's current position. */
  readonly target: (stream: "stdout" | "stderr") => OutputTarget;
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly outIsTerminal: boolean;
  readonly errIsTerminal: boolean;
  readonly inIsTerminal: boolean;
  /** Standard input is a pipe or file that has data, or can still get some. */
  readonly inIsUnread: boolean;
  readonly columns: number;
  /** Height of the terminal on stdout, if there is one. */
  readonly rows: number;
  /** Width of the terminal on stderr, if there is one. */
  readonly errColumns: number;
  readonly useColor: boolean;
  /** The text of standard input, at most `maxBytes`. */
  readonly readInput: (maxBytes: number) => Promise<string>;
  /** Standard input as a byte stream. */
  readonly input: () => AsyncIterable<Uint8Array>;
  /** Standard input line by line, without loading it whole. */
  readonly inputLines: () => AsyncIterable<string>;
  /** Puts the terminal in raw mode and forwards every key, including Ctrl-C, until `giveBack`. */
  readonly forwardKeys: (onResize: () => void) => ForwardedKeys;
  readonly now: () => number;
  /** Aborted at the first interrupt; a second one ends the process at once. */
  readonly interrupted: AbortSignal;
  /** Restarts the command with this environment; does not return. */
  readonly restart: (env: World["env"], rewrite?: (word: string) => string) => void;
  /**
   * Registers work to run when a second interrupt ends the process. Returns the unregister call.
   */
  readonly onForcedExit: (work: () => void) => () => void;
};
