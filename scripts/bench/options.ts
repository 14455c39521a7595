import { resolve } from "node:path";
import { parseCount, parseNumber, parseWords } from "../command-line.ts";

export type BenchOptions = {
  readonly rounds: number;
  /** Per case and round, warm-up included. */
  readonly seconds: number;
  readonly etcd: boolean;
  /** The number of leader kills in the failover benchmark. */
  readonly kills: number;
  /** The duration of the soak test; `jobs` is its number of jobs in memory. */
  readonly minutes: number;
  readonly jobs: number;
  /** Numbers of worker nodes; empty = the benchmark's own. */
  readonly workers: readonly number[];
  /** Only cases whose name contains one of these; empty = all. */
  readonly only: readonly string[];
  readonly distinct: boolean;
  /** A built nl instead of the source tree. */
  readonly binary: string | null;
  /** A built nl to compare with, instead of the last release. */
  readonly baseline: string | null;
  readonly profileDirectory: string | null;
  /** The parent of the temporary data; null = the system's temporary directory. */
  readonly data: string | null;
};

const DEFAULT_ROUNDS = "5";
const DEFAULT_SECONDS = "2.5";
const DEFAULT_KILLS = "50";
const DEFAULT_MINUTES = "10";
/** The maximum that the state holds. */
const DEFAULT_JOBS = "1000000";

export function parseOptions(words: readonly string[], rounds = DEFAULT_ROUNDS): BenchOptions {
  const { values } = parseWords({
    args: [...words],
    options: {
      rounds: { type: "string", default: rounds },
      seconds: { type: "string", default: DEFAULT_SECONDS },
      kills: { type: "string", default: DEFAULT_KILLS },
      minutes: { type: "string", default: DEFAULT_MINUTES },
      jobs: { type: "string", default: DEFAULT_JOBS },
      workers: { type: "string", multiple: true, default: [] },
      "no-etcd": { type: "boolean", default: false },
      only: { type: "string", multiple: true, default: [] },
      distinct: { type: "boolean", default: false },
      binary: { type: "string" },
      baseline: { type: "string" },
      profile: { type: "string" },
      data: { type: "string" },
    },
  });
  return {
    rounds: parseNumber("rounds", values.rounds, { least: 1, most: 100 }),
    seconds: parseNumber("seconds", values.seconds, { least: 0.5, most: 60 }),
    kills: parseNumber("kills", values.kills, { least: 1, most: 1_000 }),
    minutes: parseNumber("minutes", values.minutes, { least: 0.1, most: 24 * 60 }),
    jobs: parseNumber("jobs", values.jobs, { least: 1, most: 1_000_000 }),
    workers: values.workers.map((text) => parseCount("workers", text)),
    etcd: !values["no-etcd"],
    only: values.only,
    distinct: values.distinct,
    binary: absolute(values.binary),
    baseline: absolute(values.baseline),
    profileDirectory: values.profile ?? null,
    data: values.data ?? null,
  };
}

export const isSelected = ({ only }: BenchOptions, name: string): boolean =>
  only.length === 0 || only.some((text) => name.includes(text));

/** Benchmarks run their programs in the temporary directory. */
const absolute = (path: string | undefined): string | null =>
  path === undefined ? null : resolve(path);
