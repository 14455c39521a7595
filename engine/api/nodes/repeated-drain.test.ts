import { afterAll, beforeAll, expect, test } from "bun:test";
import type { GrpcClient } from "../../client/grpc-client.ts";
import { type DrainChange, drainRequest } from "../../model/node/drain-request.ts";
import { LiveCluster, value } from "../testing/live-cluster.ts";

const HOUR = 3_600_000;

let cluster: LiveCluster;
let admin: GrpcClient;

beforeAll(async () => {
  cluster = await LiveCluster.start(1);
  admin = await cluster.client();
});
afterAll(() => cluster.stop());

async function onlyNode() {
  const [node] = value(await admin.listNodes()).nodes;
  if (node === undefined) throw new Error("no node");
  return node;
}

async function drain(change: Partial<DrainChange>) {
  const whole = { deadline: null, message: null, ...change };
  value(await admin.drainNode(drainRequest(await onlyNode(), whole, Date.now())));
  const { drainDeadlineAt, drain } = await onlyNode();
  return { drainDeadlineAt, message: drain?.message };
}

test("a repeated drain changes only what it names, and 0 stays one hour in the API", async () => {
  const first = await drain({ deadline: 12 * HOUR, message: "disk swap" });

  expect(await drain({})).toEqual(first);
  expect(await drain({ message: "new disk" })).toEqual({ ...first, message: "new disk" });
  expect(await drain({ deadline: "none" })).toEqual({ drainDeadlineAt: 0, message: "new disk" });
  expect(await drain({ message: "" })).toEqual({ drainDeadlineAt: 0, message: "" });
  value(await admin.drainNode({ nodeId: "n1", deadlineMillis: 0, message: "" }));
  expect(Math.round(((await onlyNode()).drainDeadlineAt - Date.now()) / HOUR)).toBe(1);
});
