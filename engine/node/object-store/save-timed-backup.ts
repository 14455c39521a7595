import { mkdir, rm } from "node:fs/promises";
import { join } from "node:path";
import type { Api } from "../../api/pipeline/api.ts";
import type { Result } from "../../lib/result.ts";
import { READ_BYTES_MAX } from "../../model/blobs/store-limits.ts";
import type { NlError } from "../../model/error-code.ts";
import { backupDirectory, backupName } from "../../model/node/object-store-settings.ts";
import { createEncrypter, writeBackupFile } from "../../offline/backup-file.ts";
import { fileChunks } from "../../offline/chunk-reader.ts";
import type { ObjectStorage } from "../../platform/blob-store.ts";
import type { BackupOrder } from "./object-store-term.ts";
import { readBack } from "./store-locations.ts";

type Options = BackupOrder & {
  readonly api: Pick<Api, "saveTimedBackup">;
  /** The node's data directory. */
  readonly directory: string;
};

/** Saves a complete backup. Returns a warning, or the empty string. Throws if nothing was saved. */
export async function saveTimedBackup(options: Options): Promise<string> {
  const { api, location, now, signal } = options;
  const { storage, backups } = options.store;
  const encrypter = orThrow(await createEncrypter({ kind: "keys", keys: backups.recipients }));
  const chunks = async function* () {
    for await (const chunk of api.saveTimedBackup(signal)) yield orThrow(chunk).data;
  };
  // With a local file, the snapshot is not held for as long as a slow upload takes.
  const scratch = join(options.directory, "backup.tmp");
  const path = join(scratch, "backup.age");
  await rm(scratch, { recursive: true, force: true });
  await mkdir(scratch, { mode: 0o700 });
  try {
    const file = { chunks: chunks(), encrypter, mayReplace: true };
    const { manifest, snapshot } = orThrow(await writeBackupFile(path, file));
    const name = backupName(snapshot.index, new Date(now).toISOString());
    await storeBackup(storage, `${backupDirectory(location)}/${name}`, path);
    const missing = manifest.missingUploads.length;
    return missing === 0 ? "" : `the newest lacks uploads that no server has: ${missing}`;
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

/** Throws unless the last chunk was read back, as a restore would read it. */
export async function storeBackup(
  storage: ObjectStorage,
  url: string,
  path: string,
): Promise<void> {
  const file = Bun.file(path);
  await storage.write(url, fileChunks(path), file.size);
  const offset = Math.floor((file.size - 1) / READ_BYTES_MAX) * READ_BYTES_MAX;
  try {
    await readBack(storage, url, { offset, data: await file.slice(offset).bytes() });
  } catch (error) {
    // A restore would choose it as the newest, and each retry would leave another in the bucket.
    await storage.remove(url);
    throw error;
  }
}

function orThrow<T>(result: Result<T, NlError>): T {
  if (result.ok) return result.value;
  throw new Error(result.error.message);
}
