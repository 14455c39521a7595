import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { chmodSync, existsSync, mkdirSync, readdirSync, statfsSync, writeFileSync } from "node:fs";
import { value } from "../../engine/api/testing/live-cluster.ts";
import { succeeds } from "../../engine/lib/result.ts";
import { SPEC_DEFAULTS } from "../../engine/model/job-fields/spec-defaults.ts";
import type { JobSpec } from "../../engine/model/job-spec.ts";
import type { JobDetail } from "../../engine/records/job-schema.ts";
import {
  createOutputs,
  outputsDamage,
} from "../../engine/task-host/artifacts/outputs-directory.ts";
import { copyChanges } from "../../engine/task-host/deprecated/copy-changes.ts";
import { isMissing, processDriver } from "../support/requirements.ts";
import { mountSmallDisk } from "../support/small-disk.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { until } from "./harness/until.ts";

/** Jobs with `here` have artifacts, results and inputs, and nl never changes their directory. */

const MIB = 1024 * 1024;
const DISK_MIB = 400;
const MIN_FREE_MIB = 200;
const isRoot = !isMissing("root");

const lab = new Lab();
const cluster = await LocalCluster.allocate(lab, "disk/dev");
const as = { own: [], other: ["--context", "bea"] } as const;

beforeAll(async () => {
  mkdirSync(lab.path("disk"));
  if (isRoot) mountSmallDisk(lab.path("disk"), `size=${DISK_MIB}m`);
  const account = isRoot ? { NL_ACCOUNT: "bea=nobody" } : {};
  const env = { ...account, NL_ARTIFACT_LIMIT: "180Mi", NL_MIN_FREE: `${MIN_FREE_MIB}Mi` };
  const flags = ["--nodes", "1", "--driver", processDriver(), "--port-base", `${cluster.portBase}`];
  expect(await cluster.nl(["up", ...flags], { env })).toMatchObject({ code: 0 });
  const issue = ["certs", "issue", "--user", "bea", "--role", "submitter", "--out", "bea"];
  expect(await cluster.nl(issue)).toMatchObject({ code: 0 });
  const keys = [
    "--ca-cert",
    "bea/ca.pem",
    "--cert",
    "bea/client.pem",
    "--key",
    "bea/client-key.pem",
  ];
  const add = ["context", "add", "bea", "--addr", cluster.addresses.join(), ...keys];
  expect(await cluster.nl(add)).toMatchObject({ code: 0 });
});

afterAll(async () => {
  if (isRoot) Bun.spawnSync(["umount", "--lazy", lab.path("disk")]);
  await lab.close();
});

let directories = 0;

/** A directory that every account can write to, after `setup` has run in it. */
async function project(setup = "true"): Promise<string> {
  const cwd = lab.path(`project-${directories++}`);
  mkdirSync(cwd);
  chmodSync(cwd, 0o777);
  await Bun.$`sh -ec ${`umask 0; ${setup}`}`.cwd(cwd);
  return cwd;
}

type Job = { cwd: string; keep: readonly string[]; run: string; context?: readonly string[] };

/** Runs a job, and lists what nl has kept of it. */
async function run({ cwd, keep, run: script, context = [] }: Job) {
  const nl = (...words: string[]) => cluster.nl([...context, ...words], { cwd });
  const flags = keep.flatMap((glob) => ["--artifact", glob]);
  const submitted = await nl("submit", "-q", "--here", ...flags, "--", "sh", "-ec", script);
  expect(submitted).toMatchObject({ code: 0 });
  const id = submitted.stdout.trim();
  const { code } = await nl("wait", id);
  const copy = lab.path(`kept-${id}`);
  mkdirSync(copy);
  await nl("cp", `${id}:`, `${copy}/`);
  const kept = await Bun.$`find . -mindepth 1 -printf '%P %y\n' | sort`.cwd(copy).text();
  const { detail, attempts }: JobDetail = JSON.parse(
    (await nl("inspect", id, "-o", "json")).stdout,
  );
  return { code, copy, kept: kept.split("\n").filter(Boolean), detail, files: attempts[0]?.files };
}

const listing = (cwd: string): Promise<string> =>
  Bun.$`find . -printf '%p %y %m %U %s %T@ %C@ %n\n' | sort`.cwd(cwd).text();

for (const [account, context] of Object.entries(as)) {
  describe.skipIf(account === "other" && !isRoot)(`as nl's ${account} account`, () => {
    test("a flow mixes them with sandboxed steps", async () => {
      const cwd = await project();
      const rows = "printf 'b\\na\\n' >rows.csv; echo 2 >n.json";
      const check = 'test -O "$NL_INPUTS" && stat -c %a "$NL_INPUTS" && echo "$NL_INPUTS" >inputs';
      const jobs = {
        extract: { here: ".", run: rows, artifacts: ["rows.csv"], result: "n.json" },
        sort: {
          after: "extract",
          run: "{ sort extract/rows.csv; echo $NL_RESULT_EXTRACT; } >sorted",
          artifacts: ["sorted"],
        },
        load: { here: ".", after: "sort", run: `cat "$NL_INPUTS/sort/sorted"; ${check}` },
      };
      writeFileSync(`${cwd}/flow.yaml`, JSON.stringify({ name: account, jobs }));

      const flow = await cluster.nl([...context, "flow", "run", "--wait", "flow.yaml"], { cwd });
      const logs = await cluster.nl([...context, "logs", "--flow", account, "--name", "load"]);

      expect(flow).toMatchObject({ code: 0 });
      expect(logs.stdout).toBe("a\nb\n2\n700\n");
      expect(readdirSync(cwd).sort()).toEqual(["flow.yaml", "inputs", "n.json", "rows.csv"]);
      const inputs = (await Bun.file(`${cwd}/inputs`).text()).trim();
      await until("the inputs are removed", () => !existsSync(inputs));
    });

    test("only what the attempt wrote is kept, also behind a named link, and nothing changes", async () => {
      const cwd = await project(
        "mkdir out out/old far; for f in out/a out/b out/c dump far/x; do echo old >$f; done; " +
          "touch -d tomorrow out/c; ln -s far linked",
      );
      const writes =
        "echo new >out/a; echo new >out/d; chmod 400 out/d; mkdir out/empty; ln -s ../dump out/l; " +
        "echo new >far/x; mkfifo out/pipe; ln dump backup; echo new >other; " +
        `find . -printf '%p %y %m %U %s %T@ %C@ %n\\n' | sort >${cwd}.listing`;

      const job = await run({
        cwd,
        context,
        keep: [`${cwd}/out`, "dump", "linked/x"],
        run: writes,
      });

      expect(job.kept).toEqual([
        "linked d",
        "linked/x f",
        "out d",
        "out/a f",
        "out/d f",
        "out/empty d",
        "out/l l",
      ]);
      expect(await Bun.file(`${job.copy}/out/a`).text()).toBe("new\n");
      expect(job.code).toBe(0);
      expect(job.detail).toContain("did not write dump");
      expect(job.files).toMatchObject({
        patterns: [
          { pattern: "out", storedCount: 3, storedBytes: 8, unchangedCount: 2 },
          { pattern: "dump", storedCount: 0, unchangedCount: 1, unchangedBytes: 4 },
          { pattern: "linked/x", storedCount: 1, writtenCount: 1 },
        ],
        notWritten: [{ kind: "unchanged", count: 3, names: ["dump", "out/b", "out/c"] }],
      });
      expect(await listing(cwd)).toBe(await Bun.file(`${cwd}.listing`).text());
    });
  });
}

test("a new directory without files is kept, and its pattern is reported", async () => {
  const cwd = await project("mkdir -p dumps/monday; echo old >dumps/monday/a");

  const job = await run({ cwd, keep: ["dumps", "out"], run: "mkdir out dumps/tuesday" });

  expect(job).toMatchObject({ code: 0, kept: ["dumps d", "dumps/tuesday d", "out d"] });
  expect(job.detail).toContain("no files match out");
  expect(job.detail).toContain("did not write dumps");
});

test.skipIf(!isRoot)("a file that the job's account cannot read fails the job", async () => {
  const cwd = await project("echo private >roots; chmod 640 roots; mkdir -m 700 closed");

  const job = await run({ cwd, context: as.other, keep: ["**"], run: "mv roots moved; echo >own" });

  expect(job).toMatchObject({ code: 1, kept: ["own f"] });
  expect(job.detail).toMatch(/exited with 0; artifacts: 1 skipped: nl cannot read moved: [^;]*$/);
});

test("nl's own directory is never collected", async () => {
  const job = await run({ cwd: lab.path("disk"), keep: ["."], run: "echo >mine" });

  expect(job).toMatchObject({ code: 0, kept: ["mine f"] });
});

test("a named link is followed to a file, but not to another artifact or into nl's directory", async () => {
  const cwd = await project(`ln -s ${lab.path("disk/dev")} own`);
  const script = "echo >a; echo >b; ln -s a to-a; ln -s b to-b";

  const job = await run({ cwd, keep: ["a", "to-a", "to-b", "own/**"], run: script });

  expect(job).toMatchObject({ code: 1, kept: ["a f", "to-a l", "to-b f"] });
  expect(job.detail).toMatch(/1 skipped: own: the link leads into nl's own/);
});

test.skipIf(!isRoot)("a named link is followed with the rights of the job's account", async () => {
  const cwd = await project("echo >roots; chmod 640 roots; mkdir -m 700 closed; echo >closed/x");
  const script = "ln -s roots file; ln -s closed/x below";

  const job = await run({ cwd, context: as.other, keep: ["file", "below"], run: script });

  expect(job).toMatchObject({ code: 1, kept: [] });
  expect(job.detail).toContain("file");
  expect(job.detail).toContain("below");
});

test("a file over artifact-limit fails the job, and is not copied", async () => {
  const job = await run({ cwd: await project(), keep: ["*"], run: "truncate -s 1T huge; echo >a" });

  expect(job).toMatchObject({ code: 1, kept: ["a f"] });
  expect(job.detail).toContain("huge: over the node's limit of 180 MiB");
});

test.skipIf(!isRoot)("a copy that would take the disk below min-free fails the job", async () => {
  const script = "truncate -s 170M large; echo >small";

  const job = await run({ cwd: await project(), context: as.other, keep: ["*"], run: script });

  const { bavail, bsize } = statfsSync(lab.path("disk"));
  expect(job).toMatchObject({ code: 1, kept: ["small f"] });
  expect(job.detail).toContain("large: not enough disk space");
  expect(bavail * bsize).toBeGreaterThan(MIN_FREE_MIB * MIB);
});

test("a rewritten file arrives although the step has caused more events than the kernel queues", async () => {
  const cwd = await project("mkdir out; echo 1 >rates; cp -p rates out/");
  const busy = "for i in $(seq 9000); do echo >>out/x; echo >>out/y; done; rm out/x out/y";

  const job = await run({ cwd, keep: ["out/*"], run: `${busy}; cp -p rates out/` });

  expect(job).toMatchObject({ code: 0, kept: ["out d", "out/rates f"] });
});

test.skipIf(!isRoot)(
  "a job that fills the node's disk through $NL_OUTPUTS is stopped",
  async () => {
    const script =
      'while :; do head -c 20M /dev/zero >>"$NL_OUTPUTS/large"; sleep 0.1; done || true';

    const { stderr } = await cluster.nl([
      "run",
      "--here",
      "--outputs",
      "optional",
      "--",
      "sh",
      "-c",
      script,
    ]);

    expect(stderr).toContain(
      "the node's disk is nearly full, and the job's files there, such as $NL_OUTPUTS",
    );
  },
);

test.skipIf(!isRoot)("outputs on a full disk do not count as complete", async () => {
  const disk = await project();
  mountSmallDisk(disk, "size=1m");
  using _ = { [Symbol.dispose]: () => void Bun.spawnSync(["umount", "--lazy", disk]) };
  const spec = { ...SPEC_DEFAULTS, here: "/", outputs: "required" } as JobSpec;
  const path = value(createOutputs(spec, disk, { uid: 0, gid: 0 }));
  const before = outputsDamage(spec, disk);

  succeeds(() => writeFileSync(`${path}/large`, Buffer.alloc(2 * MIB)));

  expect([before, outputsDamage(spec, disk)]).toEqual([
    null,
    expect.stringContaining("no space is left"),
  ]);
});

test.skipIf(!isRoot)("a disk that fills during the copy leaves no part of a file", async () => {
  const [here, disk] = [await project("truncate -s 3M large"), await project()];
  mountSmallDisk(disk, "size=8m");
  using _ = { [Symbol.dispose]: () => void Bun.spawnSync(["umount", "--lazy", disk]) };
  mkdirSync(`${disk}/copy`);
  const fill = () => succeeds(() => writeFileSync(`${disk}/filler`, Buffer.alloc(8 * MIB)));

  const gaps = await copyChanges({
    ...{ here, patterns: ["large"], sealed: [], target: `${disk}/copy` },
    ...{ limitBytes: 8 * MIB, minFreeBytes: 0 },
    before: { at: 0, versions: new Map(), unsearched: new Set(), watches: new Map() },
    watch: null,
    onProgress: (bytes) => bytes === MIB && fill(),
  });

  expect([...gaps.leftOut]).toEqual([["space", { count: 1, name: "large" }]]);
  expect(readdirSync(`${disk}/copy`)).toEqual([]);
});

test("nl validate rejects a path outside the directory, and warns of parallel runs", async () => {
  const job = { here: ".", run: "true", artifacts: ["out"] };
  const validate = (document: object) => {
    writeFileSync(lab.path("check.yaml"), JSON.stringify(document));
    return cluster.nl(["validate", "check.yaml"]);
  };
  const hourly = (fields: object) => ({ schedules: { s: { every: "1h", ...fields } } });
  const warning = { code: 0, stderr: expect.stringContaining("collect each other's files") };

  expect((await validate({ ...job, result: "/work/n" })).stderr).toContain("is not inside");
  expect(await validate({ ...job, array: { count: 2 } })).toMatchObject(warning);
  expect(await validate(hourly({ overlap: "allow", jobs: { job } }))).toMatchObject(warning);
  expect((await validate(hourly(job))).stderr).not.toContain("warning");
});
