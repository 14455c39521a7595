type Fields = Readonly<Record<string, unknown>>;

/** What a document says of one job, and where. */
type Change = (job: Fields, path: readonly string[]) => unknown;

/** Where jobs stand by their names. */
export const JOB_PARTS = ["schedules", "jobs"] as const;

/** A document with each of its jobs changed, one after the other: it may be one itself. */
export async function eachJob(
  value: unknown,
  change: Change,
  { path = [], parts = JOB_PARTS }: DocumentPath = {},
): Promise<unknown> {
  if (!isMapping(value)) return value;
  const whole = { ...value };
  for (const part of parts) {
    const jobs = value[part];
    if (!isMapping(jobs)) continue;
    const changed: [string, unknown][] = [];
    for (const [name, job] of Object.entries(jobs)) {
      changed.push([name, await eachJob(job, change, { path: [...path, part, name], parts })]);
    }
    whole[part] = Object.fromEntries(changed);
  }
  return change(whole, path);
}

type DocumentPath = { readonly path?: readonly string[]; readonly parts?: readonly string[] };

export const isMapping = (value: unknown): value is Fields =>
  typeof value === "object" && value !== null && !Array.isArray(value);
