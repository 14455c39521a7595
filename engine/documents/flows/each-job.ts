import { isMapping } from "../../lib/collections/is-mapping.ts";
import type { Fields } from "../document-error.ts";

/** Transforms one job of a document, given its fields and its path. */
type Change = (job: Fields, path: readonly string[]) => unknown;

/** The parts of a flow that contain steps by name. */
export const STEP_PARTS: readonly string[] = ["jobs", "finally"];

/** The parts of a document that contain jobs by name. */
export const JOB_PARTS: readonly string[] = ["schedules", ...STEP_PARTS];

/** Transforms each job of a document in turn, and its `defaults`. The document may itself be a job. */
export async function eachJob(
  value: unknown,
  change: Change,
  { path = [], parts = JOB_PARTS }: DocumentPath = {},
): Promise<unknown> {
  if (!isMapping(value)) return value;
  const whole = { ...value };
  const { defaults } = value;
  if (isMapping(defaults)) whole["defaults"] = await change(defaults, [...path, "defaults"]);
  for (const part of parts) {
    const jobs = value[part];
    if (!isMapping(jobs)) continue;
    whole[part] = await eachNamed(jobs, change, { path: [...path, part], parts });
  }
  return change(whole, path);
}

async function eachNamed(
  jobs: Fields,
  change: Change,
  { path, parts }: Required<DocumentPath>,
): Promise<Fields> {
  const changed: [string, unknown][] = [];
  for (const [name, job] of Object.entries(jobs)) {
    const at = [...path, name];
    const next = isSingleJob(job, parts)
      ? change(job, at)
      : eachJob(job, change, { path: at, parts });
    // A file can have a thousand jobs, and waiting for each costs more than most changes.
    changed.push([name, next instanceof Promise ? await next : next]);
  }
  return Object.fromEntries(changed);
}

const isSingleJob = (value: unknown, parts: readonly string[]): value is Fields =>
  isMapping(value) && !("defaults" in value) && !parts.some((part) => part in value);

type DocumentPath = { readonly path?: readonly string[]; readonly parts?: readonly string[] };

/** Anything but a mapping counts as an empty one. */
export const mapping = (value: unknown): Fields => (isMapping(value) ? value : {});
