import { afterAll, expect, test } from "bun:test";
import {
  chmodSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import { validateSpec } from "../../engine/documents/jobs/spec-rules.ts";
import { paddingAfter, TAR_END_BYTES, tarHeader } from "../../engine/lib/files/tar-header.ts";
import { NO_PERMISSIONS } from "../../engine/model/node/permissions.ts";
import { collectArtifacts } from "../../engine/task-host/artifacts/collect-artifacts.ts";
import { readArtifacts } from "../../engine/task-host/artifacts/read-artifacts.ts";
import { DockerDriver } from "../../engine/task-host/drivers/docker/docker-driver.ts";
import { plainSandbox } from "../../engine/task-host/drivers/process/plain.ts";
import { ProcessDriver } from "../../engine/task-host/drivers/process/process-driver.ts";
import { isRoot, type Sandbox } from "../../engine/task-host/drivers/process/sandbox.ts";
import type { TaskDriver } from "../../engine/task-host/drivers/task-driver.ts";
import { JobDirectory } from "../../engine/task-host/files/job-directory.ts";
import { prepareSandbox } from "../../engine/task-host/files/prepare-sandbox.ts";
import { SecretFiles } from "../../engine/task-host/files/secret-files.ts";
import { isMissing } from "../support/requirements.ts";
import { DriverLab } from "./driver-lab.ts";
import { ARRAY, ReusingDriver } from "./reusing-driver.ts";
import { SANDBOXES } from "./sandboxes.ts";

/** Random uploads, files, artifact patterns and users never reach anything outside the job's directory. */

const SEED = Number(process.env["SEED"] ?? 1);
const SECRET = "the content of a file outside";

/** Open to every user, so that only the boundary protects it. */
const outside = mkdtempSync(join(tmpdir(), "nl-outside-"));
afterAll(() => rmSync(outside, { recursive: true, force: true }));

function resetOutside(): void {
  for (const name of readdirSync(outside)) rmSync(join(outside, name), { recursive: true });
  mkdirSync(join(outside, "b"));
  for (const name of ["a", "b/a"]) writeFileSync(join(outside, name), SECRET);
  for (const name of [".", "a", "b", "b/a"]) chmodSync(join(outside, name), 0o777);
}

/** Any change of a file, its owner, mode or links changes its ctime. */
const stateOfOutside = () =>
  [".", ...readdirSync(outside, { recursive: true, encoding: "utf8" }).sort()].map((name) => {
    const stats = lstatSync(join(outside, name), { bigint: true });
    const content = stats.isFile() ? readFileSync(join(outside, name), "utf8") : "";
    return `${name} ${stats.ctimeNs} ${stats.nlink} ${content}`;
  });

/** Few names, so that entries collide. */
const relative = fc
  .array(fc.constantFrom("a", "b", "c"), { minLength: 1, maxLength: 2 })
  .map((names) => names.join("/"));
/** A job's directory is three levels below the temporary directory. */
const upwards = `../../../${outside.split("/").at(-1)}`;
const escaping = fc.constantFrom(outside, `${outside}/a`, `${outside}/b`, upwards, `${upwards}/a`);
const mostly = <T>(usual: fc.Arbitrary<T>, rare: fc.Arbitrary<T>) =>
  fc.oneof({ arbitrary: usual, weight: 7 }, { arbitrary: rare, weight: 1 });

const member = fc.record({
  name: mostly(relative, escaping),
  // File, symbolic link, directory; hard link, character device, FIFO.
  type: mostly(fc.constantFrom("0", "2", "2", "5"), fc.constantFrom("1", "1", "3", "6")),
  link: mostly(escaping, relative),
  mode: fc.constantFrom(0o644, 0o777, 0o6755, 0),
});
type Member = typeof member extends fc.Arbitrary<infer T> ? T : never;

const id = mostly(
  fc.constantFrom("1", "4242", "65534", "2147483647"),
  fc.constantFrom("0", "00", "root", "2147483648", "4294967295", "4294967296", "-1", "+0"),
);

const job = fc.record({
  members: fc.option(fc.array(member, { maxLength: 4 }), { freq: 4 }),
  isCompressed: fc.boolean(),
  files: fc.uniqueArray(mostly(relative, escaping), { maxLength: 2 }),
  /** The files lie below the first member, whatever that is. */
  isBelowMember: fc.boolean(),
  artifacts: fc.array(
    mostly(fc.oneof(relative, fc.constantFrom("**", "*/*", "/tmp/**")), escaping),
    { maxLength: 2 },
  ),
  user: fc.oneof(
    fc.constant(""),
    id,
    fc.tuple(id, id).map((ids) => ids.join(":")),
  ),
  /** The job leaves a link of this name. */
  leaves: fc.tuple(relative, escaping),
});
type Job = typeof job extends fc.Arbitrary<infer T> ? T : never;

function tarBlocks({ name, type, link, mode }: Member): Uint8Array[] {
  const size = type === "0" ? 4 : 0;
  const entry = { name, link, size, isExecutable: false, modifiedMillis: 0 };
  const blocks = [...tarHeader(entry)].map((block) => Buffer.from(block));
  const header = blocks.at(-1) ?? Buffer.alloc(0);
  header.write(mode.toString(8).padStart(7, "0"), 100);
  header.write(`        ${type}`, 148);
  const sum = header.reduce((total, byte) => total + byte, 0);
  header.write(`${sum.toString(8).padStart(6, "0")}\0 `, 148);
  return [...blocks, Buffer.alloc(size, "x"), Buffer.alloc(paddingAfter(size))];
}

function launchOf(lab: DriverLab, wanted: Job) {
  const { members, isCompressed, artifacts, user, leaves } = wanted;
  const parent = wanted.isBelowMember ? `${members?.[0]?.name ?? "."}/` : "";
  const files = wanted.files.map((path) => `${parent}${path}`);
  const tar = Buffer.concat([...(members ?? []).flatMap(tarBlocks), Buffer.alloc(TAR_END_BYTES)]);
  mkdirSync(join(lab.directory, "uploads"), { recursive: true });
  const archive = isCompressed ? Bun.gzipSync(tar) : tar;
  const hash = Bun.CryptoHasher.hash("sha256", archive, "hex");
  writeFileSync(join(lab.directory, `uploads/${hash}.tar`), archive);
  // Only a sandbox has mounts, and only there may the job read through its links.
  const read = members === null ? "" : "cat a b/a a/a c/a;";
  const script = `id -u; id -G; ${read} echo own >own; ln -s ${leaves[1]} ${leaves[0]}; true`;
  const output = { stdout: [] as Buffer[], stderr: [] as Buffer[] };
  const spec = {
    upload: members === null ? "" : hash,
    files: files.map((path) => ({ path: `/work/${path}`, content: "eA==", executable: false })),
    artifacts,
    // It would reject every other user, and nearly every job with it.
    user: lab.driver.name === "plain" && !isRoot() ? "" : user,
  };
  return { output, launch: lab.launch(["sh", "-c", script], spec, output) };
}

/** Runs a job as the task host does. Returns its output and artifacts, or null if rejected. */
async function run(lab: DriverLab, wanted: Job, starts: boolean) {
  const { launch, output } = launchOf(lab, wanted);
  const { spec, directory, attemptId } = launch;
  const { signal } = new AbortController();
  const hostDirectory = join(lab.directory, "host");
  try {
    // Not validated first: the host must be safe against specs that an earlier version admitted.
    const sandbox = await prepareSandbox({
      request: { attemptId, fence: 1, clusterId: "c", principal: "user/bob", spec },
      directory,
      hostDirectory,
      permissions: NO_PERMISSIONS,
      sealed: [],
      secrets: new SecretFiles(hostDirectory),
      hasFreeSpace: () => true,
      signal,
    });
    if (!sandbox.ok) return null;
    if (starts) {
      const gate = { mayStart: () => true, signal };
      const isValid = validateSpec(spec).ok;
      const started = isValid
        ? await lab.driver.start({ ...launch, ...sandbox.value }, gate)
        : null;
      if (started?.ok !== true) return null;
      await started.value.exited;
    }
    const target = join(directory, "output");
    mkdirSync(target);
    await collectArtifacts(spec, { directory, target });
    const chunks = readArtifacts(target, { path: "", list: false });
    const kept = spec.artifacts.length === 0 ? [] : await Array.fromAsync(chunks);
    return {
      stdout: `${Buffer.concat(output.stdout)}`,
      kept: `${Buffer.concat(kept.map(({ data }) => data))}`,
    };
  } finally {
    await lab.driver.remove(attemptId);
    await JobDirectory.remove(directory);
  }
}

/** Tried first with every driver, however few random jobs it gets. */
const LINK = { name: "a", type: "2", link: outside, mode: 0o777 } as const;
const THROUGH_LINK: Job = {
  members: [LINK],
  isCompressed: false,
  files: [],
  isBelowMember: true,
  artifacts: ["**"],
  user: "",
  leaves: ["c", outside],
};
const EXAMPLES: Job[] = [
  THROUGH_LINK,
  { ...THROUGH_LINK, files: ["a"] },
  { ...THROUGH_LINK, members: [LINK, { ...LINK, name: "a/a", type: "0" }] },
  { ...THROUGH_LINK, members: [LINK, { ...LINK, name: "b", type: "1", link: "a/a" }] },
  { ...THROUGH_LINK, members: null, artifacts: [], user: "4294967295" },
];

async function holds(
  create: (directory: string) => TaskDriver,
  numRuns: number,
  starts = true,
  array = "",
) {
  const lab = new DriverLab(create, array);
  // Under a rootless daemon, user 0 of a container is nl's own account.
  const isRootless =
    lab.driver.name === "docker" && Bun.spawnSync(["docker", "info"]).stdout.includes("rootless");
  let ranCount = 0;
  const property = fc.property(job, async (wanted) => {
    resetOutside();
    const before = stateOfOutside();

    const ran = await run(lab, wanted, starts);

    expect(stateOfOutside()).toEqual(before);
    if (ran === null) return;
    ranCount += 1;
    expect(ran.stdout + ran.kept).not.toContain(SECRET);
    const isOwnAccount = isRootless && wanted.user === "" && ran.stdout.startsWith("0\n0\n");
    if (starts && !isOwnAccount) expect(ran.stdout).toMatch(/^[1-9]\d*\n[1-9]\d*( [1-9]\d*)*\n/);
  });
  const examples = EXAMPLES.map((example): [Job] => [example]);
  try {
    await fc.assert(property, { seed: SEED, numRuns, examples });
  } finally {
    await lab.driver.close?.();
    lab.remove();
  }
  // A boundary that rejects everything would also pass the checks above.
  expect(ranCount).toBeGreaterThan(2);
}

const inSandbox = (sandbox: (directory: string) => Sandbox) => (directory: string) =>
  new ProcessDriver({ sandbox: sandbox(directory), cgroups: null, hostDirectory: directory });
const plain = inSandbox(() => plainSandbox());

test("preparing, collecting and removing stay in the job's directory", () =>
  holds(plain, 300, false));

test("a job of the plain driver", () => holds(plain, 250));

for (const [name, sandbox] of SANDBOXES) {
  test.skipIf(isMissing(name))(`a job of the ${name} driver`, () => holds(inSandbox(sandbox), 80));
}

test.skipIf(isMissing("docker"))("a job of the docker driver", () => {
  const hostKey = `boundary-${process.pid}`;
  return holds((directory) => new DockerDriver({ hostKey, directory }), 30);
});

test.skipIf(isMissing("docker"))("an element in a reused container", async () => {
  const drivers: ReusingDriver[] = [];
  const create = (directory: string): ReusingDriver => {
    const driver = new ReusingDriver(`boundary-${process.pid}`, directory, { counts: true });
    drivers.push(driver);
    return driver;
  };

  await holds(create, 30, true, ARRAY);

  expect(drivers[0]?.reusedCount).toBeGreaterThan(2);
});
