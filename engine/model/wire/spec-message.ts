import { err, ok, type Result } from "../../lib/result.ts";
import {
  type Concurrency,
  DRIVERS,
  type JobSpec,
  NETWORKS,
  ON_LOST,
  OVERLAPS,
  PLACEMENTS,
  PULLS,
  type SpecFile,
  type SpecSecret,
  type Volume,
  WHENS,
  type When,
} from "../job-spec.ts";

/**
 * A spec as it travels: the shape of the generated `JobSpec` message, which may not be imported here.
 * The one translation for the log, the clients and the task host; the compiler compares the shapes.
 */
export type SpecMessage = {
  name: string;
  command: string[];
  image: string;
  driver: string;
  env: { [key: string]: string };
  cpuMillis: number;
  memoryBytes: number;
  pids: number;
  timeoutMillis: number;
  startTimeoutMillis: number;
  killGraceMillis: number;
  retries:
    | {
        count: number;
        backoffMillis: number;
        maxBackoffMillis: number;
        onExit: number[];
        notOnExit: number[];
      }
    | undefined;
  onLost: string;
  once: boolean;
  priority: number;
  labels: { [key: string]: string };
  outputKeepBytes: number;
  entrypoint: string[];
  workdir: string;
  user: string;
  network: string;
  tmpBytes: number;
  pull: string;
  stdin: string;
  interactive: boolean;
  held: boolean;
  files: SpecFile[];
  upload: string;
  volumes: Volume[];
  secrets: SpecSecret[];
  artifacts: string[];
  devices: string[];
  gpus: string;
  result: string;
  notify: { to: string; when: string; secret: string }[];
  require: string[];
  prefer: string[];
  placement: string;
  after: { job: string; when: string }[];
  array: { count: number; maxParallel: number; items: string[]; only: number[] } | undefined;
  concurrency: { key: string; overlap: string } | undefined;
};

/** Maps keep the order of their keys: who needs canonical bytes sorts them. */
export function specToMessage(spec: JobSpec): SpecMessage {
  const { resources, retries, array, concurrency, ...rest } = spec;
  return {
    ...rest,
    command: [...spec.command],
    env: { ...spec.env },
    cpuMillis: resources.cpuMillis,
    memoryBytes: resources.memoryBytes,
    pids: resources.pids,
    retries: { ...retries, onExit: [...retries.onExit], notOnExit: [...retries.notOnExit] },
    labels: { ...spec.labels },
    entrypoint: [...spec.entrypoint],
    network: spec.network === "none" ? "" : spec.network,
    pull: spec.pull === "missing" ? "" : spec.pull,
    files: [...spec.files],
    volumes: [...spec.volumes],
    secrets: [...spec.secrets],
    artifacts: [...spec.artifacts],
    devices: [...spec.devices],
    notify: [...spec.notify],
    require: [...spec.require],
    prefer: [...spec.prefer],
    after: [...spec.after],
    array:
      array === null ? undefined : { ...array, items: [...array.items], only: [...array.only] },
    concurrency: concurrency ?? undefined,
  };
}

/** The error is one sentence. Reading is not validation: `engine/documents` has the rules. */
export function specFromMessage(message: SpecMessage): Result<JobSpec, string> {
  const { driver, onLost } = message;
  const network = message.network === "" ? "none" : message.network;
  const pull = message.pull === "" ? "missing" : message.pull;
  if (!isOneOf(DRIVERS, driver)) return err(`the spec names an unknown driver: ${driver}`);
  if (!isOneOf(ON_LOST, onLost)) return err(`the spec has an unknown on_lost: ${onLost}`);
  if (!isOneOf(NETWORKS, network)) return err(`the spec names an unknown network: ${network}`);
  if (!isOneOf(PULLS, pull)) return err(`the spec has an unknown pull: ${pull}`);
  const others = othersFrom(message);
  if (!others.ok) return others;
  const { retries, cpuMillis, memoryBytes, pids, ...rest } = message;
  const resources = { cpuMillis, memoryBytes, pids };
  return ok({
    ...rest,
    driver,
    onLost,
    network,
    pull,
    resources,
    ...others.value,
    retries: {
      count: retries?.count ?? 0,
      backoffMillis: retries?.backoffMillis ?? 0,
      maxBackoffMillis: retries?.maxBackoffMillis ?? 0,
      onExit: retries?.onExit ?? [],
      notOnExit: retries?.notOnExit ?? [],
    },
  });
}

type Others = Pick<JobSpec, "placement" | "notify" | "after" | "array" | "concurrency">;

/** What came with feature level 3, mostly about other jobs. */
function othersFrom(message: SpecMessage): Result<Others, string> {
  const { placement, array, concurrency } = message;
  if (placement !== "" && !isOneOf(PLACEMENTS, placement)) {
    return err(`the spec has an unknown placement: ${placement}`);
  }
  const after = withWhen(message.after);
  if (!after.ok) return after;
  const notify = withWhen(message.notify);
  if (!notify.ok) return notify;
  const key = concurrencyFrom(concurrency);
  if (!key.ok) return key;
  return ok({
    placement,
    notify: notify.value,
    after: after.value,
    array: array ?? null,
    concurrency: key.value,
  });
}

function withWhen<T extends { readonly when: string }>(
  messages: readonly T[],
): Result<readonly (T & { readonly when: When })[], string> {
  const known: (T & { readonly when: When })[] = [];
  for (const message of messages) {
    const { when } = message;
    if (!isOneOf(WHENS, when)) return err(`the spec names an unknown end: ${when}`);
    known.push({ ...message, when });
  }
  return ok(known);
}

function concurrencyFrom(message: SpecMessage["concurrency"]): Result<Concurrency | null, string> {
  if (message === undefined) return ok(null);
  const { key, overlap } = message;
  if (!isOneOf(OVERLAPS, overlap)) return err(`the spec has an unknown overlap: ${overlap}`);
  return ok({ key, overlap });
}

const isOneOf = <Word extends string>(words: readonly Word[], word: string): word is Word =>
  words.some((known) => known === word);
