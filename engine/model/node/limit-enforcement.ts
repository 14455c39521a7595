import { SPEC_DEFAULTS } from "../job-fields/spec-defaults.ts";
import type { JobSpec } from "../job-spec.ts";
import { enforcedLimit } from "../jobs/here.ts";

/** The limits that need the kernel, as drivers name them, with their fields in a spec. */
const FIELDS = { memory: "memoryBytes", cpu: "cpuMillis", pids: "pids" } as const;
const NAMES = Object.keys(FIELDS) as readonly KernelLimit[];
const LIMITS_LABEL = "nl.limits/";

export type KernelLimit = keyof typeof FIELDS;

/** How each limit that a job specifies was enforced. */
export type Enforcement = { readonly [name in KernelLimit]?: "kernel" | "none" };

type Labels = Readonly<Record<string, string>>;

type Reported = {
  readonly name: string;
  readonly usable: boolean;
  readonly limits: readonly string[];
};

/** A job with `here` uses the plain driver even on a node that offers it to no other job. */
export const limitLabels = (drivers: readonly Reported[]): Labels =>
  Object.fromEntries(
    drivers
      .filter(({ name, usable }) => usable || name === "plain")
      .map(({ name, limits }) => [`${LIMITS_LABEL}${name}`, limits.join()]),
  );

/** Undefined if the node has not reported them. */
export const limitsOf = (labels: Labels, driver: string): readonly string[] | undefined =>
  labels[`${LIMITS_LABEL}${driver}`]?.split(",");

/** Only a job with `here` records that a value equal to the default was written. */
export function specifiesLimit(spec: JobSpec, limit: KernelLimit): boolean {
  const field = FIELDS[limit];
  const value = spec.resources[field];
  if (limit === "memory" && spec.resources.memoryMaxBytes) return true;
  return spec.here === ""
    ? value !== SPEC_DEFAULTS.resources[field]
    : Number.isFinite(enforcedLimit(spec, field, value));
}

/** Attempts share these few texts. */
const texts = new Map<string, string>();

/** As an attempt stores it: `memory=none,cpu=kernel`. Empty if the job specifies no limit. */
export function enforcementText(spec: JobSpec, enforced: readonly string[]): string {
  const text = NAMES.filter((limit) => specifiesLimit(spec, limit))
    .map((limit) => `${limit}=${enforced.includes(limit) ? "kernel" : "none"}`)
    .join();
  return texts.getOrInsert(text, text);
}

export const parseEnforcement = (text: string): Enforcement =>
  Object.fromEntries(text.split(",").map((pair) => pair.split("=")));
