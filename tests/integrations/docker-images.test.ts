import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from "bun:test";
import { $ } from "bun";
import { Lab } from "../cluster/harness/lab.ts";
import { LocalCluster } from "../cluster/harness/local-cluster.ts";
import { until } from "../cluster/harness/until.ts";
import { isMissing } from "../support/requirements.ts";

setDefaultTimeout(300_000);

/** What an image declares, and what a user of `docker run` tries, with a registry on loopback. */

const OCI = "application/vnd.oci.image";
const SCRIPT = 'echo "${MODE:-dry-run} $(id -u) $PWD"';

const digestOf = (bytes: Uint8Array): string =>
  `sha256:${Bun.CryptoHasher.hash("sha256", bytes, "hex")}`;

/** Serves images of one compressed layer. It never sends the layer of the image `stalled`. */
function serveImages(layer: Uint8Array<ArrayBuffer>, configs: Readonly<Record<string, object>>) {
  const blobs = new Map<string, Uint8Array<ArrayBuffer>>();
  const stored = (mediaType: string, bytes: Uint8Array<ArrayBuffer>) => {
    blobs.set(digestOf(bytes), bytes);
    return { mediaType, digest: digestOf(bytes), size: bytes.length };
  };
  const json = (value: object) => Buffer.from(JSON.stringify(value));
  const manifestOf = (name: string) => {
    const own = name === "stalled" ? Buffer.alloc(2048) : layer;
    const platform = { os: "linux", architecture: process.arch === "x64" ? "amd64" : "arm64" };
    const rootfs = { type: "layers", diff_ids: [digestOf(own)] };
    const image = json({ ...platform, rootfs, config: { Env: ["PATH=/bin"], ...configs[name] } });
    const config = stored(`${OCI}.config.v1+json`, image);
    const layers = [stored(`${OCI}.layer.v1.tar+gzip`, Bun.gzipSync(own, { level: 1 }))];
    return json({ schemaVersion: 2, mediaType: `${OCI}.manifest.v1+json`, config, layers });
  };
  return Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    idleTimeout: 0,
    fetch(request) {
      const [, , name = "", kind, digest = ""] = new URL(request.url).pathname.split("/");
      if (kind === "blobs" && name === "stalled") return new Promise<Response>(() => undefined);
      if (kind === "blobs") return new Response(blobs.get(digest));
      if (kind !== "manifests") return new Response("{}", { status: name === "" ? 200 : 404 });
      const manifest = manifestOf(name);
      const type = `${OCI}.manifest.v1+json`;
      const headers = { "content-type": type, "docker-content-digest": digestOf(manifest) };
      return new Response(manifest, { headers });
    },
  });
}

const CONFIGS = {
  service: { Entrypoint: ["env", "MODE=production"], User: "1000:1000", WorkingDir: "/etc" },
  bare: {},
  stopping: { StopSignal: "SIGUSR1" },
};

describe.skipIf(isMissing("docker"))("a job with an image", () => {
  let lab: Lab;
  let cluster: LocalCluster;
  let registry: ReturnType<typeof serveImages>;
  const image = (name: string): string => `127.0.0.1:${registry.port}/${name}:1`;
  const run = (name: string, ...words: readonly string[]) =>
    cluster.nl(["run", "--image", image(name), ...words]);

  beforeAll(async () => {
    lab = new Lab();
    const container = (await $`docker create alpine:latest true`.text()).trim();
    await $`docker export -o ${lab.path("layer.tar")} ${container}; docker rm ${container}`.quiet();
    const layer = await Bun.file(lab.path("layer.tar")).bytes();
    registry = serveImages(layer, CONFIGS);
    // Docker 28 then has the layer in another compression, and describes a pulled image as empty.
    await $`docker import ${lab.path("layer.tar")} ${image("base")}`.quiet();
    cluster = await LocalCluster.allocate(lab, "cluster");
    await cluster.up("--nodes", "1");
  });
  afterAll(async () => {
    await lab.close();
    await $`docker rmi ${["base", ...Object.keys(CONFIGS)].map(image)}`.quiet().nothrow();
    await registry.stop(true);
  });

  test("gets its entrypoint, user and working directory", async () => {
    const { stdout } = await run("service", "--", "sh", "-c", SCRIPT);

    expect(stdout).toBe("production 1000 /etc\n");
  });

  test("runs as nobody in /tmp if it declares nothing, not even a command", async () => {
    expect((await run("bare", "--", "sh", "-c", SCRIPT)).stdout).toBe("dry-run 65534 /tmp\n");
  });

  test.each([
    ["a shell", ["sh"]],
    ["another program", ["env", "sh"]],
  ])("is stopped with its STOPSIGNAL if it is %s", async (_what, command) => {
    const script = "trap 'echo USR1; exit' USR1; echo ready; while :; do sleep 0.1; done";
    const id = (await run("stopping", "-d", "--", ...command, "-c", script)).stdout.trim();
    const output = async (): Promise<string> => (await cluster.nl(["logs", id])).stdout;
    await until("the trap is set", async () => (await output()).includes("ready"));

    await cluster.nl(["cancel", id]);
    await cluster.nl(["wait", id]);

    expect(await output()).toContain("USR1");
  });

  test("times out during a pull that stalls", async () => {
    const { code, stderr } = await run("stalled", "--timeout", "2s", "--", "true");

    expect(stderr).toContain("still pulling its image after 2 s");
    expect(code).toBe(124);
  });

  test("takes --rm and -m 64m", async () => {
    const limit = "cat /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes";

    const { stdout } = await run("bare", "--rm", "-m", "64m", "--", "sh", "-c", limit);

    expect(stdout).toBe(`${64 * 1024 * 1024}\n`);
  });

  test.each([
    [["-it", "--", "sh"], "use -i alone"],
    [["-u", "root", "--", "id"], "root-user"],
    [["--", "mkdir", "/app"], "the image is read-only"],
  ])("is told the way out of %j", async (words, hint) => {
    const { code, stderr } = await run("bare", ...words);

    expect(stderr).toContain(hint);
    expect(code).not.toBe(0);
  });
});
