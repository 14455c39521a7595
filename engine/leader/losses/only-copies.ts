import { addToSet } from "../../lib/collections/set-map.ts";
import { OBJECT_STORE } from "../../model/blobs/blob-id.ts";
import type { NodeId } from "../../model/ids.ts";
import { BLOB, type BlobRecord } from "../../state/blobs/blob.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { sourceOf } from "../../state/jobs/job-source.ts";
import type { RetentionInput } from "../../state/jobs/retention.ts";
import { TEMPLATE } from "../../state/templates/template.ts";
import { uploadsOfTemplate } from "../../state/uploads/pinned-uploads.ts";
import { archivesOf } from "../../state/uploads/upload-list.ts";
import { jobOfBlob } from "../blobs/holdings.ts";
import { keptFilesTest } from "../blobs/spread-queue.ts";
import type { Machine, Machines } from "./machines.ts";

/** The names of the schedules or templates that depend on each machine. */
export type NamesByMachine = Map<Machine, Set<string>>;

/** The holders of an upload without a record are unknown, so nothing is reported about it. */
export const uploadRecords = (view: ClusterView, hashes: readonly string[]): BlobRecord[] =>
  hashes
    .flatMap((hash) => archivesOf(view, hash))
    .flatMap((id) => view.records(BLOB).get(id) ?? []);

export const isAvailable = (machines: Machines, blob: BlobRecord): boolean =>
  sourcesOf(machines, blob).some((id) => machines.isUp(id));

/** The machine without which no copy can be read, if there is one. */
export const onlyHolder = (machines: Machines, blob: BlobRecord): Machine | undefined =>
  machines.onlyOneWith(sourcesOf(machines, blob));

const sourcesOf = (machines: Machines, { holders }: BlobRecord): readonly NodeId[] =>
  holders.flatMap((holder) => (holder === OBJECT_STORE ? machines.storeReaders : holder));

export function templatesWithOneCopy(view: ClusterView, machines: Machines): NamesByMachine {
  const names: NamesByMachine = new Map();
  for (const { id, definition } of view.records(TEMPLATE).values()) {
    for (const blob of uploadRecords(view, uploadsOfTemplate(definition))) {
      const machine = onlyHolder(machines, blob);
      if (machine !== undefined) addToSet(names, machine, id);
    }
  }
  return names;
}

/** The schedules that keep a run whose files are on one machine. It examines every blob. */
export function keptFilesWithOneCopy(input: RetentionInput, machines: Machines): NamesByMachine {
  const { view } = input;
  const names: NamesByMachine = new Map();
  const isKept = keptFilesTest(input);
  for (const blob of view.records(BLOB).values()) {
    if (blob.content !== "files" || blob.sizeBytes === 0) continue;
    const machine = onlyHolder(machines, blob);
    const job = machine && jobOfBlob(view, blob);
    const source = job && sourceOf(job);
    if (!machine || !job || !source || names.get(machine)?.has(source.id)) continue;
    if (isKept(blob)) addToSet(names, machine, source.id);
  }
  return names;
}
