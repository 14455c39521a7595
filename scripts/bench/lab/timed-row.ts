import { mkdirSync } from "node:fs";
import { join } from "node:path";
import type { Lab } from "./lab.ts";
import { nlCommand, run, type UpCluster, up } from "./up-cluster.ts";

/** A running cluster of one build. */
export type Nl = {
  readonly cluster: UpCluster;
  /** The shell words that run the build's CLI against the cluster. */
  readonly command: string;
  /** A scratch directory for this cluster alone. */
  readonly directory: string;
};

/** Work that `bench release` times with this build and with the last release. */
export type TimedRow = {
  readonly name: string;
  /** Does the same work on every call, checks its result and returns the elapsed milliseconds. */
  readonly time: (nl: Nl) => Promise<number>;
};

export type Build = { readonly name: string; readonly binary: string };

/** One build's cluster in `bench release`. */
export type Side = {
  /** The long-running processes, whose background work must end before the next measurement. */
  readonly pids: readonly number[];
  /** The milliseconds that a fixed amount of the named row's work takes. */
  readonly time: (name: string) => Promise<number>;
  readonly close: () => Promise<void>;
};

const SCRIPT_MILLIS_MAX = 600_000;

export async function startCluster(lab: Lab, options: Parameters<typeof up>[1]): Promise<Nl> {
  const cluster = await up(lab, options);
  const words = nlCommand(options.binary, "--data", cluster.root);
  const directory = join(lab.directory, `${options.name}-files`);
  mkdirSync(directory);
  return { cluster, command: words.map((word) => `'${word}'`).join(" "), directory };
}

/** The milliseconds that a shell script takes, or the number on its last line if it prints one. */
export async function timeScript(script: string): Promise<number> {
  const ran = await run(["sh", "-c", script], SCRIPT_MILLIS_MAX);
  if (ran.exitCode !== 0) throw new Error(`${script} failed (${ran.exitCode}):\n${ran.output}`);
  return Number(ran.output.split("\n").at(-1)) || ran.millis;
}
