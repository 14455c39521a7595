import { afterAll, beforeAll, expect, test } from "bun:test";
import { PutScheduleRequest, SchedulesService } from "../../../proto/gen/nl/v1/schedules.ts";
import { LiveCluster, newJobId, value } from "../../api/testing/live-cluster.ts";
import { Objects, PRIVATE_SPEC, scheduleOf } from "../../api/testing/user-objects.ts";
import type { GrpcClient } from "../../client/grpc-client.ts";
import { labelsOfNode } from "../../model/jobs/constraints.ts";
import { NO_PERMISSIONS } from "../../model/node/permissions.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { nodeInfo, specWith, TestCluster } from "../../state/testing/test-cluster.ts";
import { scheduleToMessage } from "../model/schedule-message.ts";
import { ownerEffects } from "./edits/owner-effects.ts";

let cluster: LiveCluster;
let root: GrpcClient;

beforeAll(async () => {
  cluster = await LiveCluster.start(1);
  root = await cluster.client({ user: "root" });
  await cluster.leader(root);
});
afterAll(() => cluster.stop());

test.each([
  ["admin", "its own", true],
  ["admin", "another", false],
  ["operator", "its own", false],
] as const)("an %s takes over a schedule with %s upload: %p", async (role, which, may) => {
  const leaver = await cluster.client({ user: "leaver", role: "submitter" });
  const objects = new Objects("leaver", leaver, root);
  const [name, own, other] = [newJobId(), await objects.upload(), await objects.upload()];
  value(await leaver.putSchedule(scheduleOf(name, { ...PRIVATE_SPEC, upload: own }), false));
  const upload = which === "its own" ? own : other;
  const schedule = scheduleToMessage(scheduleOf(name, { ...PRIVATE_SPEC, upload }));
  const heir = await cluster.client({ user: role, role });

  const taken = await heir.call(
    SchedulesService.putSchedule,
    PutScheduleRequest.fromPartial({ schedule, takeOver: true }),
  );

  expect(taken.ok || taken.error.code).toBe(may || "forbidden");
});

test.each<[string, readonly string[]]>([
  ["user/bea", ["volume cache is", "volume state is", "if volume absent"]],
  ["user/ann", []],
])("with the owner %s, ann's volumes get the warnings %j", (principal, expected) => {
  const state = new TestCluster({ nodes: 1 });
  const offered = {
    volumes: { cache: "/a", state: "/b", common: "/c" },
    perUserVolumes: ["cache", "state"],
  };
  const labels = labelsOfNode({ ...NO_PERMISSIONS, ...offered });
  state.run({ kind: "register-node", node: nodeInfo(1, { labels }) });
  const jobs = ["cache", "state", "cache", "common", "absent", "/data"].map((source, i) => ({
    name: `step${i}`,
    spec: encodeSpec(specWith({ volumes: [{ source, target: "/v", readOnly: false }] })),
    secrets: [],
  }));
  const before = { id: "load", principal: "user/ann", jobs };

  const effects = ownerEffects(state.state, { ...before, principal }, before);

  expect(effects.map(({ message }) => message.split(" ", 3).join(" "))).toEqual([...expected]);
});
