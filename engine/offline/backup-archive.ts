import { z } from "zod";
import { readTar, TarError, type TarMember } from "../blobs/formats/read-tar.ts";
import { TAR_END_BYTES } from "../lib/files/tar-header.ts";
import { err, ok, type Result } from "../lib/result.ts";
import {
  BACKUP_ENTRIES,
  BACKUP_FORMAT,
  type BackupManifest,
  type GivenSettings,
  isGivenSettings,
} from "../model/wire/backup-manifest.ts";
import type { UploadChunk } from "../platform/upload-store.ts";
import { Digest } from "../storage/snapshots/snapshot-bytes.ts";

/** The archive of a complete backup, read as far as its uploads. */
export type BackupArchive<S> = {
  readonly manifest: BackupManifest;
  readonly authority: { readonly certificatePem: string; readonly keyPem: string };
  readonly saved: S;
  /** Reads and verifies the rest, once. Only its success proves that the archive is complete. */
  readUploads(onChunk?: (chunk: UploadChunk) => Promise<void>): Promise<Result<void, string>>;
};

type Members = AsyncIterator<TarMember, number>;

const TEXT_BYTES_MAX = 64 * 1024 * 1024;

const HASHES = z.array(z.string().regex(/^[0-9a-f]{64}$/));

/** Node ids become file names. */
const MANIFEST = z.object({
  format: z.literal(BACKUP_FORMAT),
  nodes: z.array(
    z.object({
      id: z.string().regex(/^\w[\w.-]*$/),
      isServer: z.boolean(),
      settings: z.custom<GivenSettings>(isGivenSettings).nullable(),
      contents: z.record(z.string(), z.string()).optional(),
    }),
  ),
  uploads: HASHES,
  uploadCount: z.number().optional(),
  missingUploads: HASHES,
});

/** Reads the format of `engine/model/wire/backup-manifest.ts`. The error describes the damage. */
export async function readBackupArchive<S>(
  chunks: AsyncIterable<Uint8Array>,
  readSnapshot: (chunks: AsyncIterable<Uint8Array>) => Promise<Result<S, string>>,
): Promise<Result<BackupArchive<S>, string>> {
  const members = readTar(chunks);
  const json = await readText(members, BACKUP_ENTRIES.manifest);
  if (!json.ok) return err("it is not a backup that nl saved");
  const manifest = parseManifest(json.value);
  if (!manifest.ok) return manifest;
  const certificates = await readText(members, BACKUP_ENTRIES.certificates);
  if (!certificates.ok) return certificates;
  const keys = await readText(members, BACKUP_ENTRIES.keys);
  if (!keys.ok) return keys;
  const saved = await readEntry(members, BACKUP_ENTRIES.snapshot, readSnapshot);
  if (!saved.ok) return saved;
  return ok({
    manifest: manifest.value,
    authority: { certificatePem: certificates.value, keyPem: keys.value },
    saved: saved.value,
    readUploads: (onChunk = async () => {}) => readUploads(members, manifest.value, onChunk),
  });
}

function parseManifest(json: string): Result<BackupManifest, string> {
  try {
    const value: unknown = JSON.parse(json);
    const parsed = MANIFEST.safeParse(value);
    if (parsed.success) return ok(parsed.data);
    const isNewer = Object(value).format > BACKUP_FORMAT;
    return err(isNewer ? "its format is newer than this version reads: upgrade nl" : BAD_MANIFEST);
  } catch {
    return err(BAD_MANIFEST);
  }
}

const BAD_MANIFEST = `it is damaged: ${BACKUP_ENTRIES.manifest} is invalid`;

async function readUploads(
  members: Members,
  { uploads }: BackupManifest,
  onChunk: (chunk: UploadChunk) => Promise<void>,
): Promise<Result<void, string>> {
  for (const hash of uploads) {
    const read = await readEntry(
      members,
      BACKUP_ENTRIES.upload(hash),
      async (chunks, totalBytes) => {
        const digest = new Digest();
        if (totalBytes === 0)
          await onChunk({ hash, totalBytes, offset: 0, data: new Uint8Array() });
        for await (const data of chunks) {
          await onChunk({ hash, totalBytes, offset: digest.bytes, data });
          digest.update(data);
        }
        return digest.sha256() === hash ? ok(undefined) : err(`upload ${hash} is damaged`);
      },
    );
    if (!read.ok) return read;
  }
  // Asking for another member reads to the end, where age detects a truncated file.
  return unlessDamaged(async () =>
    (await members.next()).value === TAR_END_BYTES
      ? ok(undefined)
      : err("it is damaged at its end"),
  );
}

const readText = (members: Members, name: string): Promise<Result<string, string>> =>
  readEntry(members, name, async (chunks, bytes) =>
    bytes > TEXT_BYTES_MAX
      ? err(`it is damaged: ${name} is too large`)
      : ok(Buffer.concat(await Array.fromAsync(chunks)).toString()),
  );

/** The next entry must be `name`. `read` consumes its content. */
function readEntry<T>(
  members: Members,
  name: string,
  read: (chunks: AsyncIterable<Uint8Array>, bytes: number) => Promise<Result<T, string>>,
): Promise<Result<T, string>> {
  return unlessDamaged(async () => {
    const next = await members.next();
    if (next.done || next.value.name.toString() !== name)
      return err(`it is damaged: ${name} is missing`);
    return read(next.value.content(), next.value.sizeBytes);
  });
}

const unlessDamaged = <T>(read: () => Promise<Result<T, string>>): Promise<Result<T, string>> =>
  read().catch((cause: unknown) => {
    if (cause instanceof TarError) return err("it is damaged or incomplete");
    throw cause;
  });
