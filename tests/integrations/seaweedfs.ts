import { mkdirSync, writeFileSync } from "node:fs";
import { connect, createServer, type Server, type Socket } from "node:net";
import { findFreePorts } from "../../cmd/data-root/ports.ts";
import { S3Requests } from "../../engine/storage/object-store/s3-requests.ts";
import type { Lab } from "../cluster/harness/lab.ts";
import { until } from "../cluster/harness/until.ts";
import { toolPath } from "../support/requirements.ts";

export const S3_KEYS = { AWS_ACCESS_KEY_ID: "test-key-id", AWS_SECRET_ACCESS_KEY: "test-secret" };

/** The filer calls itself at this offset, even if its gRPC port is set to another. */
const GRPC_OFFSET = 10_000;
const PORTS_FROM = 8_200;
const SERVICES = ["master", "volume", "filer", "s3"];

/** Starts SeaweedFS with the bucket `jobs`, and returns its S3 port. The lab stops it. */
export async function startSeaweedFs(lab: Lab): Promise<number> {
  const base = await freePorts();
  const { AWS_ACCESS_KEY_ID: accessKey, AWS_SECRET_ACCESS_KEY: secretKey } = S3_KEYS;
  const identity = { name: "nl", credentials: [{ accessKey, secretKey }], actions: ["Admin"] };
  mkdirSync(lab.path("weed"));
  writeFileSync(lab.path("s3.json"), JSON.stringify({ identities: [identity] }));
  const flags = [
    ...SERVICES.map((name, at) => `-${name}.port=${base + at}`),
    `-dir=${lab.path("weed")}`,
    `-s3.config=${lab.path("s3.json")}`,
    "-ip=127.0.0.1",
    "-ip.bind=127.0.0.1",
    "-s3",
    "-s3.port.iceberg=0",
    "-master.telemetry=false",
    "-master.raftHashicorp",
    "-master.volumeSizeLimitMB=1024",
    "-volume.max=32",
    "-volume.minFreeSpace=0",
  ];
  const log = Bun.file(lab.path("weed.log"));
  // By default a new bucket gets seven volumes, which takes longer.
  const env = { ...lab.env, WEED_MASTER_VOLUME_GROWTH_COPY_1: "1" };
  const options = { cwd: lab.path("weed"), env, stdout: "ignore", stderr: log } as const;
  Bun.spawn([toolPath("seaweedfs"), "server", ...flags], options).unref();
  const port = base + SERVICES.indexOf("s3");
  const client = new Bun.S3Client({
    accessKeyId: accessKey,
    secretAccessKey: secretKey,
    endpoint: `http://127.0.0.1:${port}`,
    bucket: "jobs",
  });
  // An administrator's first write creates the bucket.
  const write = () => client.write("ready", "yes", { retry: 0 });
  await until("SeaweedFS has the bucket", write);
  // Once it has a volume, it delays writes until about 15 seconds after its start.
  await until("SeaweedFS stores objects", write);
  return port;
}

/** SeaweedFS deletes the objects with it. */
export async function deleteBucket(endpoint: string, bucket: string): Promise<void> {
  const requests = new S3Requests({ endpoint, region: null, credentialsFile: null }, S3_KEYS);
  const limits = { timeoutMillis: 60_000, retryMillis: 0 };
  await requests.send({ action: "delete it", method: "DELETE", url: `s3://${bucket}`, ...limits });
}

async function freePorts(): Promise<number> {
  for (let base = PORTS_FROM; base < GRPC_OFFSET; base += SERVICES.length) {
    const isFree = async (port: number) => (await findFreePorts(port, SERVICES.length, 1)) === port;
    if ((await isFree(base)) && (await isFree(base + GRPC_OFFSET))) return base;
  }
  throw new Error("no free ports for SeaweedFS");
}

/** A TCP proxy on loopback that can drop connections, or delay responses. */
export class FaultyProxy {
  delayMillis = 0;
  #isDown = false;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();

  constructor(port: number) {
    this.#server = createServer((client) => {
      if (this.#isDown) return void client.destroy();
      const service = connect(port, "127.0.0.1");
      for (const socket of [client, service]) {
        this.#sockets.add(socket);
        socket.on("error", () => {});
        socket.on("close", () => {
          this.#sockets.delete(socket);
          for (const one of [client, service]) one.destroy();
        });
      }
      client.pipe(service);
      service.on("data", (data) => {
        client.write(data);
      });
      client.on("data", () => {
        if (this.delayMillis === 0 || service.isPaused()) return;
        service.pause();
        setTimeout(() => service.resume(), this.delayMillis).unref();
      });
    }).listen(0, "127.0.0.1");
  }

  get endpoint(): string {
    return `http://127.0.0.1:${(this.#server.address() as { port: number }).port}`;
  }

  setDown(isDown: boolean): void {
    this.#isDown = isDown;
    for (const socket of this.#sockets) socket.destroy();
  }

  close(): void {
    this.setDown(true);
    this.#server.close();
  }
}
