import { expect, test } from "bun:test";
import type { JobSpec } from "../model/job-spec.ts";
import { limitLabels } from "../model/node/limit-enforcement.ts";
import { encodeSpec } from "../state/jobs/spec-codec.ts";
import { specWith } from "../state/testing/test-cluster.ts";
import { PlannedCluster } from "./testing/planned-cluster.ts";
import { unenforcedMemory } from "./unenforced-memory.ts";

const HERE = { here: "/srv", machine: "desk" };
const WRITTEN = { resources: { ...specWith().resources, memoryBytes: 1024 ** 3 } };

test.each<[string, Partial<JobSpec>, boolean]>([
  ["here", { ...HERE, ...WRITTEN }, true],
  ["here and the default, as written", { ...HERE, givenLimits: ["memoryBytes"] }, true],
  ["here and no memory", HERE, false],
  ["a process sandbox", { ...WRITTEN, driver: "process" }, true],
  ["the best driver", WRITTEN, false],
])(
  "if only Docker enforces memory, a job with %s is checked against its own driver",
  (_, change, isWarned) => {
    const limits = limitLabels([
      { name: "docker", usable: true, limits: ["memory"] },
      { name: "bubblewrap", usable: true, limits: [] },
      { name: "plain", usable: false, limits: [] },
    ]);
    const labels = { ...limits, "nl.machine": "desk", "nl.account/user/alice": "" };
    const { state } = new PlannedCluster([{ labels }]);

    const warning = unenforcedMemory(state, [{ spec: encodeSpec(specWith(change)) }], "user/alice");

    expect(warning?.includes("n1 cannot enforce it") ?? false).toBe(isWarned);
  },
);
