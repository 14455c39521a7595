import { join } from "node:path";
import { ok, type Result } from "../lib/result.ts";
import { blobHash } from "../model/blobs/blob-id.ts";
import { failWith, type NlError } from "../model/error-code.ts";
import { NOBODY, type NodeId } from "../model/ids.ts";
import { UPLOADS_DIRECTORY } from "../model/node/host-directories.ts";
import type { Backup } from "../offline/backup-file.ts";
import type { SavedSnapshot } from "../offline/snapshot-file.ts";
import type { UploadStore } from "../platform/upload-store.ts";
import {
  isOwnerRestricted,
  pauseSchedules,
  SCHEDULE,
  undecidedInstant,
} from "../schedules/node-restore.ts";
import { certificatesIn, isPair, keysIn } from "../security/certificates/certificate-files.ts";
import { type Authority, madeAt } from "../security/certificates/certificates.ts";
import { ownerRights } from "../state/access/owner-rights.ts";
import { BLOB } from "../state/blobs/blob.ts";
import { objectStoreOf } from "../state/blobs/object-store.ts";
import { wasRemoved } from "../state/cluster/worker-names.ts";
import type { ClusterView } from "../state/cluster-state.ts";
import type { Bootstrap } from "../state/command.ts";
import type { ClusterState } from "../state/create-state.ts";
import { decodeSpec } from "../state/jobs/spec-codec.ts";
import { NOTIFICATION } from "../state/notifications/notification.ts";
import { readNextToBackup } from "../state/snapshot/restore-objects.ts";
import { restoreState } from "../state/snapshot/restore-state.ts";
import {
  type RestoredJob,
  restoredJobs,
  type SuspendedWork,
  suspendAll,
} from "../state/snapshot/suspend-work.ts";
import { neededUploads } from "../state/uploads/pinned-uploads.ts";
import { archivesOf } from "../state/uploads/upload-list.ts";
import { UploadFiles } from "../storage/job-data/upload-files.ts";

/** What a new cluster starts from. Its state is consumed. */
export type RestoreSource = SavedSnapshot & {
  /** Null for a plain snapshot. A complete backup keeps the cluster's id, CA and users. */
  readonly backup: Backup | null;
  /** Where in object storage the backup was read; absent for a local file. */
  readonly backupUrl?: string;
  /** Decrypts the secrets of a plain snapshot; null: they are dropped. */
  readonly caKeyPem: string | null;
  /** Returns further files for the cluster's directory, by relative path. */
  readonly onRestored: (
    report: RestoreReport,
    nodeIds: readonly string[],
  ) => Readonly<Record<string, string>>;
};

export type RestoreReport = {
  readonly clusterId: string;
  /** The first log index of the restored cluster. */
  readonly index: number;
  /** The user name in the new administrator certificate. */
  readonly user: string;
  readonly jobs: readonly RestoredJob[];
  readonly suspended: SuspendedWork;
  /** Paused and not in `suspended`: their owners were disabled or demoted. */
  readonly restrictedSchedules: readonly string[];
  /** Suspended schedules that were due after the snapshot, and may have run in the old cluster. */
  readonly overdueSchedules: readonly string[];
  /** The host names that the `here` steps of each schedule are bound to. */
  readonly boundSchedules: readonly { readonly name: string; readonly machine: string }[];
  readonly missingUploads: number;
  /** The directories in object storage from which job data is restored. */
  readonly dataLocations: readonly string[];
  readonly droppedNotifications: number;
};

/** Builds the first state of a restored cluster, and decides what may start in it. */
export function restoreCluster(
  { state: saved, backup, backupUrl }: RestoreSource,
  { bootstrap, user }: { readonly bootstrap: Bootstrap; readonly user: string },
): { readonly state: ClusterState; readonly report: RestoreReport } {
  const droppedNotifications = saved.records(NOTIFICATION).size;
  const uploads = new Set(backup?.manifest.uploads);
  const state = restoreState(saved, bootstrap, uploads);
  if (backupUrl !== undefined) readNextToBackup(state, backupUrl);
  // A plain restore has no user records, so only its administrator is known to be allowed.
  const restrictedSchedules =
    backup === null ? pauseSchedules(state, (one) => isOwnerRestricted(saved, one)).schedules : [];
  const suspended =
    backup === null
      ? {
          ...pauseSchedules(state, ({ principal }) => principal !== `user/${user}`),
          orderedJobs: [],
          jobs: [],
        }
      : suspendAll(state);
  const isOverdue = (name: string): boolean => {
    const schedule = state.records(SCHEDULE).get(name);
    return ((schedule && undecidedInstant(schedule)) ?? Number.POSITIVE_INFINITY) <= bootstrap.at;
  };
  const report = {
    clusterId: state.clusterId,
    index: state.appliedIndex,
    user: backup === null ? user : adminName(state, user),
    jobs: restoredJobs(state),
    suspended,
    restrictedSchedules,
    overdueSchedules: suspended.schedules.filter(isOverdue),
    boundSchedules: boundSchedules(state),
    missingUploads: [...neededUploads(state)].filter((hash) =>
      archivesOf(state, hash).some(
        (id) => !uploads.has(blobHash(id)) && !state.records(BLOB).has(id),
      ),
    ).length,
    dataLocations: objectStoreOf(state)?.formerLocations ?? [],
    droppedNotifications,
  };
  return { state, report };
}

function boundSchedules(view: ClusterView): RestoreReport["boundSchedules"] {
  return [...view.upward.schedules(view).values()].flatMap(({ id: name, jobs }) => {
    const specs = jobs
      .map(({ spec }) => decodeSpec(spec))
      .flatMap((one) => (one.ok ? one.value : []));
    const machines = specs.flatMap(({ here, machine }) => (here && machine ? machine : []));
    return [...new Set(machines)].map((machine) => ({ name, machine }));
  });
}

/** A user record overrides a certificate's role, so a disabled or demoted name would be locked out. */
function adminName(view: ClusterView, wanted: string): string {
  let name = wanted;
  for (let n = 1; !ownerRights(view, `user/${name}`).mayBeAdmin; n++) name = `restore-admin-${n}`;
  return name;
}

/**
 * The CA that issues the restored cluster's first certificates. During a rotation that is the old one,
 * because users who have not renewed yet trust no other.
 */
export function authorityOf(
  { authority, saved: { state } }: Backup,
  servers: readonly NodeId[],
): Result<Authority, NlError> {
  // The worker's certificate is still valid, and the node table decides who is a server.
  const worker = servers.find((id) => {
    const known = state.nodes.get(id) ?? state.formerNodes.get(id);
    return known === undefined ? wasRemoved(state, id) : known.peerId === NOBODY;
  });
  if (worker !== undefined) {
    const message = `${worker} was a worker node, so a restored server cannot have that name`;
    return failWith("invalid_argument", message, "choose other names: --node ID=HOST:PORT");
  }
  const [certificatePem = ""] = certificatesIn(authority.certificatePem).toSorted(
    (a, b) => madeAt({ certificatePem: a }) - madeAt({ certificatePem: b }),
  );
  const keyPem = keysIn(authority.keyPem).find((key) => isPair({ certificatePem, keyPem: key }));
  if (keyPem !== undefined) return ok({ clusterId: state.clusterId, certificatePem, keyPem });
  return failWith("refused", "the backup has no key for its CA", "restore another backup");
}

/** Stores the backup's uploads on every server, and verifies the rest of the backup. */
export async function restoreUploads(
  backup: Backup,
  nodeDirectories: readonly string[],
): Promise<Result<void, NlError>> {
  const hashes = new Set(backup.manifest.uploads);
  const stores: readonly UploadStore[] = nodeDirectories.map(
    (directory) => new UploadFiles(join(directory, UPLOADS_DIRECTORY), () => hashes),
  );
  const failures: NlError[] = [];
  const read = await backup.readUploads(async (chunk) => {
    if (failures.length > 0) return;
    for (const stored of await Promise.all(stores.map((store) => store.put(chunk)))) {
      if (!stored.ok) failures.push(stored.error);
    }
  });
  const [failure] = failures;
  if (!read.ok || failure === undefined) return read;
  return failWith("refused", failure.message, "nothing was created");
}
