import { expect, test } from "bun:test";
import type { Job } from "../../engine/client/client.ts";
import { endSentence } from "./job-exit-code.ts";

test("a job that could not run names its node, since the cause may be specific to it", () => {
  const job = { id: "01j9xk5aaaaa", state: "failed", reason: "no-image", nodeId: "n2" };

  expect(endSentence({ ...job, detail: "the image is not there" } as Job)).toBe(
    "01j9xk5aaaaa failed on n2 (no-image): the image is not there",
  );
});

test.each([
  [127, "exit code 127 (command not found)"],
  [3, "exit code 3"],
])("exit code %i is reported before the artifacts that it left missing", (exitCode, cause) => {
  const detail = "artifacts: no files match parts.json";
  const job = { id: "01j9xk5aaaaa", state: "failed", reason: "exit-code", exitCode, detail };

  expect(endSentence(job as Job)).toBe(`01j9xk5aaaaa failed with ${cause}; ${detail}`);
});
