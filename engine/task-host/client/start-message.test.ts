import { expect, test } from "bun:test";
import type { AttemptId } from "../../model/ids.ts";
import { SPEC_DEFAULTS } from "../../model/job-fields/spec-defaults.ts";
import type { TaskRequest, TaskSecret } from "../../platform/task-host.ts";
import { startMessage } from "./start-message.ts";

const VALUE = "1".repeat(64 * 1024);

function withResults(count: number): TaskRequest {
  const env = Object.fromEntries(Array.from({ length: count }, (_, at) => [`R${at}`, VALUE]));
  const spec = { ...SPEC_DEFAULTS, name: "job", command: ["true"], image: "", labels: {}, env };
  const attemptId = "0123456789ab.1" as AttemptId;
  return { attemptId, fence: 1, clusterId: "test", principal: "user/alice", spec };
}

test("variables that the kernel accepts are passed on", () => {
  expect(startMessage(withResults(31), []).message.missing).toBe("");
});

test("variables that are too large together fail the attempt", () => {
  const { message, bytes } = startMessage(withResults(256), []);

  expect(message.missing).toContain("Linux allows 2 MiB");
  expect(bytes.length).toBeLessThan(1024);
});

test("secrets count towards the size of the message", () => {
  const secret: TaskSecret = { kind: "open", name: "key", value: Buffer.from(VALUE) };

  const { message } = startMessage(withResults(31), Array(64).fill(secret));

  expect([message.missing, message.secrets]).toEqual([expect.stringContaining("5 MiB"), []]);
});
