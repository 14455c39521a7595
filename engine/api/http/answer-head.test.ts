import { expect, test } from "bun:test";
import { answerHead } from "./answer-head.ts";

test.each([
  ["HEAD", "ends", true],
  ["GET", "continues", false],
])("after the headers of %s, the read behind the body %s", async (method, _, isAborted) => {
  const signals: AbortSignal[] = [];

  await answerHead(new Request("http://localhost/", { method }), ({ signal }) => {
    signals.push(signal);
    return new Response();
  });

  expect(signals.map(({ aborted }) => aborted)).toEqual([isAborted]);
});
