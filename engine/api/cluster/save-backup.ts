import { type BackupChunk, ClusterService } from "../../../proto/gen/nl/v1/cluster.ts";
import { UpkeepService } from "../../../proto/gen/nl/v1/upkeep.ts";
import { asBuffer } from "../../lib/bytes/as-buffer.ts";
import { paddingAfter, TAR_END_BYTES, tarHeader } from "../../lib/files/tar-header.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError, nlError } from "../../model/error-code.ts";
import { settingContents } from "../../model/node/shared-settings.ts";
import {
  BACKUP_ENTRIES,
  BACKUP_FORMAT,
  type BackupManifest,
  type BackupNode,
} from "../../model/wire/backup-manifest.ts";
import { encodeSnapshotHead } from "../../model/wire/snapshot-head.ts";
import type { HeldSnapshot } from "../../replica/snapshots/snapshot-holds.ts";
import type { NodeRecord } from "../../state/cluster-state.ts";
import { uploadsToBackUp } from "../../state/snapshot/lost-outputs.ts";
import { pinnedUploads } from "../../state/uploads/pinned-uploads.ts";
import { archiveHashes } from "../../state/uploads/upload-list.ts";
import { isRenewable } from "../access/credential-grant.ts";
import { parseSettings } from "../nodes/read-settings.ts";
import { isWorker } from "../nodes/renew-worker.ts";
import { noteRejection } from "../pipeline/admit-caller.ts";
import { asThisNode, callOneNode } from "../pipeline/call-node.ts";
import type { Reader } from "../pipeline/caller.ts";
import { authorOf, type Caller, nodeCaller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { fetchUpload } from "../uploads/uploads.ts";
import { headOf, holdSnapshot, snapshotBytes } from "./save-snapshot.ts";

type Bytes = Iterable<Result<Uint8Array, NlError>> | AsyncIterable<Result<Uint8Array, NlError>>;
type Entry = { readonly name: string; readonly size: number; readonly content: Bytes };
type Contents = {
  readonly held: HeldSnapshot;
  readonly needed: ReturnType<typeof uploadsToBackUp>;
};

/** Fewer than there are channels to other nodes. */
const NODES_PER_BATCH = 16;
/** The deadline of the calls to other nodes. */
const TIMED_BACKUP_MILLIS = 600_000;
const TEXT_CHUNK_BYTES = 256 * 1024;

/**
 * Streams the archive of a complete backup (`backup-manifest.ts`). The client encrypts it, so that
 * no node ever sees a passphrase.
 */
export async function* saveBackup(
  context: ApiContext,
  caller: Reader,
): AsyncGenerator<Result<BackupChunk, NlError>> {
  // The CA key creates any credential, so it goes only to a caller who can already do that.
  if (caller.credential === null || !isRenewable(context, caller.credential)) {
    noteRejection(context, caller, { path: ClusterService.saveBackup.path, rejection: TOO_WEAK });
    return yield err(TOO_WEAK);
  }
  yield* archiveOf(context, caller, "export a backup with the CA key");
}

/** The archive for the node's own timer, which encrypts it. No call reaches this. */
export function saveTimedBackup(context: ApiContext, signal: AbortSignal) {
  const deadlineMillis = context.platform.clock.monotonicMillis() + TIMED_BACKUP_MILLIS;
  const caller = nodeCaller(context.nodeId, deadlineMillis, signal);
  return archiveOf(context, caller, "save an encrypted backup to object storage");
}

async function* archiveOf(
  context: ApiContext,
  caller: Reader,
  what: string,
): AsyncGenerator<Result<BackupChunk, NlError>> {
  // Jobs may finish while the snapshot is written, and it may still list them as unfinished.
  const neededBefore = uploadsToBackUp(context.replica.view);
  const held = await holdSnapshot(context, caller);
  if (!held.ok) return yield held;
  try {
    const needed = new Map([...neededBefore, ...uploadsToBackUp(context.replica.view)]);
    const entries = await backupEntries(context, caller, { held: held.value, needed });
    if (!entries.ok) return yield entries;
    context.onAudit({ by: authorOf(caller.principal), what });
    for await (const chunk of tarOf(entries.value, context.platform.clock.now())) {
      if (caller.signal.aborted) return;
      if (!chunk.ok) return yield chunk;
      if (chunk.value.length > 0) yield ok({ data: asBuffer(chunk.value) });
    }
  } finally {
    held.value.release();
  }
}

const TOO_WEAK = nlError(
  "forbidden",
  "a complete backup contains the CA key, so a token or login cannot save one",
  "use an administrator's certificate from nl certs issue, or save a plain snapshot",
);

async function backupEntries(
  context: ApiContext,
  caller: Caller,
  { held, needed }: Contents,
): Promise<Result<readonly Entry[], NlError>> {
  const authorities = await context.certificates.authorities();
  const keys = await context.certificates.authorityKeys();
  if (!authorities.ok || !keys.ok) {
    const message = `node ${context.nodeId} cannot read the key of the cluster's CA`;
    return failWith("refused", message, "use another server: --addr HOST:PORT");
  }
  const wanted = new Map([...uploadsForUndo(context), ...needed]);
  const hashes = new Set(wanted.values().flatMap((archives) => archives.values()));
  const uploads = await uploadEntries(context, hashes);
  const missing = [...needed].filter(([, archives]) => !archives.isSubsetOf(uploads));
  const manifest: BackupManifest = {
    format: BACKUP_FORMAT,
    nodes: await nodesOf(context, caller),
    uploads: [...uploads.keys()],
    uploadCount: [...wanted.values()].filter((archives) => archives.isSubsetOf(uploads)).length,
    missingUploads: missing.map(([hash]) => hash),
  };
  const certificates = authorities.value.map(({ certificatePem }) => certificatePem).join("");
  return ok([
    textEntry(BACKUP_ENTRIES.manifest, `${JSON.stringify(manifest, null, 2)}\n`),
    textEntry(BACKUP_ENTRIES.certificates, certificates),
    textEntry(BACKUP_ENTRIES.keys, keys.value),
    snapshotEntry(held),
    ...uploads.values(),
  ]);
}

/** Only an undo needs some of these, so a backup is complete without one that is lost or about to expire. */
function uploadsForUndo({ replica }: ApiContext): Contents["needed"] {
  const { view } = replica;
  const hashes = pinnedUploads(view, replica.time() + TIMED_BACKUP_MILLIS);
  return new Map(hashes.values().map((hash) => [hash, archiveHashes(view, [hash])]));
}

/** The only part of a backup that knows where uploads are stored. Omits those that no server has. */
async function uploadEntries(
  context: ApiContext,
  hashes: ReadonlySet<string>,
): Promise<ReadonlyMap<string, Entry>> {
  const content = async function* (
    hash: string,
    size: number,
  ): AsyncGenerator<Result<Uint8Array, NlError>> {
    for (let offset = 0; offset < size;) {
      const chunk = await context.uploads.read(hash, offset);
      if (chunk === null || chunk.data.length === 0) {
        return yield failWith("refused", `upload ${hash} was removed meanwhile`, "save again");
      }
      offset += chunk.data.length;
      yield ok(chunk.data);
    }
  };
  const entries = new Map<string, Entry>();
  for (const hash of hashes) {
    await fetchUpload(context, hash);
    const size = (await context.uploads.read(hash, 0))?.totalBytes;
    if (size === undefined) continue;
    entries.set(hash, { name: BACKUP_ENTRIES.upload(hash), size, content: content(hash, size) });
  }
  return entries;
}

async function nodesOf(context: ApiContext, caller: Caller): Promise<readonly BackupNode[]> {
  const settingsOf = async (node: NodeRecord): Promise<Omit<BackupNode, "id" | "isServer">> => {
    if (node.id === context.nodeId) {
      const contents = settingContents(context.notifications());
      return { settings: context.givenSettings(), contents };
    }
    if (node.liveness === "lost") return { settings: null };
    const call = { node, rpc: UpkeepService.readSettings, request: {} };
    const answer = await callOneNode(context, asThisNode(context, caller), call);
    if (!answer.ok) return { settings: null };
    const { json, contents } = answer.value;
    return { settings: parseSettings(json), ...(!isWorker(node) && { contents }) };
  };
  const records = [...context.replica.view.commonNodes.values()];
  const nodes: BackupNode[] = [];
  for (let at = 0; at < records.length; at += NODES_PER_BATCH) {
    const batch = records.slice(at, at + NODES_PER_BATCH).map(async (node) => ({
      id: node.id,
      isServer: !isWorker(node),
      ...(await settingsOf(node)),
    }));
    nodes.push(...(await Promise.all(batch)));
  }
  return nodes;
}

function textEntry(name: string, text: string): Entry {
  const bytes = Buffer.from(text);
  const content = Array.from({ length: Math.ceil(bytes.length / TEXT_CHUNK_BYTES) }, (_, at) =>
    ok(bytes.subarray(at * TEXT_CHUNK_BYTES, (at + 1) * TEXT_CHUNK_BYTES)),
  );
  return { name, size: bytes.length, content };
}

function snapshotEntry(held: HeldSnapshot): Entry {
  const head = encodeSnapshotHead(headOf(held));
  const content = async function* () {
    yield ok(head);
    yield* snapshotBytes(held);
  };
  const size = head.length + held.snapshot.bytes;
  return { name: BACKUP_ENTRIES.snapshot, size, content: content() };
}

async function* tarOf(
  entries: readonly Entry[],
  modifiedMillis: number,
): AsyncGenerator<Result<Uint8Array, NlError>> {
  for (const { name, size, content } of entries) {
    const header = tarHeader({ name, size, link: "", isExecutable: false, modifiedMillis });
    for (const part of header) yield ok(part);
    yield* content;
    yield ok(Buffer.alloc(paddingAfter(size)));
  }
  yield ok(Buffer.alloc(TAR_END_BYTES));
}
