import { describe, expect, test } from "bun:test";
import type { OutputChunk, ReadOutputRequest } from "../../../proto/gen/nl/v1/jobs.ts";
import { chunkFrom } from "../../blobs/formats/output-pack.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import type { AttemptId, Index, JobId, NodeId, UnixMillis } from "../../model/ids.ts";
import { NOTHING_RAN } from "../../model/jobs/run-facts.ts";
import type { OutputLink } from "../../platform/output-link.ts";
import type { AttemptReport } from "../../state/command.ts";
import { FakeNode } from "../testing/fake-node.ts";
import { readLocalOutput } from "./output-source.ts";
import { readOutput } from "./read-output.ts";

const JOB = "aaaaaaaaaaaa" as JobId;
const REQUEST: ReadOutputRequest = {
  jobId: JOB,
  attempt: 0,
  follow: true,
  offset: 0,
  tailBytes: 0,
  untilJobOver: false,
  holds: false,
};

type Chunks = readonly Result<OutputChunk, NlError>[];
type Source = (request: Parameters<OutputLink["read"]>[0]) => ReturnType<OutputLink["read"]>;

/** A leader whose jobs all run on another node, with that node's output as `source`. */
function nodeWith(source: Source): { readonly node: FakeNode; readonly other: NodeId } {
  const node = new FakeNode({ size: 3 });
  Object.assign(node.context, { outputLink: { read: source } });
  const other = node.cluster.nodes.find(({ nodeId }) => nodeId !== node.context.nodeId);
  if (other === undefined) throw new Error("another node");
  node.register(other);
  return { node, other: other.nodeId };
}

function assign(node: FakeNode, nodeId: NodeId, number = 1): void {
  const cause = number === 1 ? "first" : "retry";
  node.apply({ kind: "assign-attempts", assignments: [{ jobId: JOB, number, nodeId, cause }] });
}

function report(node: FakeNode, nodeId: NodeId, change: Partial<AttemptReport>, number = 1): void {
  const attemptId = `${JOB}.${number}` as AttemptId;
  const fence = node.context.replica.view.attempt(attemptId)?.fence ?? (0 as Index);
  const startedAt = node.context.platform.clock.now();
  const base: AttemptReport = {
    attemptId,
    nodeId,
    fence,
    phase: "running",
    ...NOTHING_RAN,
    startedAt,
    driver: "unshare",
  };
  node.apply({ kind: "report-attempts", reports: [{ ...base, ...change }] });
}

/** Longer than all the retries for a finished attempt. */
const LONG_AWAY = 25;

/** The node is lost and comes back at once; the second attempt is over before anybody reads it. */
function runAgain(node: FakeNode, nodeId: NodeId): void {
  for (const liveness of ["lost", "alive"] as const) {
    node.apply({ kind: "mark-node", nodeId, liveness });
  }
  assign(node, nodeId, 2);
  report(node, nodeId, {}, 2);
  report(node, nodeId, EXITED, 2);
}

const EXITED = {
  phase: "exited",
  end: "exited",
  exitCode: 0,
  stdoutBytes: 13,
  finishedAt: 1_700_000_009_000 as UnixMillis,
} as const;

const collect = (node: FakeNode, request: Partial<ReadOutputRequest> = {}): Promise<Chunks> =>
  Array.fromAsync(readOutput(node.context, node.caller, { ...REQUEST, ...request }));

async function* texts(...parts: readonly string[]): ReturnType<Source> {
  let offset = 0;
  for (const [i, part] of parts.entries()) {
    const complete = i === parts.length - 1;
    yield ok({
      offset,
      stream: "stdout",
      data: Buffer.from(part),
      skippedBytes: 0,
      skippedCause: "",
      complete,
    });
    offset += part.length;
  }
}

/** The first chunk of an unfinished output. */
const part = (text: string) =>
  ok({
    offset: 0,
    stream: "stdout",
    data: Buffer.from(text),
    skippedBytes: 0,
    skippedCause: "",
    complete: false,
  } as const);

const textOf = (chunks: Chunks): string =>
  chunks.map((chunk) => (chunk.ok ? chunk.value.data.toString() : chunk.error.code)).join("");

describe("following output", () => {
  test("waits for an attempt to start, then reads it from the node that runs it", async () => {
    const requests: string[] = [];
    const { node, other } = nodeWith((request) => {
      requests.push(`${request.source.nodeId} ${request.attemptId}`);
      return texts("hel", "lo");
    });
    node.submit(JOB);

    const reading = collect(node);
    await turn();
    assign(node, other);
    await turn();
    const early = requests.length;
    report(node, other, {});
    const chunks = await node.settle(reading);

    expect(early).toBe(0);
    expect(requests).toEqual([`${other} ${JOB}.1`]);
    expect(textOf(chunks)).toBe("hello");
    expect(chunks.at(-1)).toMatchObject({ ok: true, value: { complete: true, attempt: 1 } });
  });

  test("ends with a clear error when the node with the output is unreachable", async () => {
    const unreachable = nlError(
      "unreachable",
      "node n2, which holds this output, cannot be reached",
    );
    const { node, other } = nodeWith(async function* () {
      yield part("so far");
      yield err(unreachable);
    });
    node.submit(JOB);
    assign(node, other);
    report(node, other, {});

    const chunks = await node.settle(collect(node));

    expect(textOf(chunks)).toBe("so farunreachable");
  });

  test("of the whole job resumes at its offset when that node returns", async () => {
    let tries = 0;
    const { node, other } = nodeWith(async function* (request) {
      tries += 1;
      if (tries === 1) {
        yield part("one ");
        yield err(nlError("unreachable", "gone for a moment"));
      } else {
        const data = Buffer.from("one two").subarray(request.offset);
        yield ok({
          offset: request.offset,
          stream: "stdout",
          data,
          skippedBytes: 0,
          skippedCause: "",
          complete: true,
        });
      }
    });
    node.submit(JOB);
    assign(node, other);
    report(node, other, {});

    const reading = collect(node, { untilJobOver: true });
    await turn();
    report(node, other, EXITED);
    const chunks = await node.settle(reading);

    expect(textOf(chunks)).toBe("one two");
    expect(tries).toBe(2);
  });

  test("of the whole job waits for an unreachable node, then shows the next attempt", async () => {
    const tries: string[] = [];
    const { node, other } = nodeWith(async function* ({ attemptId }) {
      tries.push(attemptId);
      if (attemptId.endsWith(".2")) return yield* texts("again");
      if (tries.length === LONG_AWAY) runAgain(node, other);
      yield err(nlError("unreachable", "away"));
    });
    node.submit(JOB);
    assign(node, other);
    report(node, other, {});

    const chunks = await node.settle(collect(node, { untilJobOver: true }));

    expect(textOf(chunks)).toBe("again");
    expect(tries).toHaveLength(LONG_AWAY + 1);
  });

  test("of the whole job moves to the next attempt if a failed one's node is unreachable", async () => {
    const { node, other } = nodeWith(async function* ({ attemptId }) {
      if (attemptId.endsWith(".2")) yield* texts("again");
      else yield err(nlError("unreachable", "gone"));
    });
    node.submit(JOB);
    assign(node, other);
    report(node, other, { ...EXITED, exitCode: 1, end: "agent-fault" });
    assign(node, other, 2);
    report(node, other, {}, 2);
    report(node, other, EXITED, 2);

    const chunks = await node.settle(collect(node, { attempt: 1, untilJobOver: true }));

    expect(textOf(chunks)).toBe("again");
  });

  test("of the whole job reports missing output at the end of an attempt", async () => {
    const { node, other } = nodeWith(async function* () {
      yield part("kept");
      const lost = { skippedBytes: 6, skippedCause: "disk-full" } as const;
      yield ok({ ...lost, offset: 10, stream: "none", data: Buffer.alloc(0), complete: true });
    });
    node.submit(JOB);
    assign(node, other);
    report(node, other, {});
    report(node, other, EXITED);

    const chunks = await node.settle(collect(node, { untilJobOver: true }));

    expect(chunks.map((chunk) => chunk.ok && chunk.value.skippedBytes)).toEqual([0, 6, 0]);
    expect(chunks.at(-1)).toMatchObject({ ok: true, value: { complete: true } });
  });

  test("ends at once, complete and empty, when the job ended without a start", async () => {
    const { node } = nodeWith(() => texts("never"));
    node.submit(JOB);

    const reading = collect(node);
    await turn();
    node.apply({ kind: "cancel-job", jobId: JOB });
    const chunks = await node.settle(reading);

    expect(chunks).toMatchObject([{ ok: true, value: { complete: true, stream: 0 } }]);
  });

  test("sends chunks of at most 256 KiB", async () => {
    const { node, other } = nodeWith(() => texts("x".repeat(800_000)));
    node.submit(JOB);
    assign(node, other);
    report(node, other, {});

    const chunks = await node.settle(collect(node));

    const sizes = chunks.map((chunk) => (chunk.ok ? chunk.value.data.length : -1));
    expect(sizes).toEqual([262_144, 262_144, 262_144, 13_568]);
    expect(chunks.map((chunk) => chunk.ok && chunk.value.complete)).toEqual([
      false,
      false,
      false,
      true,
    ]);
  });

  test("stops when its reader disconnects, and when this node stops", async () => {
    const { node } = nodeWith(() => texts("never"));
    node.submit(JOB);
    const unreachable = new AbortController();
    const caller = { ...node.caller, signal: unreachable.signal };

    const left = Array.fromAsync(readOutput(node.context, caller, REQUEST));
    const stopped = collect(node);
    await turn();
    unreachable.abort();
    node.stopping.abort();

    expect(await node.settle(left)).toMatchObject([{ ok: false, error: { code: "draining" } }]);
    expect(await node.settle(stopped)).toMatchObject([{ ok: false, error: { code: "draining" } }]);
    expect(node.context.jobChanges.size).toBe(0);
  });
});

describe("output that this node holds", () => {
  test("is not marked complete when the node stops during the read", async () => {
    const { node } = nodeWith(() => texts("never"));
    const read = async function* ({ signal }: { readonly signal: AbortSignal }) {
      yield part("so far").value;
      await new Promise((resolve) => signal.addEventListener("abort", resolve));
    };
    Object.assign(node.context, { outputReader: { read } });

    const request = { ...REQUEST, attempt: 1 };
    const reading = Array.fromAsync(readLocalOutput(node.context, node.caller, request));
    await turn();
    node.stopping.abort();

    expect(textOf(await node.settle(reading))).toBe("so fardraining");
  });
});

describe("the output of an attempt whose node is unreachable", () => {
  const away = err(nlError("unreachable", "it cannot be reached", "try again"));
  const output = () => unwrapped(texts("one ", "two ", "three"));
  const copied: Source = async function* (range) {
    const from = Math.max(range.offset, range.tailBytes > 0 ? 13 - range.tailBytes : 0);
    for await (const chunk of output()) {
      if (chunk.complete || chunk.offset + chunk.data.length > from)
        yield ok(chunkFrom(chunk, from));
    }
  };

  /** The node that ran the job fails after `output`; the third node has a copy. */
  function nodeWithCopy(output: string, hasCopy = true): FakeNode {
    const broken = async function* () {
      if (output !== "") yield part(output);
      yield away;
    };
    const { node, other } = nodeWith((request) => {
      if (request.source.nodeId === other) return broken();
      return hasCopy ? copied(request) : only(err(nlError("not_found", "there is no copy")));
    });
    Object.assign(node.context, { outputReader: { read: () => nothingHere() } });
    node.submit(JOB);
    assign(node, other);
    report(node, other, {});
    report(node, other, EXITED);
    return node;
  }

  test("resumes from a copy at the byte where the node failed", async () => {
    const node = nodeWithCopy("one t");

    expect(textOf(await node.settle(collect(node, { follow: false })))).toBe("one two three");
  });

  test("has the same tail as the full output when only the tail is requested", async () => {
    const node = nodeWithCopy("");

    const read = collect(node, { follow: false, tailBytes: 7 });

    expect(textOf(await node.settle(read))).toBe("o three");
  });

  test("reports that there is no copy", async () => {
    const node = nodeWithCopy("", false);

    const [last] = await node.settle(collect(node, { follow: false }));

    expect(last).toMatchObject({ ok: false, error: { code: "unreachable" } });
    expect(last?.ok ? "" : last?.error.message).toContain("no other reachable node has a copy");
  });
});

async function* only<T>(item: T): AsyncGenerator<T> {
  yield item;
}

function nothingHere(): never {
  throw new Error("no output of that attempt");
}

async function* unwrapped<T>(items: AsyncIterable<Result<T, NlError>>): AsyncGenerator<T> {
  for await (const item of items) if (item.ok) yield item.value;
}

/** Lets pending promise callbacks run. */
const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
