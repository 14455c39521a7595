import type { OutputTarget } from "../print/output-target.ts";

export type PassedKeys = {
  readonly keys: AsyncIterable<Uint8Array>;
  readonly giveBack: () => void;
};

/** What a command may touch besides the cluster: injected, so that it is tested without a terminal. */
export type World = {
  /** Data. Control characters in a string are escaped; bytes are written unchanged. */
  readonly out: (text: string | Uint8Array) => void;
  /** Talk. */
  readonly err: (text: string | Uint8Array) => void;
  /** Where a job's output goes, from the place on that it has then. */
  readonly target: (stream: "stdout" | "stderr") => OutputTarget;
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly outIsTerminal: boolean;
  readonly errIsTerminal: boolean;
  readonly inIsTerminal: boolean;
  readonly columns: number;
  /** Lines of the terminal that stdout is, if it is one. */
  readonly rows: number;
  /** Width of the terminal that stderr is, if it is one. */
  readonly errColumns: number;
  readonly useColor: boolean;
  /** The text of standard input, at most `maxBytes`. */
  readonly readInput: (maxBytes: number) => Promise<string>;
  /** Standard input as it comes, in bytes. */
  readonly input: () => AsyncIterable<Uint8Array>;
  /** Standard input line by line, without loading it whole. */
  readonly inputLines: () => AsyncIterable<string>;
  /** Every key is for somebody else, Ctrl-C too, until they are given back. */
  readonly passKeysOn: (onResize: () => void) => PassedKeys;
  readonly now: () => number;
  /** Aborted at the first interrupt; a second one ends the process at once. */
  readonly interrupted: AbortSignal;
  /** Runs the whole command again with this environment: nothing after the call happens. */
  readonly beginAgain: (env: World["env"], rewrite?: (word: string) => string) => void;
  /** Runs when a second interrupt ends the process; answers how to take that back. */
  readonly atForcedEnd: (work: () => void) => () => void;
};
