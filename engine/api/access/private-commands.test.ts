import { afterAll, beforeAll, expect, test } from "bun:test";
import type { Client } from "@grpc/grpc-js";
import { CallsService } from "../../../proto/gen/nl/v1/calls.ts";
import { ClusterService } from "../../../proto/gen/nl/v1/cluster.ts";
import { DiagnosisService } from "../../../proto/gen/nl/v1/diagnosis.ts";
import { FlowsService } from "../../../proto/gen/nl/v1/flows.ts";
import { HistoryService } from "../../../proto/gen/nl/v1/history.ts";
import { JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import { SchedulesService } from "../../../proto/gen/nl/v1/schedules.ts";
import { WatchRequest, WatchService } from "../../../proto/gen/nl/v1/watch.ts";
import { until } from "../../../tests/cluster/harness/until.ts";
import type { GrpcClient } from "../../client/grpc-client.ts";
import type { Role } from "../../security/identity.ts";
import { mayCall } from "../../security/roles.ts";
import { LiveCluster, newJobId, specOf, value } from "../testing/live-cluster.ts";
import type { Rpc } from "../testing/object-rows.ts";
import { call, openChannel } from "../testing/raw-calls.ts";
import { Objects, scheduleOf } from "../testing/user-objects.ts";

/** Every call that a viewer may make is tried, so a new one that has a command or an item is found. */

const SERVICES = [
  ...[CallsService, ClusterService, DiagnosisService, FlowsService],
  ...[HistoryService, JobsService, SchedulesService],
];
const READS = SERVICES.flatMap((service): Rpc[] => Object.values(service)).filter(
  (rpc) =>
    mayCall({ kind: "user", name: "any", role: "viewer" }, rpc.path) && !rpc.path.endsWith("/Many"),
);

const SPEC = { ...specOf("exit", "1", "secret-word"), entrypoint: ["env", "secret-entry"] };
const ARRAY = { count: 1, maxParallel: 0, items: ["secret-item"], only: [] };

let cluster: LiveCluster;
let root: GrpcClient;
let ann: Objects;
let requests: readonly object[];
let array: string;
const channels: Client[] = [];

beforeAll(async () => {
  cluster = await LiveCluster.start(1);
  root = await cluster.client({ user: "root" });
  await cluster.leader(root);
  const client = await cluster.client({ user: "ann", role: "submitter" });
  ann = new Objects("ann", client, root);
  const jobs = [{ name: "step", spec: { ...SPEC, array: ARRAY } }];
  const { flowId } = value(await client.submitFlow({ flowId: newJobId(), name: "f", jobs }));
  value(await client.putSchedule(scheduleOf("nightly", SPEC), false));
  value(await client.runSchedule("nightly", newJobId()));
  array = await ann.job({ ...SPEC, array: ARRAY });
  const unnamed = await ann.job({ ...SPEC, name: "" });
  requests = [
    { withElements: true, foldArrays: true, jobId: array, jobIds: [array] },
    { search: "", array, jobId: `${array}/0`, jobIds: [unnamed] },
    { name: "nightly" },
    { name: "nightly", withChanges: true },
    { flow: flowId, flowId },
  ];
});
afterAll(() => {
  for (const channel of channels) channel.close();
  return cluster.stop();
});

async function channelOf(name: string, role: Role): Promise<Client> {
  value(await root.setUser({ name, role }));
  const channel = await openChannel(cluster, name);
  channels.push(channel);
  return channel;
}

/** Collects the frames of a watch as text. */
function watch(channel: Client, fields: Partial<WatchRequest>): () => string {
  const { path, requestSerialize, responseDeserialize } = WatchService.watch;
  const request = WatchRequest.fromPartial(fields);
  const frames: unknown[] = [];
  channel
    .makeServerStreamRequest(path, requestSerialize, responseDeserialize, request)
    .on("data", (frame) => frames.push(frame))
    .on("error", () => undefined);
  return () => JSON.stringify(frames);
}

const READERS = [
  ["ann", "submitter", true],
  ["olga", "operator", true],
  ["bob", "submitter", false],
  ["vic", "viewer", false],
] as const;

test.each(READERS)("%s (%s) reads ann's commands and items: %p", async (name, role, reads) => {
  const channel = await channelOf(name, role);

  const replies = await Promise.all(
    READS.flatMap((rpc) =>
      requests.map(async (fields) => ({ rpc, ...(await call(channel, rpc, fields)) })),
    ),
  );

  const leaking = replies.filter(({ body }) => body.includes("secret-"));
  const methods = new Set(leaking.map(({ rpc }) => rpc.path.split("/").at(-1)));
  const expected = "GetFlow GetJob GetSchedule GetTimeline ListJobs WaitElements".split(" ");
  expect([...methods]).toEqual(reads ? expect.arrayContaining(expected) : []);
});

test.each(READERS)("%s (%s) finds ann's jobs by them: %p", async (name, role, finds) => {
  const channel = await channelOf(name, role);
  const filters = [
    { command: "secret-word" },
    { search: "secret-word" },
    { search: "secret-item", array },
  ];

  const replies = await Promise.all(filters.map((one) => call(channel, JobsService.listJobs, one)));

  expect(replies.map(({ code, body }) => [code, body.includes("user/ann")])).toEqual(
    filters.map(() => ["", finds]),
  );
});

test("users who watch at the same time each get only what they may read", async () => {
  const watchers = await Promise.all(
    READERS.map(async ([name, role]) => {
      const channel = await channelOf(name, role);
      return [watch(channel, { jobs: true }), watch(channel, { jobId: `${array}/0` })];
    }),
  );
  await until("the snapshots", () => watchers.flat().every((text) => text().includes("snapshot")));

  const id = await ann.job(specOf("exit", "0", "secret-later"));

  await until("the new job", () => watchers.every(([text]) => text?.().includes(id)));
  const seen = watchers.map((texts) => texts.map((text) => new Set(text().match(/secret-\w+/g))));
  const known = ["secret-word", "secret-entry", "secret-item"];
  const all = [new Set([...known, "secret-later"]), new Set(known)];
  expect(seen).toEqual(READERS.map(([, , reads]) => (reads ? all : [new Set(), new Set()])));
});

test("an open watch loses the commands with its user's role", async () => {
  const text = watch(await channelOf("otto", "operator"), { jobs: true });
  await until("the snapshot", () => text().includes("secret-word"));

  value(await root.setUser({ name: "otto", role: "viewer" }));
  const id = await ann.job(specOf("exit", "0", "secret-demoted"));

  await until("the new job", () => text().includes(id));
  expect(text()).not.toContain("secret-demoted");
});
