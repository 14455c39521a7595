import { expect, test } from "bun:test";
import { GetJobRequest } from "../../../proto/gen/nl/v1/jobs.ts";
import type { JobId } from "../../model/ids.ts";
import type { Role } from "../../security/identity.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { nodeInfo, reportOf, specWith } from "../../state/testing/test-cluster.ts";
import { FakeNode } from "../testing/fake-node.ts";
import { jobRow } from "../watch/frames.ts";
import { WatchedRuns } from "../watch/watched-runs.ts";
import { getJob } from "./get-job.ts";
import { submitJob } from "./submit/submit-job.ts";
import { waitAny } from "./wait-any.ts";

const jobId = "000000000001" as JobId;
/** As released versions have stored it. */
const ADVICE = "outside the sandbox: use --here, or mount it with --volume";
const HINT = `./private links to /srv/${ADVICE}/private, which is ${ADVICE}; it would run the item "\\"private\\""`;

async function failedWithHint() {
  const fake = new FakeNode();
  const { context, peerId } = fake;
  const { nodeId, replica } = context;
  const as = (name: string, role: Role) => ({
    ...fake.caller,
    principal: { kind: "user", name, role } as const,
  });
  fake.apply({ kind: "register-node", node: nodeInfo(1, { nodeId, peerId }) });
  const spec = encodeSpec(specWith({}));
  await fake.settle(submitJob(context, as("alice", "submitter"), { jobId, spec }));
  const assignments = [{ jobId, number: 1, nodeId, cause: "first" } as const];
  fake.apply({ kind: "assign-attempts", assignments });
  const end = { phase: "exited", end: "exited", exitCode: 127, detail: HINT } as const;
  const reports = replica.view.attemptsOf(jobId).map((attempt) => reportOf(attempt, end));
  fake.apply({ kind: "report-attempts", reports });
  return { fake, context, as };
}

test.each<[string, Role, boolean]>([
  ["alice", "submitter", true],
  ["olga", "operator", true],
  ["bob", "submitter", false],
  ["vic", "viewer", false],
])("%s (%s) sees the paths in the hint of alice's job: %p", async (name, role, sees) => {
  const { fake, context, as } = await failedWithHint();
  const caller = as(name, role);

  const got = await fake.settle(getJob(context, caller, GetJobRequest.fromPartial({ jobId })));
  const waited = await fake.settle(waitAny(context, caller, { jobIds: [jobId] }));

  for (const response of [got, waited].map((one) => JSON.stringify(one))) {
    expect(response).toContain(ADVICE);
    expect(response.includes("private")).toBe(sees);
  }
});

test.each([true, false])("a watch, which users share, has no paths (%#)", async (isDetailed) => {
  const { view } = (await failedWithHint()).context.replica;
  const all = { jobs: true, nodes: false, events: false, jobId: null, array: null };
  const runs = new WatchedRuns(view, { ...all, wholeArrays: false, latestRuns: true });
  const source = {
    view,
    contacts: new Map(),
    runs,
    waitingFor: () => "",
    isDetailed,
    maySee: () => true,
  };

  const rows = JSON.stringify([...view.jobs.values()].map((job) => jobRow(source, job)));

  expect(rows).toContain(ADVICE);
  expect(rows).not.toContain("private");
});
