import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { downloadBackup } from "../../engine/node/object-store/download-backup.ts";
import { type Backup, isEncrypted, openBackupFile } from "../../engine/offline/backup-file.ts";
import { readSnapshotFile, type SavedSnapshot } from "../../engine/offline/snapshot-file.ts";
import { failOnErrors, mergeSettings } from "../agent/settings/merge-settings.ts";
import {
  readObjectUrl,
  readStoreAccess,
  STORE_ACCESS_ARGS,
} from "../agent/settings/object-store-flags.ts";
import { type Args, firstArgument, flagNames, givenFlag } from "../cli/args.ts";
import { orFail } from "../cli/nl-failure.ts";
import { exemptLoopbackFromProxy } from "../cli/process/loopback-proxy.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { World } from "../cli/world.ts";
import { type DECRYPT_ARGS, decryptionKey } from "./backup-key.ts";

type Saved = SavedSnapshot & { readonly backup: Backup | null; readonly backupUrl?: string };
type SavedArgs = Args<typeof DECRYPT_ARGS & typeof STORE_ACCESS_ARGS>;
type LocalFile = Pick<Saved, "backupUrl"> & { readonly path: string };

/** Obtains the key for the command's file, and returns the function that reads the file. */
export async function savedFileReader(
  args: SavedArgs,
  world: World,
): Promise<() => Promise<Saved>> {
  const name = firstArgument(args);
  const { path, ...origin } = await localFile(args, world);
  const isBackup = await isEncrypted(path);
  const key = await decryptionKey(args, world);
  if (key === null) {
    if (!isBackup) return async () => ({ ...orFail(await readSnapshotFile(path)), backup: null });
    throw new UsageError(
      `${name} is an encrypted backup`,
      "specify --passphrase-file FILE (- to type it), or --identity FILE",
    );
  }
  if (!isBackup) {
    throw new UsageError(
      `${name} is not an encrypted backup`,
      "for a plain snapshot, omit --passphrase-file and --identity",
    );
  }
  return async () => {
    const backup = orFail(await openBackupFile(path, key, name));
    return { ...backup.saved, ...origin, backup };
  };
}

/** Downloads a backup from object storage to a file that lasts as long as the command. */
async function localFile(args: SavedArgs, world: World): Promise<LocalFile> {
  const name = firstArgument(args);
  if (!name.startsWith("s3://")) {
    const flag = givenFlag(args, flagNames(STORE_ACCESS_ARGS));
    if (flag === undefined) return { path: name };
    throw new UsageError(`--${flag} requires an s3:// URL instead of a file`);
  }
  const url = readObjectUrl("the URL", name);
  const settings = await mergeSettings(args, world, Object.keys(STORE_ACCESS_ARGS));
  failOnErrors(settings.errors, world);
  const access = readStoreAccess(settings.args);
  exemptLoopbackFromProxy(process.env);
  const directory = mkdtempSync(join(tmpdir(), "nl-backup-"));
  process.once("exit", () => rmSync(directory, { recursive: true, force: true }));
  const path = join(directory, "backup.age");
  const backupUrl = orFail(await downloadBackup(url, { access, env: world.env, path }));
  world.err(`downloaded ${backupUrl}\n`);
  return { path, backupUrl };
}
