import type { JobSpec } from "../../proto/gen/nl/v1/spec.ts";
import { defaultMaxBackoffMillis, SPEC_DEFAULTS } from "../model/job-spec.ts";
import { REDACTED } from "../model/redacted.ts";

type Fields = Readonly<Record<string, unknown>>;

/**
 * A spec as a job file has it, for `nl submit -f` and `nl apply` to take back. What has its default
 * is left out. What only its owner may see reads `(hidden)`, which no submission takes.
 */
export function definitionOf(spec: JobSpec): Fields {
  return said({
    name: spec.name,
    ...commandOf(spec.command),
    image: spec.image,
    driver: spec.driver === SPEC_DEFAULTS.driver ? "" : spec.driver,
    env: spec.env,
    resources: resourcesOf(spec),
    timeout: duration(spec.timeoutMillis, SPEC_DEFAULTS.timeoutMillis),
    start_timeout: duration(spec.startTimeoutMillis, SPEC_DEFAULTS.startTimeoutMillis),
    kill_grace: duration(spec.killGraceMillis, SPEC_DEFAULTS.killGraceMillis),
    retries: retriesOf(spec),
    on_lost: spec.onLost === SPEC_DEFAULTS.onLost ? "" : spec.onLost,
    // A job whose input was streamed starts once for that alone.
    once: spec.once && !spec.interactive,
    ...(spec.priority === SPEC_DEFAULTS.priority ? {} : { priority: spec.priority }),
    labels: spec.labels,
    output_keep: size(spec.outputKeepBytes, SPEC_DEFAULTS.outputKeepBytes),
    ...placeOf(spec),
    ...othersOf(spec),
  });
}

/** A priority of 0 says something; an empty text, list or mapping does not. */
function said(fields: Fields): Fields {
  const kept = Object.entries(fields).filter(([name, value]) => {
    if (value === undefined || value === "" || value === false) return false;
    if (name === "entrypoint") return Array.isArray(value) && value.length > 0;
    return typeof value !== "object" || value === null || Object.keys(value).length > 0;
  });
  return Object.fromEntries(kept);
}

const commandOf = (command: readonly string[]): Fields => {
  const [shell, flags, line] = command;
  const isLine = command.length === 3 && shell === "sh" && flags === "-ec";
  return isLine && line?.trim() !== "" ? { run: line } : { command };
};

function resourcesOf({ cpuMillis, memoryBytes, pids }: JobSpec): Fields {
  const { resources } = SPEC_DEFAULTS;
  return said({
    ...(cpuMillis === resources.cpuMillis ? {} : { cpu: cpuMillis / 1_000 }),
    memory: size(memoryBytes, resources.memoryBytes),
    ...(pids === resources.pids ? {} : { pids }),
  });
}

function retriesOf({ retries }: JobSpec): Fields {
  if (retries === undefined) return {};
  const { count, backoffMillis, maxBackoffMillis, onExit, notOnExit } = retries;
  return said({
    ...(count === 0 ? {} : { count }),
    backoff: duration(backoffMillis, SPEC_DEFAULTS.retries.backoffMillis),
    max_backoff: duration(maxBackoffMillis, defaultMaxBackoffMillis(backoffMillis)),
    on_exit: onExit,
    not_on_exit: notOnExit,
  });
}

const placeOf = (spec: JobSpec): Fields => ({
  entrypoint: spec.entrypoint,
  workdir: spec.workdir,
  user: spec.user,
  network: spec.network,
  tmp: size(spec.tmpBytes, 0),
  pull: spec.pull,
  stdin: contentOf(spec.stdin),
  files: Object.fromEntries(
    spec.files.map(({ path, content, executable }) => {
      const given = contentOf(content);
      if (!executable) return [path, given];
      return [path, { ...(typeof given === "string" ? { text: given } : given), executable }];
    }),
  ),
  upload: spec.upload,
  volumes: spec.volumes.map(({ source, target, readOnly }) =>
    [source, target, ...(readOnly ? ["ro"] : [])].join(":"),
  ),
  secrets: spec.secrets.map(({ name, variable }) =>
    variable === "" ? name : `${name}:${variable}`,
  ),
  artifacts: spec.artifacts,
  result: spec.result,
  devices: spec.devices,
  gpus: spec.gpus,
  require: spec.require,
  prefer: spec.prefer,
  placement: spec.placement,
});

const othersOf = ({ notify, after, array, concurrency }: JobSpec): Fields => ({
  notify: notify.map(({ to, when, secret }) =>
    when === "failure" && secret === "" ? to : said({ to, when, secret }),
  ),
  after: after.map(({ job, when }) => (when === "success" ? job : { job, when })),
  array:
    array === undefined
      ? undefined
      : said({
          ...(array.items.length === 0 ? { count: array.count } : {}),
          items: array.items,
          ...(array.maxParallel === 0 ? {} : { max_parallel: array.maxParallel }),
          only: array.only,
        }),
  concurrency:
    concurrency === undefined || concurrency.overlap !== "queue" ? concurrency : concurrency.key,
});

const UNITS = { d: 86_400_000, h: 3_600_000, m: 60_000, s: 1_000 } as const;

/** Exactly, in the largest unit; undefined: it has its default. */
function duration(millis: number, normal: number): string | undefined {
  if (millis === normal) return undefined;
  for (const [unit, length] of Object.entries(UNITS)) {
    if (millis > 0 && millis % length === 0) return `${millis / length}${unit}`;
  }
  return `${millis}ms`;
}

const SIZES = { Gi: 1_024 ** 3, Mi: 1_024 ** 2, Ki: 1_024 } as const;

function size(bytes: number, normal: number): string | number | undefined {
  if (bytes === normal) return undefined;
  for (const [unit, length] of Object.entries(SIZES)) {
    if (bytes > 0 && bytes % length === 0) return `${bytes / length}${unit}`;
  }
  return bytes;
}

/** Text where it is text. */
function contentOf(base64: string): string | { readonly base64: string } {
  if (base64 === "" || base64 === REDACTED) return base64;
  const bytes = Buffer.from(base64, "base64");
  const text = bytes.toString("utf8");
  return Buffer.from(text, "utf8").equals(bytes) ? text : { base64 };
}
