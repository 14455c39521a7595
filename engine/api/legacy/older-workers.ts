import { pipeline, Readable } from "node:stream";
import { createGunzip } from "node:zlib";
import { unpackFiles } from "../../blobs/formats/files-pack.ts";
import type { Staged } from "../../blobs/input-stager.ts";
import type { LocalData } from "../../blobs/local-data.ts";
import { openPack } from "../../blobs/open-pack.ts";
import { isGzip, paddingAfter, TAR_END_BYTES, tarHeader } from "../../lib/files/tar-header.ts";
import { type BlobId, blobHash } from "../../model/blobs/blob-id.ts";
import type { StagedInputs } from "../../model/blobs/manifest.ts";
import { READ_BYTES_MAX } from "../../model/blobs/store-limits.ts";
import type { AttemptId } from "../../model/ids.ts";
import type { ArtifactChunk } from "../../platform/artifact-reader.ts";
import type { TaskRequest } from "../../platform/task-host.ts";
import { isFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import type { ApiContext } from "../pipeline/context.ts";

type Bundle = { request: TaskRequest | null; release: () => void };

/** A worker node below feature level 6 knows no manifests. It gets its inputs as one upload. */
export class OlderWorkers {
  readonly #bundles = new Map<AttemptId, Bundle>();

  /** Null until the upload is ready. The worker's next heartbeat asks again. */
  requestFor(context: ApiContext, request: TaskRequest): TaskRequest | null {
    const { attemptId } = request;
    if (!this.#bundles.has(attemptId)) {
      const bundle: Bundle = { request: null, release: () => {} };
      this.#bundles.set(attemptId, bundle);
      context.data.stager.stage(request, (staged) => {
        fill(context.data, bundle, { request, staged }).then(
          () => {
            // The attempt has finished meanwhile, and `prune` had nothing to release yet.
            if (this.#bundles.get(attemptId) !== bundle) bundle.release();
          },
          () => this.#bundles.delete(attemptId),
        );
      });
    }
    return this.#bundles.get(attemptId)?.request ?? null;
  }

  uploadOf(attemptId: AttemptId): string | undefined {
    return this.#bundles.get(attemptId)?.request?.spec.upload;
  }

  prune({ replica }: ApiContext): void {
    for (const [attemptId, { release }] of this.#bundles) {
      const attempt = replica.view.attempt(attemptId);
      if (attempt !== undefined && !isFinished(attempt)) continue;
      this.#bundles.delete(attemptId);
      release();
    }
  }
}

type Outcome = { readonly request: TaskRequest; readonly staged: Staged };

async function fill(data: LocalData, bundle: Bundle, { request, staged }: Outcome): Promise<void> {
  if (staged.kind === "missing") bundle.request = { ...request, missing: staged.detail };
  if (staged.kind === "missing") return;
  if (staged.kind !== "ready") throw new Error(staged.detail);
  const { inputs, ...ready } = staged.request;
  if (inputs === undefined) {
    Object.assign(bundle, { request: ready, release: staged.release });
    return;
  }
  const { id } = await data.bytes.write(archiveOf(data, inputs), "tar").finally(staged.release);
  data.keeper.inventory.checkLater([id]);
  bundle.release = data.keeper.inventory.pin([id]);
  bundle.request = { ...ready, spec: { ...ready.spec, upload: blobHash(id) } };
}

/** The upload comes last, because its end marker ends the archive. */
async function* archiveOf(data: LocalData, inputs: BlobId): AsyncGenerator<Uint8Array> {
  const open = (id: BlobId) =>
    openPack(data, { id, sizeBytes: data.bytes.sizeOf(id) ?? 0, sources: [] });
  const { upload, parts } = (await open(inputs).index<StagedInputs>()).index;
  // A later member of the archive replaces an earlier one, so the optional files come first.
  const ordered = parts.toSorted((a, b) => Number(b.isOptional) - Number(a.isOptional));
  for (const { directory, files } of ordered) {
    for await (const chunk of unpackFiles(open(files), { path: "", list: false })) {
      yield* inArchive(directory, chunk);
    }
  }
  if (upload === null) return yield Buffer.alloc(TAR_END_BYTES);
  const start = await data.bytes.read({ id: upload, offset: 0, length: 3 });
  const chunks = chunksOf(data, upload);
  const isCompressed = start !== null && isGzip(start.data);
  yield* isCompressed ? pipeline(Readable.from(chunks), createGunzip(), () => undefined) : chunks;
}

function* inArchive(directory: string, chunk: ArtifactChunk): Generator<Uint8Array> {
  const { path, sizeBytes: size, executable: isExecutable, offset, kind } = chunk;
  const { target: link = "", modifiedAt: modifiedMillis = 0 } = chunk;
  const name = `${directory}/${path.replace(/^\/+/, "")}${kind === "directory" ? "/" : ""}`;
  if (offset === 0) yield* tarHeader({ name, link, size, isExecutable, modifiedMillis });
  yield chunk.data;
  if (offset + chunk.data.length === size) yield Buffer.alloc(paddingAfter(size));
}

async function* chunksOf({ bytes }: LocalData, id: BlobId): AsyncGenerator<Uint8Array> {
  for (let offset = 0; ; offset += READ_BYTES_MAX) {
    const slice = await bytes.read({ id, offset, length: READ_BYTES_MAX });
    if (slice === null) throw new Error("the upload was removed");
    yield slice.data;
    if (offset + READ_BYTES_MAX >= slice.sizeBytes) return;
  }
}
