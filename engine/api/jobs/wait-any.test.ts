import { expect, test } from "bun:test";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { FakeNode } from "../testing/fake-node.ts";
import { specOf, value } from "../testing/live-cluster.ts";
import { cancelJob } from "./cancel-job.ts";
import { submitJob } from "./submit/submit-job.ts";
import { waitAny } from "./wait-any.ts";

const ids = [1, 2, 3].map((n) => String(n).padStart(12, "0"));
const [ONE = "", TWO = "", THREE = ""] = ids;

async function withJobs(): Promise<FakeNode> {
  const node = new FakeNode({});
  for (const jobId of ids) {
    const submission = { jobId, spec: encodeSpec(specOf("true")) };
    value(await node.settle(submitJob(node.context, node.caller, submission)));
  }
  return node;
}

test("one call waits for many jobs and returns those that have finished", async () => {
  const node = await withJobs();
  const ends = async (jobIds: string[]) =>
    value(await node.settle(waitAny(node.context, node.caller, { jobIds }))).jobs.map(
      ({ id, state }) => [id, state],
    );

  const first = waitAny(node.context, node.caller, { jobIds: ids });
  for (const jobId of [TWO, THREE]) {
    value(await node.settle(cancelJob(node.context, node.caller, { jobId })));
  }

  expect(value(await node.settle(first)).jobs).toMatchObject([{ id: TWO }, { id: THREE }]);
  expect(await ends([ONE, TWO])).toEqual([[TWO, "cancelled"]]);
  expect(await ends([])).toEqual([]);
  expect(node.context.jobChanges.size).toBe(0);
});

test("an unknown id is reported instead of waited for", async () => {
  const node = await withJobs();

  const answer = await node.settle(
    waitAny(node.context, node.caller, { jobIds: [ONE, "zzzzzzzzzzzz"] }),
  );

  expect(answer).toMatchObject({ ok: false, error: { code: "not_found" } });
});
