import { expect, test } from "bun:test";
import type { Client, OutputChunk } from "../engine/client/client.ts";
import { ok } from "../engine/lib/result.ts";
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
