import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { randomBytes } from "node:crypto";
import { cpSync, mkdirSync, readdirSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { nodeDirectory } from "../../cmd/data-root/cluster-file.ts";
import { isMissing } from "../support/requirements.ts";
import { mountSmallDisk } from "../support/small-disk.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { until } from "./harness/until.ts";

const MIB = 1024 * 1024;

let lab: Lab;
let cluster: LocalCluster;
let earlier = "";

/** After its ballast and min-free, n1 has about 50 MiB for data. n2 has the machine's disk. */
describe.skipIf(isMissing("root", "sandbox"))("data that does not fit on a node", () => {
  beforeAll(async () => {
    lab = new Lab();
    cluster = await LocalCluster.allocate(lab, "dev");
    await cluster.found();
    cpSync(disk(), lab.path("kept"), { recursive: true });
    mountSmallDisk(disk(), "size=220m,mode=0700");
    cpSync(lab.path("kept"), disk(), { recursive: true });
    const limits = ["--min-free", "100Mi", "--artifact-limit", "1Gi", "--upload-limit", "2Gi"];
    for (const id of ["n1", "n2"]) cluster.startAgent(id, "--driver", "process", ...limits);
    await cluster.leader();
    earlier = (await run("n1", "echo kept >file")).id;
  });

  afterAll(async () => {
    cluster.closeClients();
    Bun.spawnSync(["umount", "--lazy", disk()]);
    await lab.close();
  });

  test("an artifact over the limit fails its job without a retry", async () => {
    const { state, attempts } = await run("n1", "truncate -s 2G file", "--retries", "1");

    expect(state).toBe("failed");
    expect(attempts).toMatchObject([
      { detail: expect.stringContaining("1.0 GiB (artifact-limit)") },
    ]);
  });

  test.each([
    ["over the limit", 1024 * 1024 * MIB, "2.0 GiB (upload-limit)"],
    ["larger than the disk", 500 * MIB, "not enough disk space for 500 MiB"],
  ])("an upload %s is refused before it is read", async (name, bytes, words) => {
    mkdirSync(lab.path(name));
    writeFileSync(lab.path(name, "file"), "");
    truncateSync(lab.path(name, "file"), bytes);

    const submit = ["submit", "--addr", cluster.addressOf("n1"), "--upload", lab.path(name)];
    const { stderr } = await cluster.nl([...submit, "--", "true"]);

    expect(stderr).toContain(`error: upload: ${lab.path(name)}: `);
    expect(stderr).toContain(words);
  });

  test("an input fails the job that needs it, and leaves no partial file", async () => {
    const { id } = await run("n2", "truncate -s 70M file");
    writeFileSync(lab.path("job.yaml"), "start_timeout: 1s");

    const { state, attempts } = await run("n1", "true", "--after", id, "-f", lab.path("job.yaml"));

    expect(state).toBe("failed");
    expect(attempts.at(-1)?.detail).toContain("not enough disk space for 70.0 MiB");
    expect(readdirSync(join(disk(), "store/tmp"))).toEqual([]);
  });

  test.each(["truncate -s 500M file", "head -c 80M /dev/zero >file"])(
    "the artifact of %p fails its job, and nothing else is lost",
    async (script) => {
      const { state, attempts } = await run("n1", script);

      expect(state).toBe("failed");
      expect(attempts.at(-1)?.detail).toContain("not enough disk space");
      expect((await run("n1", "grep kept */file >file", "--after", earlier)).state).toBe(
        "completed",
      );
      expect(cluster.packsOf("n1", earlier)).toHaveLength(1);
    },
  );
});

test.skipIf(isMissing("sandbox"))(
  "a store full of uploads fails the job whose artifact it cannot keep",
  async () => {
    await using stack = new AsyncDisposableStack();
    const lab = stack.adopt(new Lab(), (one) => one.close());
    const cluster = await LocalCluster.allocate(lab, "dev");
    const up = ["up", "--nodes", "1", "--driver", "process", "--port-base", `${cluster.portBase}`];
    expect(await cluster.nl(up, { env: { NL_STORE_LIMIT: "4Mi" } })).toMatchObject({ code: 0 });
    mkdirSync(lab.path("in"));
    writeFileSync(lab.path("in", "data"), randomBytes(3 * MIB));
    const produce = (size: string) =>
      cluster.nl([
        "run",
        "--upload",
        lab.path("in"),
        "--artifact",
        "file",
        "--",
        "truncate",
        "-s",
        size,
        "file",
      ]);

    const [small, large] = [await produce("512K"), await produce("2M")];

    expect([small.code, large.code]).toEqual([0, 1]);
    expect(large.stderr).toContain("4.0 MiB (store-limit)");
  },
);

const disk = (): string => nodeDirectory(cluster.root, "n1");

async function run(node: string, script: string, ...flags: readonly string[]) {
  const submit = ["submit", "-q", "--require", `node=${node}`, "--artifact", "file", ...flags];
  const id = await until("the leader has space for the job", async () => {
    const { code, stdout, stderr } = await cluster.nl([...submit, "--", "sh", "-c", script]);
    return !stderr.includes("low_disk") && (code === 0 ? stdout.trim() : stderr);
  });
  const job = await cluster.client().waitJob(id, new AbortController().signal);
  return job.ok ? job.value : expect.unreachable(job.error.message);
}
