import type { Decrypter, Encrypter } from "age-encryption";
import { err, ok, type Result } from "../lib/result.ts";
import { failWith, type NlError, nlError } from "../model/error-code.ts";
import type { BackupManifest } from "../model/wire/backup-manifest.ts";
import type { SnapshotMeta } from "../raft/types.ts";
import { type BackupArchive, readBackupArchive } from "./backup-archive.ts";
import { ChunkReader, fileChunks } from "./chunk-reader.ts";
import { readSnapshot, type SavedSnapshot, unusableFile, verifySnapshot } from "./snapshot-file.ts";
import { writeWholeFile } from "./whole-file.ts";

/** `keys` are age recipients (public keys) for writing, and age identities for reading. */
export type BackupKey =
  | { readonly kind: "passphrase"; readonly passphrase: string }
  | { readonly kind: "keys"; readonly keys: readonly string[] };

export type Backup = Omit<BackupArchive<SavedSnapshot>, "readUploads"> & {
  readUploads(
    ...onChunk: Parameters<BackupArchive<SavedSnapshot>["readUploads"]>
  ): Promise<Result<void, NlError>>;
};

export type WrittenBackup = {
  readonly manifest: BackupManifest;
  readonly snapshot: SnapshotMeta;
};

const AGE_MAGIC = "age-encryption.org/";

/** Throws file system errors. */
export async function isEncrypted(path: string): Promise<boolean> {
  const start = await new ChunkReader(fileChunks(path)).read(AGE_MAGIC.length);
  return Buffer.from(start).toString() === AGE_MAGIC;
}

export async function createEncrypter(key: BackupKey): Promise<Result<Encrypter, NlError>> {
  const encrypter = new (await import("age-encryption")).Encrypter();
  try {
    if (key.kind === "passphrase") encrypter.setPassphrase(key.passphrase);
    else for (const recipient of key.keys) encrypter.addRecipient(recipient);
  } catch {
    // The value is not repeated: it may be a private key that was given by mistake.
    const hint = "a public key starts with age1; age-keygen -y FILE prints it";
    return failWith("invalid_argument", "a recipient is not an age public key", hint);
  }
  if (key.kind === "passphrase") return ok(encrypter);
  // The library compares the recipients only when it encrypts.
  return encrypter.encrypt("").then(
    () => ok(encrypter),
    () =>
      failWith(
        "invalid_argument",
        "the recipients have both post-quantum and classic keys, or a damaged key",
        "give valid keys of one kind; post-quantum keys start with age1pq1",
      ),
  );
}

/**
 * Encrypts the archive as it arrives, so no plaintext reaches the disk. The file appears only once it
 * is complete, verified and durable. Throws file system errors, and what `chunks` throws.
 */
export function writeBackupFile(
  path: string,
  options: {
    readonly chunks: AsyncIterable<Uint8Array>;
    readonly encrypter: Encrypter;
    readonly mayReplace: boolean;
  },
): Promise<Result<WrittenBackup, NlError>> {
  return writeWholeFile(path, options, async (append) => {
    const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>();
    const encrypted = await options.encrypter.encrypt(readable);
    const writing = encrypted.pipeTo(new WritableStream({ write: append }));
    const writer = writable.getWriter();
    const plaintext = async function* () {
      for await (const chunk of options.chunks) {
        await writer.write(chunk);
        yield chunk;
      }
    };
    const verifying = verifyArchive(plaintext()).finally(() => writer.close().catch(() => {}));
    const [verified] = await Promise.all([verifying, writing]);
    if (verified.ok) return verified;
    return failWith("refused", `the backup is unusable: ${verified.error}`, "save it again");
  });
}

async function verifyArchive(
  chunks: AsyncIterable<Uint8Array>,
): Promise<Result<WrittenBackup, string>> {
  const archive = await readBackupArchive(chunks, (snapshot) => verifySnapshot(snapshot));
  if (!archive.ok) return archive;
  const { manifest, saved: snapshot, readUploads } = archive.value;
  const rest = await readUploads();
  return rest.ok ? ok({ manifest, snapshot }) : rest;
}

/** Decrypts and verifies a backup as far as its uploads. Throws file system errors. */
export async function openBackupFile(
  path: string,
  key: BackupKey,
  name = path,
): Promise<Result<Backup, NlError>> {
  const decrypter = await createDecrypter(key);
  if (!decrypter.ok) return decrypter;
  const plaintext = await decrypter.value.decrypt(streamOf(fileChunks(path))).catch(() => null);
  if (plaintext === null) return err(wrongKey(name, key));
  let isAuthentic = true;
  const chunks = async function* () {
    try {
      yield* plaintext;
    } catch {
      isAuthentic = false;
    }
  };
  const checked = <T>(read: Result<T, string>): Result<T, NlError> => {
    if (!isAuthentic) return err(unusableFile(name, "it is damaged or incomplete"));
    return read.ok ? read : err(unusableFile(name, read.error));
  };
  const archive = checked(await readBackupArchive(chunks(), readSnapshot));
  if (!archive.ok) return archive;
  const { readUploads } = archive.value;
  return ok({ ...archive.value, readUploads: (onChunk) => readUploads(onChunk).then(checked) });
}

async function createDecrypter(key: BackupKey): Promise<Result<Decrypter, NlError>> {
  const decrypter = new (await import("age-encryption")).Decrypter();
  try {
    if (key.kind === "passphrase") decrypter.addPassphrase(key.passphrase);
    else for (const identity of key.keys) decrypter.addIdentity(identity);
    return ok(decrypter);
  } catch {
    const hint = "use the file that age-keygen wrote; its key starts with AGE-SECRET-KEY-";
    return failWith("invalid_argument", "the identity is not an age private key", hint);
  }
}

const streamOf = (chunks: AsyncIterator<Uint8Array>): ReadableStream<Uint8Array> =>
  new ReadableStream({
    async pull(controller) {
      const next = await chunks.next();
      if (next.done === true) controller.close();
      else controller.enqueue(next.value);
    },
  });

const wrongKey = (path: string, { kind }: BackupKey): NlError =>
  nlError(
    "refused",
    `cannot decrypt ${path}: wrong ${kind === "keys" ? "identity" : "passphrase"}, or a damaged header`,
    "a backup saved with --recipient needs --identity; one saved with --passphrase-file needs that passphrase",
  );
