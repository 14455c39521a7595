import type * as wire from "../../../proto/gen/nl/v1/blobs.ts";
import type { Holder } from "../../model/blobs/blob-id.ts";
import type { BlobOrders, BlobReport } from "../../model/blobs/blob-sync.ts";
import type { BlobLocation, ManifestAnswer } from "../../model/blobs/manifest.ts";
import type { AttemptId, Index, NodeId } from "../../model/ids.ts";
import {
  changesFromWire,
  changesToWire,
  parseBlobId,
  storedFromWire,
} from "../../state/blobs/record-blobs.ts";
import { parseEnum } from "../../state/parse-enum.ts";

/** The messages of the `Blobs` service. Every function that reads one throws if it is invalid. */

export const reportToWire = (nodeId: NodeId, report: BlobReport): wire.SyncBlobsRequest => ({
  ...report,
  nodeId,
  changes: changesToWire(report.changes),
  checks: [...report.checks],
  failed: [...report.failed],
  busySources: [...(report.busySources ?? [])],
  space: report.space,
  suspects: [...report.suspects],
  unreadable: [...report.unreadable],
  damaged: [...report.damaged],
});

export function reportFromWire(request: wire.SyncBlobsRequest): BlobReport {
  if (request.changes === undefined) throw new Error("the report has no holder");
  return {
    ...request,
    changes: changesFromWire(request.changes),
    checks: request.checks.map(storedFromWire),
    largeCopy: request.largeCopy === undefined ? undefined : parseBlobId(request.largeCopy),
    busySources: request.busySources as Holder[],
    failed: request.failed.map(parseBlobId),
    suspects: request.suspects.map(({ id, holder }) => ({
      id: parseBlobId(id),
      holder: holder as Holder,
    })),
    unreadable: request.unreadable.map(parseBlobId),
    damaged: request.damaged.map(parseBlobId),
    audit: parseEnum(["", "start", "continue"] as const, request.audit),
    seenIndex: request.seenIndex as Index,
  };
}

export function ordersToWire(orders: BlobOrders): wire.SyncBlobsResponse {
  const addresses = new Addresses();
  return {
    ...orders,
    remove: [...orders.remove],
    cached: [...orders.cached],
    excerpts: [...orders.excerpts],
    copies: orders.copies.map((location) => addresses.write(location)),
    verify: [...orders.verify],
    deleted: [...orders.deleted],
    expected: [...orders.expected],
    nodes: addresses.nodes(),
  };
}

export function ordersFromWire(response: wire.SyncBlobsResponse): BlobOrders {
  const addresses = new Addresses(response.nodes);
  return {
    ...response,
    index: response.index as Index,
    remove: response.remove.map(parseBlobId),
    cached: response.cached.map(parseBlobId),
    excerpts: response.excerpts.map(({ id, attemptId }) => ({
      id: parseBlobId(id),
      attemptId: attemptId as AttemptId,
    })),
    copies: response.copies.map((location) => addresses.read(location)),
    verify: response.verify.map(parseBlobId),
    deleted: response.deleted.map(parseBlobId),
    expected: response.expected.map(parseBlobId),
  };
}

export function manifestToWire(answer: ManifestAnswer): wire.GetInputsResponse {
  if (answer.status !== "ready")
    return { ...answer, upload: undefined, archives: [], inputs: [], nodes: [], isLastTry: false };
  const addresses = new Addresses();
  const write = (location: BlobLocation | null) =>
    location ? addresses.write(location) : undefined;
  const { upload, archives = [], inputs, isLastTry, uploadFailure = "" } = answer.manifest;
  return {
    status: "ready",
    detail: uploadFailure,
    upload: write(upload),
    archives: archives.map((archive) => addresses.write(archive)),
    inputs: inputs.map((input) => ({
      ...input,
      stdout: input.stdout,
      parts: input.parts.map((part) => ({ ...part, files: write(part.files) })),
    })),
    isLastTry,
    nodes: addresses.nodes(),
  };
}

export function manifestFromWire(response: wire.GetInputsResponse): ManifestAnswer {
  const status = parseEnum(
    ["ready", "pending", "unavailable", "missing"] as const,
    response.status,
  );
  if (status !== "ready") return { status, detail: response.detail };
  const addresses = new Addresses(response.nodes);
  const read = (location?: wire.BlobLocation) => (location ? addresses.read(location) : null);
  const inputs = response.inputs.map((input) => ({
    ...input,
    parts: input.parts.map((part) => ({ ...part, files: read(part.files) })),
  }));
  const { upload, isLastTry, detail: uploadFailure } = response;
  const manifest = { upload: read(upload), inputs, isLastTry, uploadFailure };
  const archives = response.archives.map((archive) => addresses.read(archive));
  return { status, manifest: archives.length === 0 ? manifest : { ...manifest, archives } };
}

/** Each address is sent once, however many blobs its node holds. */
class Addresses {
  readonly #byNode: Map<string, string>;

  constructor(nodes: readonly wire.BlobNode[] = []) {
    this.#byNode = new Map(nodes.map(({ nodeId, address }) => [nodeId, address]));
  }

  nodes(): wire.BlobNode[] {
    return [...this.#byNode].map(([nodeId, address]) => ({ nodeId, address }));
  }

  write({ id, sizeBytes, sources }: BlobLocation): wire.BlobLocation {
    for (const { nodeId, address } of sources) this.#byNode.set(nodeId, address);
    return { id, sizeBytes, holders: sources.map(({ nodeId }) => nodeId) };
  }

  read({ id, sizeBytes, holders }: wire.BlobLocation): BlobLocation {
    const sourceOf = (one: string) => ({
      nodeId: one as Holder,
      address: this.#byNode.get(one) ?? "",
    });
    return { id: parseBlobId(id), sizeBytes, sources: holders.map(sourceOf) };
  }
}
