import { expect, test } from "bun:test";
import type { Client, OutputChunk } from "../engine/client/client.ts";
import { ok } from "../engine/lib/result.ts";
import { LineSplitter } from "../engine/ui/view/logs/line-splitter.ts";
import { followOutput } from "./follow-output.ts";
import { TopStore } from "./store.ts";

const chunk = (attempt: number, text: string): OutputChunk => ({
  offset: 0,
  stream: 1,
  skippedBytes: 0,
  skippedCause: "",
  nodeId: "",
  at: 0,
  complete: text === "",
  attempt,
  data: Buffer.from(text),
  written: [],
});

test("output of a later attempt starts on a new line, below the attempt number", async () => {
  const { promise: isRead, resolve: end } = Promise.withResolvers<void>();
  const client: Pick<Client, "readOutput"> = {
    async *readOutput() {
      yield ok(chunk(1, "one\ncut o"));
      yield ok(chunk(2, "two\n"));
      yield ok(chunk(3, ""));
      end();
    },
  };
  const store = new TopStore(() => {});
  store.ui = { ...store.ui, view: "job", jobId: "01j9xk5aaaaa" };

  followOutput(client as Client, store).sync();
  await isRead;

  expect(store.ui.log?.lines).toEqual(["one", "cut o", "… attempt 2 …", "two"]);
  store.stop();
});

test("a long-running progress bar shows its latest state", async () => {
  const { promise: isRead, resolve: end } = Promise.withResolvers<void>();
  const client: Pick<Client, "readOutput"> = {
    async *readOutput() {
      for (let at = 1; at <= 2_000; at += 1) yield ok(chunk(1, `\r${at} of 2000`));
      end();
    },
  };
  const store = new TopStore(() => {});
  store.ui = { ...store.ui, view: "job", jobId: "01j9xk5aaaaa" };

  followOutput(client as Client, store).sync();
  await isRead;

  expect(store.ui.log?.partial).toBe("2000 of 2000");
  store.stop();
});

/** Opens a job whose server sends only the end of the output, unless all of it is requested. */
function openLongLog(text: string) {
  const client: Pick<Client, "readOutput"> = {
    async *readOutput({ tailBytes = 0 }) {
      const from = tailBytes === 0 ? 0 : Math.max(0, text.length - tailBytes);
      for (let offset = from; offset < text.length; offset += 65_536) {
        yield ok({ ...chunk(1, text.slice(offset, offset + 65_536)), offset });
      }
    },
  };
  const store = new TopStore(() => {});
  store.ui = { ...store.ui, view: "job", jobId: "01j9xk5aaaaa" };
  const follower = followOutput(client as Client, store);
  /** The fake answers in microtasks, so it has finished by the next turn. */
  const type = async (...keys: readonly string[]): Promise<void> => {
    for (const key of keys) store.press(key);
    follower.sync();
    await new Promise(setImmediate);
    store.stop();
  };
  return { store, type };
}

const RECORDS = "processing a record of the import\n".repeat(9_000);

test("a search finds a line before the loaded ones, and G returns to the end", async () => {
  const { store, type } = openLongLog(`FATAL bad header\n${RECORDS}end\n`);
  await type();

  await type("/", ..."fatal", "return");
  const { log, search } = store.ui;
  await type("G");

  expect([log?.lines[search?.line ?? -1], log?.lines.at(-1)]).toEqual([
    "FATAL bad header",
    "… 8,991 lines …",
  ]);
  expect(store.ui.log?.lines.at(-1)).toBe("end");
});

test("a search finds text deep in a long line, also across two chunks", async () => {
  const { store, type } = openLongLog(`${"x".repeat(65_534)}FATAL${"y".repeat(70_000)}\n`);
  await type();

  await type("/", ..."fatal", "return");

  expect(store.ui.log?.lines).toEqual([expect.stringContaining("xFATALy")]);
});

test("a search without a match reports how many lines it has read", async () => {
  const { store, type } = openLongLog(RECORDS);
  await type();

  await type("/", ..."fatal", "return");

  expect(store.ui.message?.text).toBe('no matches for "fatal" in 9,000 lines');
});

test("a line has the time at which it began", () => {
  const splitter = new LineSplitter((text) => text);
  const written = (...pairs: [number, number][]) => pairs.map(([offset, at]) => ({ offset, at }));

  const lines = [
    ...splitter.take({ ...chunk(1, "é\nb"), written: written([0, 10], [3, 20]) }),
    ...splitter.take({ ...chunk(1, "b\nc\n"), offset: 4, written: written([4, 30]) }),
  ];

  expect(lines.map(({ text, at }) => `${text} ${at}`)).toEqual(["é 10", "bb 20", "c 30"]);
});
