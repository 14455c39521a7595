import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { randomBytes } from "node:crypto";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { generateIdentity, identityToRecipient } from "age-encryption";
import { ObjectBlobStore } from "../../engine/blobs/object-store/object-blob-store.ts";
import { objectChunks } from "../../engine/blobs/object-store/read-objects.ts";
import type { ClusterStatus } from "../../engine/client/client.ts";
import { ok } from "../../engine/lib/result.ts";
import { packBlob } from "../../engine/model/blobs/blob-id.ts";
import type { NodeId } from "../../engine/model/ids.ts";
import { storedBackups } from "../../engine/offline/stored-backups.ts";
import type { BlobLink } from "../../engine/platform/blob-store.ts";
import { S3Storage } from "../../engine/storage/object-store/s3-storage.ts";
import { storedPacks } from "../../engine/storage/testing/stored-packs.ts";
import { Lab } from "../cluster/harness/lab.ts";
import { LocalCluster } from "../cluster/harness/local-cluster.ts";
import { program } from "../cluster/harness/program.ts";
import { until } from "../cluster/harness/until.ts";
import { isMissing } from "../support/requirements.ts";
import { deleteBucket, FaultyProxy, S3_KEYS, startSeaweedFs } from "./seaweedfs.ts";

const lab = new Lab();
let proxy: FaultyProxy | undefined;
afterAll(async () => {
  proxy?.close();
  await lab.close();
});

const MIB = 1024 * 1024;
const STORE = "s3://jobs/prod";
const FLOW = `name: f
jobs:
  build: {run: "echo building; echo built >a.txt", artifacts: [a.txt], once: true, require: [pool=a]}
  gate: {run: "true", require: [pool=b]}
  publish: {run: "cat build/a.txt", after: [build, gate], require: [pool=b]}
`;

const storageAt = (endpoint: string, limits = {}, keys = S3_KEYS) =>
  new S3Storage({ endpoint, region: null, credentialsFile: null }, keys, limits);
const textStream = (text: string) => new Blob([text]).stream();

describe.skipIf(isMissing("seaweedfs"))("with SeaweedFS", () => {
  let endpoint: string;
  let network: FaultyProxy;
  let storage: S3Storage;
  const urlsIn = async (directory: string) =>
    (await Array.fromAsync(storage.list(directory))).map(({ url }) => url);

  beforeAll(async () => {
    const port = await startSeaweedFs(lab);
    endpoint = `http://127.0.0.1:${port}`;
    storage = storageAt(endpoint, { pageSize: 2 });
    network = new FaultyProxy(port);
    proxy = network;
  });

  describe("the client", () => {
    test("lists a directory over several pages", async () => {
      const urls = ["a", "b", "c", "d", "e"].map((name) => `s3://jobs/pages/${name}`);
      for (const url of [...urls, "s3://jobs/pages-2/f"])
        await storage.write(url, textStream("x"), 1);

      expect(await urlsIn("s3://jobs/pages")).toEqual(urls);
    });

    test("waits for a slow response, but not beyond its deadline", async () => {
      const url = "s3://jobs/slow";
      await storage.write(url, textStream("hello"), 5);
      const range = { offset: 1, length: 3 };
      const withShortTimeout = storageAt(network.endpoint, { requestMillis: 50, retryMillis: 0 });
      network.delayMillis = 300;

      const slice = await storageAt(network.endpoint).read(url, range);
      const outcomes = await Promise.allSettled([
        withShortTimeout.read(url, range),
        withShortTimeout.write(url, textStream("hello"), 5),
        withShortTimeout.list("s3://jobs/pages").next(),
      ]);
      network.delayMillis = 0;

      expect(slice).toEqual({ sizeBytes: 5, data: new TextEncoder().encode("ell") });
      const timedOut = { reason: { message: expect.stringContaining("no response within") } };
      expect(outcomes).toHaveLength(3);
      for (const outcome of outcomes) expect(outcome).toMatchObject(timedOut);
    });

    test("reports a wrong key as an error, not as a missing object", async () => {
      const wrong = storageAt(endpoint, {}, { ...S3_KEYS, AWS_SECRET_ACCESS_KEY: "wrong" });

      await expect(wrong.read("s3://jobs/ready", { offset: 0, length: 1 })).rejects.toThrow("403");
      await expect(wrong.list("s3://jobs/pages").next()).rejects.toThrow("SignatureDoesNotMatch");
    });

    test.each([1_000, 17 * MIB])("stores a blob of %d bytes only if it is intact", async (size) => {
      const data = randomBytes(size);
      const id = packBlob(Bun.CryptoHasher.hash("sha256", data, "hex"));
      const damaged = packBlob("0".repeat(64));
      const link: BlobLink = {
        read: async (_, { ranges }) =>
          ok(
            ranges.map(({ offset, length }) => ({
              sizeBytes: size,
              data: data.subarray(offset, offset + length),
            })),
          ),
      };
      const location = `s3://jobs/blobs-${size}`;
      const { signal } = new AbortController();
      const ignored = { recordedSize: () => null, onError: () => {} };
      const createHasher = () => new Bun.CryptoHasher("sha256");
      const ports = { storage, link, createHasher };
      const store = new ObjectBlobStore({ ...ports, location, signal, ...ignored });
      const source = { nodeId: "n1" as NodeId, address: "" };

      for (const one of [damaged, id]) {
        const blobs = [{ id: one, sizeBytes: size }];
        await new Promise((done) =>
          store.receive({ source, blobs, attemptId: "", mayRelay: false }, done),
        );
      }

      const url = `${location}/data/${id}`;
      expect(await urlsIn(`${location}/data`)).toEqual([url]);
      expect(Buffer.concat(await Array.fromAsync(objectChunks(storage, url))).equals(data)).toBe(
        true,
      );
    });

    test("gives up a reported object only if it is damaged or missing, not in an outage", async () => {
      const location = "s3://jobs/reported";
      const texts = ["good", "damaged", "missing"];
      const ids = texts.map((text) => packBlob(Bun.CryptoHasher.hash("sha256", text, "hex")));
      const [good = "", damaged = "", missing = ""] = ids.map((id) => `${location}/data/${id}`);
      await storage.write(good, textStream("good"), 4);
      await storage.write(damaged, textStream("DAMAGED"), 7);
      await storage.write(missing, textStream("missing"), 7);
      const store = new ObjectBlobStore({
        storage: storageAt(network.endpoint, { retryMillis: 0 }),
        location,
        link: { read: () => expect.unreachable() },
        createHasher: () => new Bun.CryptoHasher("sha256"),
        recordedSize: () => null,
        onError: () => {},
        signal: new AbortController().signal,
      });
      const verifiedSizes = async () => {
        await new Promise((done) => store.verify(ids, done));
        return ids.map((id) => store.sizeOf(id));
      };
      await store.load();
      await storage.remove(missing);

      network.setDown(true);
      const duringOutage = await verifiedSizes();
      network.setDown(false);

      expect(duringOutage).toEqual([4, 7, 7]);
      expect(await verifiedSizes()).toEqual([4, null, null]);
      await until(
        "one object is left",
        async () => (await urlsIn(`${location}/data`)).join() === good,
      );
    });
  });

  describe.skipIf(isMissing("sandbox"))("a cluster", () => {
    let cluster: LocalCluster;
    let location: string;

    async function nl(line: string, ...words: readonly string[]) {
      const outcome = await cluster.nl([...line.split(" "), ...words], { env: S3_KEYS });
      expect({ line, ...outcome }).toMatchObject({ line, code: 0 });
      return outcome;
    }

    async function statusWhen(
      what: string,
      holds: (status: ClusterStatus) => boolean,
    ): Promise<ClusterStatus> {
      const client = cluster.client();
      return until(what, async () => {
        const status = await client.getStatus();
        return status.ok && holds(status.value) && status.value;
      }).finally(() => client.close());
    }

    const objectCount = (count: number) =>
      until(`${count} objects`, async () => (await urlsIn(`${location}/data`)).length === count);

    /** The worker has no keys. Returns the function that drains, removes and deletes it. */
    async function joinWorker(name: string, pool: string): Promise<() => Promise<void>> {
      const token = (await nl("cluster join --worker -q")).stdout.trim();
      const port = cluster.portBase + (pool === "a" ? 3 : 4);
      const flags = `--join ${token} --addr 127.0.0.1:${cluster.portBase + 10} --name ${name} --roles worker --driver process --label pool=${pool} --listen 127.0.0.1:${port}`;
      const words = program("agent", "--dir", lab.path(name), ...flags.split(" "));
      const agent = Bun.spawn([...words], { env: lab.env, stdout: "ignore", stderr: "pipe" });
      const client = cluster.client();
      const failure = await Promise.race([
        agent.exited.then(() => agent.stderr.text()),
        until(`${name} has joined`, async () => {
          const listed = await client.listNodes();
          return listed.ok && listed.value.nodes.some(({ id }) => id === name) && "";
        }),
      ]).finally(() => client.close());
      expect(failure).toBe("");
      return async () => {
        await nl(`cluster leave ${name}`);
        agent.kill("SIGKILL");
        await agent.exited;
        rmSync(lab.path(name), { recursive: true, maxRetries: 3 });
      };
    }

    beforeAll(async () => {
      const identity = await generateIdentity();
      writeFileSync(lab.path("key.txt"), identity);
      writeFileSync(lab.path("f.yaml"), FLOW);
      cluster = await LocalCluster.allocate(lab, "dev");
      const env = {
        ...S3_KEYS,
        NL_STORE: STORE,
        NL_STORE_ENDPOINT: network.endpoint,
        NL_COPY_LIMIT: "1Ki",
        NL_BACKUP_RECIPIENT: await identityToRecipient(identity),
        NL_BACKUP_EVERY: "1s",
        NL_BACKUP_KEEP: "2",
      };
      const up = `up --nodes 1 --driver process --port-base ${cluster.portBase}`;
      expect(await cluster.nl(up.split(" "), { env })).toMatchObject({ code: 0 });
      const status = await statusWhen("it has a store", ({ objectStore }) => !!objectStore);
      location = status.objectStore?.location ?? "";
    });

    test("copies output beyond the size limit, and deletes it with its job", async () => {
      const { stdout } = await nl("run --name big -- sh -c", "env; seq 10000");
      await objectCount(1);

      await nl("rm big");

      await objectCount(0);
      expect(stdout).not.toContain(S3_KEYS.AWS_SECRET_ACCESS_KEY);
    });

    test("reads the data of a deleted worker node from object storage", async () => {
      const remove = await joinWorker("w1", "a");
      await nl("flow run f.yaml");
      await nl("wait build");

      await remove();

      expect(await urlsIn(`${location}/data`)).toHaveLength(2);
      expect(storedPacks(join(cluster.root, "n1"))).toEqual([]);
      expect((await nl("logs build")).stdout).toBe("building\n");
    });

    test("drains to a server during an outage, and copies afterwards", async () => {
      const remove = await joinWorker("w2", "a");
      await nl("run --name early --require pool=a -- seq 999");
      await objectCount(3);
      network.setDown(true);
      await nl("run --name late --require pool=a -- seq 1000");

      await remove();

      expect((await nl("logs early")).stdout).toEndWith("999\n");
      await nl("rm early");
      expect((await nl("logs late")).stdout).toEndWith("1000\n");
      expect((await nl("status")).stderr).toContain("object storage is unavailable");
      network.setDown(false);
      await until("the output is copied", async () =>
        (await nl("inspect late")).stdout.includes("object-store"),
      );
      await objectCount(3);
    });

    test("saves backups on a timer, keeps the last ones and reports their age", async () => {
      const [oldest] = await storedBackups(storage, location);
      const since = Date.now() + 500;

      const { webAddress } = await statusWhen(
        "a new backup",
        ({ objectStore }) => (objectStore?.backupAt ?? 0) > since,
      );

      const backups = await until("the oldest is deleted", async () => {
        const urls = await storedBackups(storage, location);
        return urls.length === 2 && urls;
      });
      expect(backups).not.toContain(oldest);
      expect((await nl("status")).stdout).toMatch(/backup +\S+ ago/);
      expect(await (await fetch(`${webAddress}/metrics`)).text()).toMatch(
        /^nl_backup_age_seconds \d/m,
      );
      const log = readFileSync(join(cluster.root, "n1", "nl.log"), "utf8");
      for (const key of Object.values(S3_KEYS)) expect(log).not.toContain(key);
    });

    test("is restored after the loss of every machine, and leaves the old objects alone", async () => {
      await nl("down --now");
      rmSync(cluster.root, { recursive: true });
      const old = location;
      const target = `--dir ${cluster.root} --nodes 1 --port-base ${cluster.portBase}`;
      const source = `${STORE} --store-endpoint ${endpoint} --identity key.txt`;

      const { stderr } = await nl(`snapshot restore ${source} ${target}`);
      const env = { ...S3_KEYS, NL_CONFIG: /NL_CONFIG=(\S+) /.exec(stderr)?.[1] ?? "" };
      expect(await cluster.nl(["up"], { env })).toMatchObject({ code: 0 });
      await joinWorker("w3", "b");
      await nl(/snapshot resume .*/.exec(stderr)?.[0] ?? "");

      expect(stderr).not.toMatch(/completed jobs will run again|jobs will fail/);
      await nl("wait publish");
      expect((await nl("logs publish")).stdout).toBe("built\n");
      const status = await statusWhen(
        "its data is copied",
        ({ objectStore, warnings }) =>
          !!objectStore?.backupAt && !warnings.join().includes("being copied"),
      );
      location = status.objectStore?.location ?? "";
      await objectCount(4);
      await nl("rm late");
      await objectCount(3);
      expect(location).not.toBe(old);
      expect(await urlsIn(`${old}/data`)).toHaveLength(3);
      const ambiguous = await cluster.nl(`snapshot inspect ${source}`.split(" "), { env });
      expect(ambiguous.stderr).toContain("has the backups of 2 clusters");
    });

    test("is restored from a copy of the bucket after the original is deleted", async () => {
      const since = Date.now();
      await statusWhen("a new backup", ({ objectStore }) => (objectStore?.backupAt ?? 0) > since);
      await nl("down --now");
      rmSync(cluster.root, { recursive: true });
      const copy = location.replace(STORE, "s3://replica/copy");
      for (const directory of ["data", "backups"]) {
        for (const object of await Array.fromAsync(storage.list(`${location}/${directory}`))) {
          const url = object.url.replace(location, copy);
          await storage.write(url, objectChunks(storage, object.url), object.sizeBytes);
        }
      }
      await deleteBucket(endpoint, "jobs");
      const target = `--dir ${cluster.root} --nodes 1 --port-base ${cluster.portBase}`;
      const source = `s3://replica/copy --store-endpoint ${endpoint} --identity key.txt`;

      await nl(`snapshot restore ${source} ${target}`);
      const env = { ...S3_KEYS, NL_STORE: "s3://replica/new", NL_STORE_ENDPOINT: endpoint };
      expect(await cluster.nl(["up"], { env })).toMatchObject({ code: 0 });

      expect((await nl("logs build")).stdout).toBe("building\n");
      const status = await statusWhen(
        "its data is copied",
        ({ objectStore, warnings }) =>
          !!objectStore?.available && !warnings.join().includes("being copied"),
      );
      expect(status.warnings.join()).not.toContain("not found");
      expect(await urlsIn(`${status.objectStore?.location}/data`)).toHaveLength(3);
      await nl("cp build:a.txt restored.txt");
      expect(readFileSync(lab.path("restored.txt"), "utf8")).toBe("built\n");
    });
  });
});
