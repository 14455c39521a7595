import { afterAll, expect, test } from "bun:test";
import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate as settle } from "node:timers/promises";
import { BLOB_DEFAULTS } from "../../blobs/settings.ts";
import { ok } from "../../lib/result.ts";
import { READ_BYTES_MAX } from "../../model/blobs/store-limits.ts";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import type { NodeLabels } from "../../model/jobs/constraints.ts";
import { backupName, objectName } from "../../model/node/object-store-settings.ts";
import type { ObjectStorage } from "../../platform/blob-store.ts";
import { FakeWorld } from "../../replica/testing/fake-world.ts";
import { objectStoreOf } from "../../state/blobs/object-store.ts";
import type { Command } from "../../state/command.ts";
import { node, nodeInfo, TestCluster } from "../../state/testing/test-cluster.ts";
import { ObjectStoreTerm } from "./object-store-term.ts";
import { storeBackup } from "./save-timed-backup.ts";
import { type ConfiguredStore, STORE_TIMES } from "./store-context.ts";

type Options = ConstructorParameters<typeof ObjectStoreTerm>[0];

const STEP_MILLIS = 100;

const directory = mkdtempSync(join(tmpdir(), "nl-backup-"));
afterAll(() => rmSync(directory, { recursive: true }));

/** `sent` is what the service returns for a range that starts at `offset`. */
function inMemory(sent = (content: Buffer, offset: number) => content.subarray(offset)) {
  const objects = new Map<string, Buffer>();
  const storage: ObjectStorage = {
    async read(url, { offset, length }) {
      const content = objects.get(url);
      if (content === undefined) return null;
      return { sizeBytes: content.length, data: sent(content, offset).subarray(0, length) };
    },
    async write(url, chunks) {
      objects.set(url, Buffer.concat(await Array.fromAsync(chunks, (one) => Buffer.from(one))));
    },
    remove: async (url) => void objects.delete(url),
    async *list() {},
  };
  return { ...storage, objects };
}

/** Whether a leader asks for a successor within two minutes. */
async function givesUp(isDownAt: (seconds: number) => boolean): Promise<boolean> {
  const world = new FakeWorld();
  const cluster = new TestCluster({ nodes: 1, featureLevel: FEATURE_LEVEL });
  const respond = async (): Promise<void> => {
    if (isDownAt(world.clock.monotonicMillis() / 1000)) throw new Error("no response");
  };
  const objects = inMemory();
  const storage: ObjectStorage = {
    read: (url, range) => respond().then(() => objects.read(url, range)),
    write: (...request) => respond().then(() => objects.write(...request)),
    remove: respond,
    async *list() {
      yield* await respond().then(() => []);
    },
  };
  const backups = { recipients: [], everyMillis: 1, keep: 1 };
  return (await lead(world, cluster, { storage, backups })).includes("copies");
}

/** Lets n1 lead for two minutes. Returns the abilities for which it wanted a successor. */
async function lead(
  world: FakeWorld,
  cluster: TestCluster,
  store: Pick<ConfiguredStore, "storage" | "backups">,
): Promise<readonly string[]> {
  const needs: string[] = [];
  const options = {
    ...world,
    nodeId: "n1",
    store: { url: "s3://bucket", ...store },
    saveBackup: async () => "",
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
  return needs;
}

test("a leader that keeps failing at object storage hands over", async () => {
  expect(await givesUp(() => true)).toBe(true);
  expect(await givesUp((seconds) => seconds > 40)).toBe(true);
});

test("short outages of the service do not move leadership", async () => {
  expect(await givesUp((seconds) => seconds % 12 < 7)).toBe(false);
});

test.each([
  ["is used if a range can be read back", undefined, /^$/],
  ["is not used if it returns another range", (content: Buffer) => content, /^cannot read back/],
])("a service %s", async (_, sent, error) => {
  const cluster = new TestCluster({ nodes: 1, featureLevel: FEATURE_LEVEL });
  const storage = inMemory(sent);
  const backups = { recipients: [], everyMillis: 1, keep: 1 };

  await lead(new FakeWorld(), cluster, { storage, backups });

  expect(objectStoreOf(cluster.state)?.error).toMatch(error);
  expect(objectStoreOf(cluster.state)?.location !== "").toBe(sent === undefined);
  expect(storage.objects.size).toBe(0);
});

test.each([1, READ_BYTES_MAX, READ_BYTES_MAX + 1])(
  "a backup of %d bytes is saved only if its last chunk can be read back",
  async (sizeBytes) => {
    const path = join(directory, "backup.age");
    writeFileSync(path, randomBytes(sizeBytes));
    const working = inMemory();
    const truncating = inMemory((content, offset) => content.subarray(offset, -1));
    const denying = { ...inMemory(), read: () => Promise.reject(new Error("HTTP 403")) };

    await storeBackup(working, "s3://bucket/a", path);
    const failure = await storeBackup(truncating, "s3://bucket/a", path).catch(String);
    const denial = await storeBackup(denying, "s3://bucket/a", path).catch(String);

    expect(failure).toContain("cannot read back s3://bucket/a");
    expect(denial).toContain("HTTP 403");
    expect([working, truncating, denying].map(({ objects }) => objects.size)).toEqual([1, 0, 0]);
  },
);

test.each([
  ["with the same setting", [2, 2], 5],
  ["with its first store setting", [null, 2], 5],
  ["with a new setting", [2, 3], 3],
] as const)(
  "after the server with backup-keep 5 has left, one %s",
  async (_, [first, keep], kept) => {
    const cluster = new TestCluster({ nodes: 2, featureLevel: FEATURE_LEVEL });
    const restart = (number: number, count: number | null): void => {
      const labels: NodeLabels = count === null ? {} : { "nl.store/backup-keep": `${count}` };
      cluster.run({
        kind: "register-node",
        node: nodeInfo(number, { labels, featureLevel: FEATURE_LEVEL }),
      });
    };
    const names = new Set(
      [1, 2, 3, 4, 5, 6].map((index) => backupName(index, "2030-01-01T00:00:00Z")),
    );
    const storage: ObjectStorage = {
      ...inMemory(),
      remove: async (url) => void names.delete(objectName(url)),
      async *list(url) {
        if (url.endsWith("/backups"))
          yield* [...names].map((name) => ({ url: `${url}/${name}`, sizeBytes: 1 }));
      },
    };
    restart(1, first);
    restart(2, 5);

    cluster.run({ kind: "leave-node", nodeId: node(2), deadlineMillis: 0 });
    cluster.run({ kind: "forget-node", nodeId: node(2) });
    restart(1, keep);
    const backups = { recipients: ["age1"], everyMillis: 60_000, keep };
    await lead(new FakeWorld(), cluster, { storage, backups });

    expect(names.size).toBe(kept);
  },
);
