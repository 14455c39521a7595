import { afterAll, expect, test } from "bun:test";
import { chmodSync, existsSync, mkdirSync, mkdtempSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseJobSpec } from "../../engine/documents/jobs/parse-job-spec.ts";
import { plainSpec } from "../../engine/documents/jobs/plain-spec.ts";
import type { AttemptId } from "../../engine/model/ids.ts";
import type { JobSpec } from "../../engine/model/job-spec.ts";
import { enforcedLimit } from "../../engine/model/jobs/here.ts";
import { restricted } from "../../engine/model/jobs/restricted.ts";
import { NO_PERMISSIONS } from "../../engine/model/node/permissions.ts";
import type { TaskRequest } from "../../engine/platform/task-host.ts";
import { launchProcess } from "../../engine/task-host/drivers/process/launch-process.ts";
import { plainSandbox } from "../../engine/task-host/drivers/process/plain.ts";
import { prepareSandbox } from "../../engine/task-host/files/prepare-sandbox.ts";
import { SecretFiles } from "../../engine/task-host/files/secret-files.ts";
import { isMissing } from "../support/requirements.ts";

const directory = realpathSync(mkdtempSync(join(tmpdir(), "nl-here-")));
chmodSync(directory, 0o755);
afterAll(() => rmSync(directory, { recursive: true }));

const idOf = (...words: string[]) =>
  Bun.spawnSync(["id", ...words])
    .stdout.toString()
    .trim();
const name = process.getuid?.() === 0 ? "nobody" : idOf("-un");
const account = { name, uid: Number(idOf("-u", name)), gid: Number(idOf("-g", name)), home: "/h" };
const accounts = [{ ...account, principal: "user/alice", needsAdmin: true }];
const HERE = {
  ...plainSpec(["sh", "-c", 'id -u; id -G; pwd; echo "$HOME"']),
  here: directory,
  machine: "desk",
};

/** The output of the job, or why it did not start. */
async function run(spec: JobSpec, principal = "user/alice"): Promise<string> {
  const task = { attemptId: "000000000001-1" as AttemptId, fence: 1, clusterId: "" };
  const { signal } = new AbortController();
  const prepared = await prepareSandbox({
    request: { ...task, spec, principal } as TaskRequest,
    permissions: { ...NO_PERMISSIONS, accounts, machine: "desk" },
    directory,
    hostDirectory: directory,
    sealed: [],
    secrets: new SecretFiles(directory),
    hasFreeSpace: () => true,
    signal,
  });
  if (!prepared.ok) return prepared.error.detail;
  let output = "";
  const onOutput = (_: string, bytes: Uint8Array): void => {
    output += Buffer.from(bytes).toString();
  };
  const env = { NL_JOB_ID: directory, NL_ATTEMPT: "1", NL_FENCE: "1" };
  const launch = { ...task, ...prepared.value, directory, env, onOutput };
  const started = await launchProcess({ sandbox: plainSandbox(), launch, cgroup: null, signal });
  if (!started.ok) return started.error.detail;
  await started.value.exited;
  return output;
}

test("a job with here runs in its directory as the account, with the account's groups", async () => {
  expect(await run(HERE)).toBe(`${account.uid}\n${idOf("-G", name)}\n${directory}\n/h\n`);
});

test("the directory is entered with the account's rights, and is never created", async () => {
  const [closed, missing] = [join(directory, "closed"), join(directory, "missing")];
  mkdirSync(closed, { mode: 0o600 });

  expect(await run({ ...HERE, here: closed })).toContain("cannot enter it");
  expect(await run({ ...HERE, here: missing })).toContain("does not exist");
  expect(existsSync(missing)).toBe(false);
  chmodSync(closed, 0o700);
});

test("the task host checks the user, the role and the machine itself", async () => {
  expect(await run(HERE, "user/bob")).toContain("--account bob=ACCOUNT");
  expect(await run(restricted(HERE))).toContain("the admin role");
  expect(await run({ ...HERE, machine: "laptop" })).toContain("--shared");
});

test("only the limits that a job specifies are enforced, even at their default values", () => {
  const parsed = parseJobSpec({ run: "true", here: "/srv", timeout: "1h" });
  if (!parsed.ok) throw new Error(parsed.error.message);
  const spec = parsed.value;

  expect(enforcedLimit(spec, "timeoutMillis", spec.timeoutMillis)).toBe(3_600_000);
  expect(enforcedLimit(spec, "pids", spec.resources.pids)).toBe(Number.POSITIVE_INFINITY);
});

test.each([{ user: "0" }, { image: "alpine" }, { artifacts: ["/work/a"] }, { network: "none" }])(
  "here rejects %j",
  (field) => {
    const parsed = parseJobSpec({ run: "true", here: "/srv", ...field });

    expect(parsed).toMatchObject({ error: { field: Object.keys(field)[0] } });
  },
);

test.skipIf(isMissing("root"))(
  "the account's groups are looked up by its name and id",
  async () => {
    const program = `
    const { DriverLab } = await import("./driver-lab.ts");
    const { plainSandbox } = await import("../../engine/task-host/drivers/process/plain.ts");
    const { ProcessDriver } = await import("../../engine/task-host/drivers/process/process-driver.ts");
    const lab = new DriverLab((hostDirectory) =>
      new ProcessDriver({ sandbox: plainSandbox(), cgroups: null, hostDirectory }));
    for (const account of ${JSON.stringify([account, { ...account, uid: 4321 }])}) {
      const ran = lab.run(["id", "-G"], { here: "/" }, { account });
      console.log(await ran.then(({ stdout }) => stdout, String));
    }
    lab.remove();`;
    const groups = join(directory, "group");
    await Bun.write(groups, "team:x:4444:nobody\n");
    const script = 'mount --bind "$0" /etc/group && exec "$@"';

    const output =
      await Bun.$`unshare --mount sh -c ${script} ${groups} ${process.execPath} -e ${program}`
        .cwd(import.meta.dir)
        .text();

    expect(output).toStartWith(`${account.gid} 4444\n`);
    expect(output).toContain("no account nobody with id 4321");
  },
);
