import { X509Certificate } from "node:crypto";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { err, ok, type Result } from "../lib/result.ts";
import { failWith, type NlError, nlError } from "../model/error-code.ts";
import type { NodeId } from "../model/ids.ts";
import type { FileFinding } from "../offline/examine-node.ts";
import type { DiskSpace } from "../platform/disk-space.ts";
import type { StorageError } from "../platform/log-store.ts";
import type { Logger } from "../platform/logger.ts";
import type { SnapshotMeta } from "../raft/types.ts";
import {
  type CertificateFileError,
  certificateDirectory,
  loadAuthority,
  loadNodeIdentity,
  type TlsIdentity,
} from "../security/certificates/certificate-files.ts";
import { identify } from "../security/identity.ts";
import { readIdentity } from "../storage/data-directory.ts";
import { AMPLE_DISK, DiskWatch, releaseBallastWhenFull } from "../storage/disk/disk-watch.ts";
import { SnapshotFiles } from "../storage/snapshots/snapshot-files.ts";
import { WorkerLogStore } from "../storage/worker-log-store.ts";
import { bunClock, bunTimers } from "./bun-platform.ts";
import { readNodeAddresses } from "./node-addresses.ts";
import type { NodeParts } from "./server.ts";
import { storageStartError } from "./storage-error.ts";

const CA_KEY = "ca-key.pem";

type Opened = Pick<
  NodeParts,
  "identity" | "rpcAddress" | "httpAddress" | "directory" | "tls" | "logStore" | "snapshots"
>;

/** Reads a node's identity, addresses, keys and log from its directory. */
export async function openNode(directory: string): Promise<Result<Opened, NlError>> {
  const opened = await openWorker(directory);
  if (!opened.ok) return opened;
  const { clusterId, nodeId } = opened.value.identity;
  return ok({
    ...opened.value,
    logStore: new WorkerLogStore({ directory, expected: { clusterId, nodeId } }),
    snapshots: new SnapshotFiles(join(directory, "snapshots")),
  });
}

/** The same for a worker node, which has no log. */
export async function openWorker(
  directory: string,
): Promise<Result<Omit<Opened, "logStore" | "snapshots">, NlError>> {
  releaseBallastWhenFull(directory);
  const identity = readIdentity(directory);
  if (!identity.ok) return err(storageStartError(identity.error));
  const addresses = readNodeAddresses(directory);
  if (!addresses.ok) return addresses;
  const tls = await loadCertificates(directory);
  if (!tls.ok) return tls;
  const { clusterId, nodeId } = identity.value;
  if (!names(tls.value, clusterId, nodeId)) return err(foreignData(directory, identity.value));
  return ok({
    identity: identity.value,
    ...addresses.value,
    directory,
    tls: tls.value,
  });
}

/** Also checks the CA key, if present. Damage would otherwise go unnoticed until a node joins. */
async function loadCertificates(directory: string): Promise<Result<TlsIdentity, NlError>> {
  const certificates = certificateDirectory(directory);
  const now = bunClock().now();
  const tls = await loadNodeIdentity(certificates, now);
  if (!tls.ok) return err(certificateRejection(tls.error));
  if (!existsSync(join(certificates, CA_KEY))) return tls;
  const authority = await loadAuthority(certificates, now);
  if (authority.ok) return tls;
  const what = `${join(certificates, CA_KEY)} is not the key of this cluster's CA`;
  return failWith("refused", what, "all servers have the same key: copy it from another server");
}

/** Checks the files next to a node's data, without changing them. */
export async function checkSettings(directory: string): Promise<readonly FileFinding[]> {
  const addresses = readNodeAddresses(directory);
  const tls = await loadCertificates(directory);
  return [
    finding("node.json", addresses.ok ? null : addresses.error),
    finding("certs", tls.ok ? null : tls.error),
  ];
}

const finding = (file: string, error: NlError | null): FileFinding => ({
  file,
  state: error === null ? "whole" : "damaged",
  detail: error === null ? "intact" : `${error.message} (${error.hint})`,
});

/** Monitors the node's free disk space. Null for an in-memory node. */
export function diskOf(options: {
  readonly directory: string | null;
  readonly minFreeBytes: () => number;
  readonly logger: Logger;
}): DiskSpace {
  const { directory, minFreeBytes, logger } = options;
  if (directory === null) return AMPLE_DISK;
  return new DiskWatch({ directory, minFreeBytes, timers: bunTimers(), logger });
}

/** The data and the certificate must belong to the same node, or one of them was moved here. */
function names(tls: TlsIdentity, clusterId: string, nodeId: NodeId): boolean {
  const certificate = new X509Certificate(tls.certificatePem);
  const named = identify(certificate.raw, clusterId);
  return named.ok && named.value.kind === "node" && named.value.nodeId === nodeId;
}

const foreignData = (directory: string, owner: { clusterId: string; nodeId: NodeId }): NlError =>
  nlError(
    "refused",
    `${directory} contains the data of ${owner.nodeId} in cluster ${owner.clusterId}, but the ` +
      "certificate of another node",
    "nothing was changed: move the data back to its own node",
  );

/** Reads which node a directory belongs to, without changing anything. */
export function directoryOwner(directory: string): Result<Opened["identity"], NlError> {
  const identity = readIdentity(directory);
  return identity.ok ? identity : failWith("refused", identity.error.detail);
}

/** Opens the node with an in-memory log and snapshots. */
export async function openEphemeralNode(directory: string): Promise<Result<Opened, NlError>> {
  const opened = await openNode(directory);
  if (!opened.ok) return opened;
  const { MemoryLogStore } = await import("../storage/memory-log-store.ts");
  const { MemorySnapshots, snapshotMemory } = await import(
    "../storage/snapshots/memory-snapshots.ts"
  );
  const booted = await bootOnce(opened.value.logStore);
  if (!booted.ok) return booted;
  const snapshot = booted.value;
  const bytes = await readWhole(opened.value.snapshots, snapshot);
  if (!bytes.ok) return bytes;
  const timers = bunTimers();
  return ok({
    ...opened.value,
    logStore: new MemoryLogStore({ timers, snapshot }),
    snapshots: new MemorySnapshots(timers, snapshotMemory([[snapshot.id, bytes.value]])),
  });
}

async function readWhole(
  snapshots: NodeParts["snapshots"],
  snapshot: SnapshotMeta,
): Promise<Result<Uint8Array, NlError>> {
  const read = await new Promise<Result<Uint8Array, StorageError>>((done) =>
    snapshots.readChunk(snapshot, 0, snapshot.bytes, done),
  );
  return read.ok ? read : failWith("refused", read.error.detail, "nothing was changed");
}

/** Reads the record of the initial snapshot, then closes the log. */
async function bootOnce(logStore: NodeParts["logStore"]) {
  const boot = await new Promise<Parameters<Parameters<typeof logStore.boot>[0]>[0]>((done) =>
    logStore.boot(done),
  );
  await new Promise<void>((done) => logStore.close(() => done()));
  if (!boot.ok) return failWith("refused", boot.error.detail);
  const { snapshot } = boot.value;
  return snapshot === null ? failWith("refused", "the node has no initial snapshot") : ok(snapshot);
}

function certificateRejection(error: CertificateFileError): NlError {
  const why = {
    unreadable: "cannot be read",
    malformed: "is not a certificate issued by nl",
    expired: "has expired",
    "key-mismatch": "does not match its key",
    "other-authority": "is signed by another CA",
  }[error.kind];
  const hint =
    "ca.pem is the same on every server: copy it from another one. The node's own certificate " +
    "and key have no copy: run nl cluster leave, then join again";
  return nlError("refused", `${error.path} ${why}`, hint);
}
