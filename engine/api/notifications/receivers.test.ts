import { afterAll, beforeAll, expect, test } from "bun:test";
import type { GrpcClient } from "../../client/grpc-client.ts";
import { LiveCluster, newJobId, value } from "../testing/live-cluster.ts";
import { PRIVATE_SPEC, scheduleOf } from "../testing/user-objects.ts";

let cluster: LiveCluster;
let ann: GrpcClient;
let bob: GrpcClient;

beforeAll(async () => {
  const notifications = { hosts: ["127.0.0.1"], command: null };
  cluster = await LiveCluster.start(1, { node: { notifications } });
  ann = await cluster.client({ user: "ann", role: "submitter" });
  bob = await cluster.client({ user: "bob", role: "submitter" });
  await cluster.leader();
});
afterAll(() => cluster.stop());

const receiver = (to: string) => ({ to, format: "", secret: "", output: 0 });

const setSecret = (client: GrpcClient, name: string, url: string) =>
  client.setSecret({ name, value: Buffer.from(url), users: [] });

/** The error of each call that takes a receiver. */
async function errorsFor(client: GrpcClient, to: string): Promise<readonly string[]> {
  const spec = { ...PRIVATE_SPEC, notify: [{ to, when: "failure", secret: "" } as const] };
  const results = await Promise.all([
    client.testNotification(receiver(to)),
    client.setDefaultReceivers({ receivers: [receiver(to)] }),
    client.submitJob({ jobId: newJobId(), spec }),
    client.submitFlow({ flowId: newJobId(), name: "f", jobs: [{ name: "a", spec }] }),
    client.putSchedule(scheduleOf(newJobId(), spec), false),
  ]);
  return results.map((result) => (result.ok ? "accepted" : result.error.message));
}

test("a secret with a host that is not allowed is rejected without revealing it", async () => {
  value(await setSecret(ann, "other-host", "http://localhost:1/token"));

  for (const error of await errorsFor(ann, "secret:other-host")) {
    expect(error).toContain("does not allow webhooks to the host in secret other-host");
    expect(error).not.toMatch(/localhost|token/);
  }
});

test("another user's secret is not a receiver", async () => {
  value(await setSecret(ann, "private", "http://localhost:1/token"));

  for (const error of await errorsFor(bob, "secret:private")) {
    expect(error).toContain("not allowed to use secret private");
  }
});

test("email is rejected without a mail server", async () => {
  for (const error of await errorsFor(ann, "mailto:ann@example.com")) {
    expect(error).toContain("has no mail server");
  }
});

test("another user can neither read a default receiver nor take over its secret", async () => {
  value(await setSecret(ann, "chat", "http://127.0.0.1:1/ann"));
  value(await ann.setDefaultReceivers({ receivers: [receiver("secret:chat")] }));
  value(await ann.removeSecret("chat"));

  const taken = await setSecret(bob, "chat", "http://127.0.0.1:1/bob");

  expect(taken).toMatchObject({ error: { code: "forbidden" } });
  expect(value(await bob.getDefaultReceivers()).receivers).toEqual([]);
});
