import { writeFile } from "node:fs/promises";
import { objectChunks } from "../../blobs/object-store/read-objects.ts";
import { err, type Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import type { ObjectStoreAccess } from "../../model/node/object-store-settings.ts";
import { findBackup } from "../../offline/stored-backups.ts";
import {
  bucketAddress,
  type Environment,
  s3Options,
} from "../../storage/object-store/s3-options.ts";
import { S3Error } from "../../storage/object-store/s3-requests.ts";
import { S3Storage } from "../../storage/object-store/s3-storage.ts";

type Options = {
  readonly access: ObjectStoreAccess;
  readonly env: Environment;
  readonly path: string;
};

/** How long each chunk is retried, so that a long download outlasts a short outage. */
const RESUME_MILLIS = 120_000;

/** Copies the newest backup in `url` to a file, still encrypted. Returns the backup's own URL. */
export async function downloadBackup(
  url: string,
  options: Options,
): Promise<Result<string, NlError>> {
  const copied = await copyBackup(url, options);
  if (copied.ok) return copied;
  const endpoint = await endpointOf(url, options);
  const { message } = copied.error;
  return endpoint === null ? copied : err({ ...copied.error, message: `${endpoint}: ${message}` });
}

/** Without the credentials that a variable may contain. Null if no request can be made. */
async function endpointOf(url: string, { access, env }: Options): Promise<string | null> {
  const [bucket = ""] = url.slice("s3://".length).split("/");
  try {
    return new URL(bucketAddress(await s3Options(access, env), bucket, undefined).base).origin;
  } catch {
    return null;
  }
}

async function copyBackup(
  url: string,
  { access, env, path }: Options,
): Promise<Result<string, NlError>> {
  const storage = new S3Storage(access, env);
  try {
    const found = await findBackup(storage, url);
    if (!found.ok) return found;
    // A wrong endpoint is reported here, without the long retries.
    await storage.read(found.value, { offset: 0, length: 1 });
    const resuming = new S3Storage(access, env, { retryMillis: RESUME_MILLIS });
    await writeFile(path, objectChunks(resuming, found.value), { mode: 0o600 });
    return found;
  } catch (error) {
    const hint = "check the URL, the endpoint and the keys: nl help object-storage";
    const code =
      error instanceof S3Error && error.code === "NoSuchBucket" ? "not_found" : "refused";
    return failWith(code, (error as Error).message, hint);
  }
}
