import { describe, expect, test } from "bun:test";
import type { CommandBody } from "../command.ts";
import { elementId } from "../jobs/element-id.ts";
import { encodeSpec } from "../jobs/spec-codec.ts";
import { decodeState } from "../snapshot/state-loader.ts";
import { encodeState } from "../snapshot/state-walk.ts";
import { job, specWith, TestCluster } from "../testing/test-cluster.ts";

const spec = encodeSpec(specWith());
const submit: CommandBody = { kind: "submit-jobs", jobs: [{ jobId: job(1), spec }] };
const TAKEN = [{ kind: "refused", rejection: { kind: "id-taken" } }];

function start() {
  const cluster = new TestCluster();
  const as = (name: string, body: CommandBody) =>
    cluster.change(body, { principal: `user/${name}` }).outcomes;
  return { cluster, as };
}

describe("the state machine", () => {
  test("lets only the owner reuse an id, also after the job was removed", () => {
    const { as } = start();
    as("bob", submit);
    expect(as("alice", submit)).toMatchObject(TAKEN);

    as("bob", { kind: "cancel-job", jobId: job(1) });
    as("bob", { kind: "remove-job", jobId: job(1) });

    expect(as("alice", submit)).toMatchObject(TAKEN);
    expect(as("bob", submit)).toMatchObject([{ kind: "ok", existed: true }]);
  });

  test("rejects a flow with a step whose id another user has taken", () => {
    const { as } = start();
    as("bob", submit);
    const flow = { flowId: job(2), name: "f", jobs: [{ name: "a", jobId: job(1), spec }] };

    expect(as("alice", { kind: "submit-flow", flow, mayUseAll: true })).toMatchObject(TAKEN);
  });

  test("keeps the owners of removed jobs and displaced elements in a snapshot", () => {
    const { cluster, as } = start();
    const jobId = elementId(job(2), 0);
    as("bob", { kind: "submit-jobs", jobs: [{ jobId, spec }] });
    as("bob", { kind: "cancel-job", jobId });
    as("bob", { kind: "remove-job", jobId });
    const array = encodeSpec(
      specWith({ array: { count: 1, maxParallel: 0, items: [], only: [] } }),
    );
    as("alice", { kind: "submit-jobs", jobs: [{ jobId: job(2), spec: array }] });

    const loaded = decodeState(encodeState(cluster.state));
    if (!loaded.ok) throw new Error(loaded.error);
    const restored = loaded.value;

    expect(restored.expired(jobId)?.principal).toBe("user/bob");
    expect(restored.element(job(2), 0)?.principal).toBe("user/alice");
  });
});
