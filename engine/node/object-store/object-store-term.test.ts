import { expect, test } from "bun:test";
import { setImmediate as settle } from "node:timers/promises";
import { BLOB_DEFAULTS } from "../../blobs/settings.ts";
import { ok } from "../../lib/result.ts";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import type { ObjectStorage } from "../../platform/blob-store.ts";
import { FakeWorld } from "../../replica/testing/fake-world.ts";
import type { Command } from "../../state/command.ts";
import { TestCluster } from "../../state/testing/test-cluster.ts";
import { ObjectStoreTerm } from "./object-store-term.ts";
import { STORE_TIMES } from "./store-context.ts";

type Options = ConstructorParameters<typeof ObjectStoreTerm>[0];

const STEP_MILLIS = 100;

/** Whether a leader asks for a successor within two minutes. */
async function givesUp(isDownAt: (seconds: number) => boolean): Promise<boolean> {
  const world = new FakeWorld();
  const cluster = new TestCluster({ nodes: 1, featureLevel: FEATURE_LEVEL });
  const respond = async (): Promise<void> => {
    if (isDownAt(world.clock.monotonicMillis() / 1000)) throw new Error("no response");
  };
  const storage: ObjectStorage = {
    read: () => respond().then(() => null),
    write: respond,
    remove: respond,
    async *list() {
      yield* await respond().then(() => []);
    },
  };
  const needs: string[] = [];
  const options = {
    ...world,
    nodeId: "n1",
    store: { url: "s3://bucket", storage, backups: { recipients: [], everyMillis: 1, keep: 1 } },
    replica: {
      view: cluster.state,
      time: world.clock.now,
      propose: ({ body }: Command, done: (result: unknown) => void) => done(ok(cluster.run(body))),
    },
    times: STORE_TIMES,
    blobSettings: BLOB_DEFAULTS,
    control: { sync: () => {} },
    logger: { log: () => {} },
    onUnable: (needed: string) => needs.push(needed),
  };
  const term = new ObjectStoreTerm(options as unknown as Options);

  term.start();
  for (let millis = 0; millis < 120_000; millis += STEP_MILLIS) {
    world.advance(STEP_MILLIS);
    await settle();
  }
  term.stop();
  return needs.includes("copies");
}

test("a leader that keeps failing at object storage hands over", async () => {
  expect(await givesUp(() => true)).toBe(true);
  expect(await givesUp((seconds) => seconds > 40)).toBe(true);
});

test("short outages of the service do not move leadership", async () => {
  expect(await givesUp((seconds) => seconds % 12 < 7)).toBe(false);
});
