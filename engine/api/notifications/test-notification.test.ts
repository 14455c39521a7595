import { expect, test } from "bun:test";
import { TestNotificationResponse } from "../../../proto/gen/nl/v1/notifications.ts";
import { ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import { defaultNodeConfig } from "../../model/node/default-node-config.ts";
import { settingsLabels } from "../../model/node/server-settings.ts";
import { type DeliveryError, temporaryError } from "../../platform/notifier.ts";
import { node, nodeInfo, TestCluster } from "../../state/testing/test-cluster.ts";
import type { Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { testNotification } from "./test-notification.ts";

type Answer = Result<Uint8Array, NlError>;
type Scene = {
  readonly own?: DeliveryError;
  readonly answers?: Readonly<Record<string, Answer>>;
  readonly down?: readonly number[];
};

const HOSTS = ["desk", "desk", "a", "a", "b"];
const LABELS = settingsLabels(defaultNodeConfig({ cores: 1, profile: "development" }));
const DELIVERED = ok(
  TestNotificationResponse.encode({ format: "", nodeId: "", status: 200, others: [] }).finish(),
);
const CALLER = {
  principal: { kind: "user", name: "ann", role: "submitter" },
  credential: null,
  deadlineMillis: 15_000,
};

/** The leader is n1. */
async function send({ own, answers = {}, down = [] }: Scene) {
  const cluster = new TestCluster({ nodes: HOSTS.length });
  for (const [at, host] of HOSTS.entries()) {
    const info = { labels: { "nl.host": host, ...LABELS }, rpcAddress: `${host}:${at}` };
    cluster.run({ kind: "register-node", node: nodeInfo(at + 1, info) });
  }
  const called: string[] = [];
  const context = {
    nodeId: node(1),
    replica: { view: cluster.state },
    platform: { clock: { monotonicMillis: () => 0 } },
    digests: { contacts: () => new Map(down.map((n) => [node(n), { isPeerDown: true }])) },
    notifications: () => ({ hosts: ["chat"], command: null }),
    notifier: {
      send: (_: unknown, done: (error: DeliveryError | null) => void) => done(own ?? null),
    },
    leaderLink: {
      call({ nodeId }: { nodeId: string }, _: unknown, done: (answer: Answer) => void) {
        called.push(nodeId);
        done(answers[nodeId] ?? DELIVERED);
      },
    },
  };
  const request = { to: "https://chat/", format: "", secret: "" };
  return {
    called,
    result: await testNotification(context as unknown as ApiContext, CALLER as Caller, request),
  };
}

test("one server of each machine sends, and one that is up is preferred", async () => {
  expect((await send({})).called).toEqual(["n3", "n5"]);
  expect((await send({ down: [3] })).called).toEqual(["n4", "n5"]);
});

test.each([
  [failWith("refused", "no route"), "no route"],
  [failWith("no_leader", "cannot reach the leader"), "the server did not respond"],
  [failWith("overloaded", "busy"), "busy"],
])("one failure fails the test, with a code that no client retries (%#)", async (n5, problem) => {
  const { result } = await send({ answers: { n5 } });

  const message = `the test failed from n5 on b: ${problem}; it was delivered from n1, n3`;
  expect(result).toMatchObject({ error: { code: "refused", message } });
});

test("a failure of the leader is not hidden by the others", async () => {
  const { result } = await send({ own: temporaryError("no route") });

  expect(result).toMatchObject({
    error: { message: expect.stringContaining("n1 on desk: no route") },
  });
});

test("a failure that all servers share names none of them", async () => {
  const answer = failWith("refused", "status 404");

  const { result } = await send({
    own: temporaryError("status 404"),
    answers: { n3: answer, n5: answer },
  });

  expect(result).toMatchObject({ error: { message: "status 404" } });
});

test("a machine that is down is reported as untested", async () => {
  const { called, result } = await send({ down: [3, 4, 5] });

  expect(called).toEqual([]);
  expect(result.ok && result.value.others).toEqual([
    { nodeId: "n3", untested: "it is down" },
    { nodeId: "n5", untested: "it is down" },
  ]);
});
