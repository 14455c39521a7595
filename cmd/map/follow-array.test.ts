import { expect, test } from "bun:test";
import { err, ok } from "../../engine/lib/result.ts";
import { nlError } from "../../engine/model/error-code.ts";
import { FinishedElement, WaitElementsResponse } from "../../proto/gen/nl/v1/calls.ts";
import { type Job, OutputChunk } from "../../proto/gen/nl/v1/jobs.ts";
import type { World } from "../cli/world.ts";
import { ElementProblems } from "./array-report.ts";
import { followArray } from "./follow-array.ts";

type Options = {
  readonly isTagged?: boolean;
  /** Whether the node fails to deliver the chunk at this offset. Each failure takes 20 s. */
  readonly isAway?: (offset: number) => boolean;
  /** Fields of every element. */
  readonly element?: Partial<Job>;
  readonly outIsTerminal?: boolean;
  /** Responses before the last. */
  readonly before?: Partial<WaitElementsResponse>[];
};

/** Follows a finished array whose elements wrote these chunks. */
async function follow(
  outputs: readonly (readonly Partial<OutputChunk>[])[],
  { isTagged = false, isAway = () => false, before = [], element, outIsTerminal }: Options = {},
) {
  let now = 0;
  const seen = { out: "", err: "", reads: 0, open: 0, openMax: 0 };
  const elements = outputs.map((chunks, index) => ({
    job: {
      id: `${index}`,
      state: "completed",
      arrayIndex: index,
      arrayItem: `item${index}`,
      array: "array",
      ...element,
    },
    hasOutput: chunks.length > 0,
  }));
  const array = { id: "array", state: "completed", elements: { total: 3, completed: 2 } };
  const write = async (bytes: Uint8Array) => {
    seen.out += Buffer.from(bytes).toString();
  };
  const world = {
    env: {},
    outIsTerminal,
    now: () => now,
    target: () => ({ write }),
    err: (text: string) => {
      seen.err += text;
    },
    interrupted: new AbortController().signal,
  } as unknown as World;
  const client: Parameters<typeof followArray>[0]["client"] = {
    getJob: () => Promise.reject(new Error("not requested")),
    cancelJob: () => Promise.reject(new Error("not cancelled")),
    waitElements: async () =>
      ok(
        WaitElementsResponse.fromPartial({
          array,
          ...(before.shift() ?? { elements, done: true }),
        }),
      ),
    async *readOutput({ jobId, offset: from = 0 }) {
      seen.reads += 1;
      seen.openMax = Math.max(seen.openMax, ++seen.open);
      let offset = 0;
      for (const chunk of outputs[Number(jobId)] ?? []) {
        if (offset >= from && isAway(offset)) {
          now += 20_000;
          return yield err(nlError("unreachable", "the node is unreachable"));
        }
        if (offset >= from) yield ok(OutputChunk.fromPartial({ ...chunk, offset }));
        offset += chunk.data?.length ?? 0;
      }
      seen.open -= 1;
    },
  };
  const code = await followArray({
    client,
    world,
    jobId: "array",
    inOrder: false,
    isTagged,
    cancels: false,
  });
  return { ...seen, code };
}

const INCOMPLETE = { code: 125, err: expect.stringContaining("code: output_incomplete") };

const chunks = (...texts: string[]) => texts.map((text) => ({ data: Buffer.from(text) }));

test.each([
  ["3", "array/2 (item 3): exit code 1"],
  ["fr.csv", "array/2 fr.csv: exit code 1"],
])("the item %p cannot be taken for the index of its element", (arrayItem, line) => {
  const problems = new ElementProblems();

  problems.add({ array: "array", arrayIndex: 2, arrayItem } as Job, "exit code 1");

  expect(problems.text(false)).toContain(line);
});

test("reads only elements that wrote, a few at a time, and keeps each one's output together", async () => {
  const outputs = Array.from({ length: 200 }, (_, i) => (i % 2 === 0 ? [] : chunks("(", ")")));

  expect(await follow(outputs)).toMatchObject({ out: "()".repeat(100), reads: 100, openMax: 16 });
});

test("output that comes with its element is not read again, and keeps its turn", async () => {
  const element = (id: string, output?: { chunks: Partial<OutputChunk>[] }) =>
    FinishedElement.fromPartial({ job: { id }, hasOutput: true, output });
  const gap = { skippedBytes: 5, skippedCause: "disk-full" };
  const elements = [
    element("1", { chunks: chunks("a") }),
    element("0"),
    element("2", { chunks: [...chunks("c"), gap] }),
  ];

  const followed = await follow([chunks("b")], { before: [{ elements, done: true }] });

  expect(followed).toMatchObject({ out: "abc", reads: 1, ...INCOMPLETE });
});

test("tags each line once, whatever the chunks, and ends an unfinished line", async () => {
  const { out } = await follow([chunks("a", "b\nc"), chunks("d\n")], { isTagged: true });

  expect(out).toBe("item0\tab\nitem0\tc\nitem1\td\n");
});

test("missing output is an error, although every element completed", async () => {
  expect(await follow([[{ skippedBytes: 5 }]])).toMatchObject(INCOMPLETE);
});

test("waits for a node that restarts, and prints each byte once", async () => {
  let failures = 0;
  const isAway = (offset: number) => offset === 1 && failures++ === 0;

  const seen = await follow([chunks("a", "b")], { isAway });

  expect(seen).toMatchObject({ out: "ab", err: expect.stringContaining("waiting up to 30 s") });
});

test("gives up on a node that does not return", async () => {
  expect(await follow([chunks("a")], { isAway: () => true })).toMatchObject(INCOMPLETE);
});

test.each([
  [
    { nodeId: "", settings: [{ name: "label", value: "a=b" }], preface: "" },
    "start or restart a node with: nl agent --label a=b; if the cluster was started with nl up, its owner runs this, with any earlier values added: NL_LABEL=a=b nl up",
  ],
  // An earlier server sends only the sentence.
  [undefined, "nl agent --label a=b"],
])("prints once why the last element waits, and its remedy (%#)", async (nodeChange, hint) => {
  const waiting = { waitingFor: "waits for a label", remedy: "nl agent --label a=b", nodeChange };

  const seen = await follow([], { before: [waiting, waiting] });

  expect(seen.err).toBe(`nl: array: waits for a label\nhint: ${hint}\n`);
});

test("a position in the queue is printed once, and does not hide a later reason", async () => {
  const reasons = ["3rd in the queue", "first in the queue", "waits for n2"];

  const { err } = await follow([], { before: reasons.map((waitingFor) => ({ waitingFor })) });

  expect(err).toBe("nl: array: 3rd in the queue\nnl: array: waits for n2\n");
});

test("a tag is the item itself, except on a terminal", async () => {
  const options = { isTagged: true, element: { arrayItem: "a\u200c\u001b" } };

  const piped = await follow([chunks("x")], options);
  const onTerminal = await follow([chunks("x")], { ...options, outIsTerminal: true });

  expect([piped.out, onTerminal.out]).toEqual(["a\u200c\u001b\tx\n", "a\ufffd␛\tx\n"]);
});

test("prints the notes of completed elements, and groups those that are similar", async () => {
  const outputs = Array.from({ length: 500 }, () => []);

  const { err, code } = await follow(outputs, { element: { detail: "a child was killed" } });

  expect(code).toBe(0);
  expect(err.split("\n")).toEqual([
    "nl: array/0 item0 completed: a child was killed",
    "nl: array/1 item1 completed: a child was killed",
    "nl: array/2 item2 completed: a child was killed",
    "nl: array/3 item3 completed: a child was killed (and 496 similar)",
    "",
  ]);
});
