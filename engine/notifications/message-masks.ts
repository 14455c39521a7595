import type { Result } from "../lib/result.ts";
import { createMask, type Mask } from "../model/notifications/mask-values.ts";
import type { ReportedJob, SealedSecret } from "../platform/notifier.ts";

type Open = (secret: SealedSecret) => Promise<Result<Uint8Array, string>>;

/** The secrets that are searched for in one message. Beyond this, a job's text is left out. */
export const MASKED_BYTES_MAX = 256 * 1024;

const LEAVE_OUT: Mask = () => "";

/**
 * The mask of each job of a message, by id; null if one of its secrets cannot be read. Jobs with the
 * same secrets share a mask, and count once.
 */
export async function messageMasks(
  jobs: readonly ReportedJob[],
  open: Open,
): Promise<ReadonlyMap<string, Mask | null>> {
  let bytesLeft = MASKED_BYTES_MAX;
  const maskFor = async (secrets: readonly SealedSecret[]): Promise<Mask | null> => {
    const values: string[] = [];
    for (const secret of secrets) {
      const value = await open(secret);
      if (!value.ok) return null;
      bytesLeft -= value.value.length;
      if (bytesLeft < 0) return LEAVE_OUT;
      values.push(Buffer.from(value.value).toString());
    }
    return createMask(values);
  };
  const bySecrets = new Map<string, Mask | null>();
  const byJob = new Map<string, Mask | null>();
  for (const { id, secrets } of jobs) {
    const key = JSON.stringify(secrets?.map(({ name }) => name) ?? null);
    if (!bySecrets.has(key)) bySecrets.set(key, secrets && (await maskFor(secrets)));
    byJob.set(id, bySecrets.get(key) ?? null);
  }
  return byJob;
}
