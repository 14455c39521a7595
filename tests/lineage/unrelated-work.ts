import { assert } from "../../engine/lib/assert.ts";
import type { JobId } from "../../engine/model/ids.ts";
import { bindFlow } from "../../engine/state/flows/bind-flow.ts";
import { encodeSpec } from "../../engine/state/jobs/spec-codec.ts";
import { specWith } from "../../engine/state/testing/test-cluster.ts";
import type { ApiCluster } from "./api-cluster.ts";
import { SMALL_LIMITS } from "./small-limits.ts";

/** Another user submits enough flows and jobs to fill the small tables. Returns the jobs. */
export function submitUnrelated(nl: ApiCluster, newId: () => JobId): readonly JobId[] {
  const before = nl.state.jobs.size;
  for (let i = 0; i <= SMALL_LIMITS.flows; i++) {
    const spec = specWith({ name: "other", timeoutMillis: 60_000 + nl.state.appliedIndex });
    const flow = bindFlow({ flowId: newId(), name: "other", jobs: [{ name: "other", spec }] });
    assert(flow.ok, "the flow is valid");
    nl.apply({ kind: "submit-flow", flow: flow.value, mayUseAll: false }, "user/carol");
    nl.apply(
      { kind: "submit-jobs", jobs: [{ jobId: newId(), spec: encodeSpec(spec) }] },
      "user/carol",
    );
  }
  return [...nl.state.jobs.keys()].slice(before);
}
