import type { Client, Job, OutputChunk } from "../../engine/client/client.ts";
import { ok } from "../../engine/lib/result.ts";
import { includedOutput } from "../../engine/model/jobs/included-output.ts";

type Reader = Pick<Client, "readOutput" | "waitElements">;
type Outputs = Map<string, readonly OutputChunk[]>;

/** Elements of one array, and their outputs once the first of them is read. */
type Batch = { readonly elements: readonly Job[]; outputs?: Promise<Outputs> };

/** A response holds 1 MiB of output, which is 4 KiB for each. */
const BATCH_LENGTH = 250;
/** A position after every element, so that a response has only the requested ones. */
const END = 2 ** 32 - 1;

/**
 * A `readOutput` that fetches the small outputs of the finished elements among `jobs` in batches.
 * Whatever a batch lacks is read alone, and that call decides on access, masks and errors.
 */
export function batchedOutputs(client: Reader, jobs: readonly Job[]): Client["readOutput"] {
  const finished = jobs.filter(({ array, finishedAt }) => array !== "" && finishedAt > 0);
  const batches = new Map<string, Batch>();
  for (const all of Map.groupBy(finished, ({ array }) => array).values()) {
    for (let at = 0; at < all.length - 1; at += BATCH_LENGTH) {
      const batch = { elements: all.slice(at, at + BATCH_LENGTH) };
      for (const { id } of batch.elements) batches.set(id, batch);
    }
  }
  return async function* (request, signal) {
    const { jobId = "", attempt, offset, tailBytes } = request;
    const batch = attempt || offset || tailBytes ? undefined : batches.get(jobId);
    if (batch === undefined) return yield* client.readOutput(request, signal);
    batch.outputs ??= fetchOutputs(client, batch.elements, signal);
    const outputs = await batch.outputs;
    const chunks = outputs.get(jobId);
    outputs.delete(jobId);
    yield* chunks?.map(ok) ?? client.readOutput(request, signal);
  };
}

async function fetchOutputs(
  client: Reader,
  elements: readonly Job[],
  signal: AbortSignal,
): Promise<Outputs> {
  const [{ array: jobId, spec }] = elements as [Job];
  // A rerun of some indexes numbers its elements by their order.
  const positions = new Map(spec?.array?.only.map((index, position) => [index, position]));
  const open = elements.map(({ arrayIndex }) => positions.get(arrayIndex) ?? arrayIndex);
  const request = { jobId, open, next: END, inOrder: true, withOutput: true };
  const batch = await client.waitElements(request, signal);
  const outputs: Outputs = new Map();
  for (const element of batch.ok ? batch.value.elements : []) {
    const chunks = includedOutput(element);
    if (chunks !== undefined) outputs.set(element.job?.id ?? "", chunks);
  }
  // A server tells anyone that an element is silent, so only output proves the right to read.
  const [first = ""] = outputs.keys();
  const needsCheck = first !== "" && outputs.values().every((chunks) => chunks.length === 0);
  return needsCheck && !(await isReadable(client, first, signal)) ? new Map() : outputs;
}

async function isReadable(client: Reader, jobId: string, signal: AbortSignal): Promise<boolean> {
  const chunks = await Array.fromAsync(client.readOutput({ jobId }, signal));
  return chunks.every((chunk) => chunk.ok);
}
