import { type Backup, isEncrypted, openBackupFile } from "../../engine/offline/backup-file.ts";
import { readSnapshotFile, type SavedSnapshot } from "../../engine/offline/snapshot-file.ts";
import type { Invocation } from "../cli/invocation.ts";
import { orFail } from "../cli/nl-failure.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { World } from "../cli/world.ts";
import { decryptionKey } from "./backup-key.ts";

type Saved = SavedSnapshot & { readonly backup: Backup | null };

/** Obtains the key for the command's file, and returns the function that reads the file. */
export async function savedFileReader(
  invocation: Invocation,
  world: World,
): Promise<() => Promise<Saved>> {
  const path = invocation.first();
  const isBackup = await isEncrypted(path);
  const key = await decryptionKey(invocation, world);
  if (key === null) {
    if (!isBackup) return async () => ({ ...orFail(await readSnapshotFile(path)), backup: null });
    throw new UsageError(
      `${path} is an encrypted backup`,
      "specify --passphrase-file FILE (- to type it), or --identity FILE",
    );
  }
  if (!isBackup) {
    throw new UsageError(
      `${path} is not an encrypted backup`,
      "for a plain snapshot, omit --passphrase-file and --identity",
    );
  }
  return async () => {
    const backup = orFail(await openBackupFile(path, key));
    return { ...backup.saved, backup };
  };
}
