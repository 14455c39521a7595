import { mkdir, rm } from "node:fs/promises";
import { join } from "node:path";
import type { Api } from "../../api/pipeline/api.ts";
import type { Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import type { UnixMillis } from "../../model/ids.ts";
import {
  type BackupSettings,
  backupDirectory,
  backupName,
} from "../../model/node/object-store-settings.ts";
import { createEncrypter, writeBackupFile } from "../../offline/backup-file.ts";
import { fileChunks } from "../../offline/chunk-reader.ts";
import { storedBackups } from "../../offline/stored-backups.ts";
import type { ObjectStorage } from "../../platform/blob-store.ts";

type Options = {
  readonly api: Pick<Api, "saveTimedBackup">;
  readonly storage: ObjectStorage;
  readonly location: string;
  readonly settings: BackupSettings;
  /** The node's data directory. */
  readonly directory: string;
  readonly now: UnixMillis;
  readonly signal: AbortSignal;
};

/**
 * Saves a complete backup, and deletes the oldest ones. Returns a warning, or the empty string.
 * Throws if nothing was saved.
 */
export async function saveTimedBackup(options: Options): Promise<string> {
  const { api, storage, location, settings, now, signal } = options;
  const encrypter = orThrow(await createEncrypter({ kind: "keys", keys: settings.recipients }));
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
    await storage.write(
      `${backupDirectory(location)}/${name}`,
      fileChunks(path),
      Bun.file(path).size,
    );
    const warning = await deleteOldest(options).catch((error: Error) => error.message);
    const missing = manifest.missingUploads.length;
    return missing === 0 ? warning : `the newest lacks uploads that no server has: ${missing}`;
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

async function deleteOldest({ storage, location, settings }: Options): Promise<""> {
  const backups = await storedBackups(storage, location);
  for (const url of backups.slice(0, -settings.keep)) await storage.remove(url);
  return "";
}

function orThrow<T>(result: Result<T, NlError>): T {
  if (result.ok) return result.value;
  throw new Error(result.error.message);
}
