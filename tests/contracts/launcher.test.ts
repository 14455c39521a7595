import { afterAll, describe, expect, test } from "bun:test";
import { existsSync, mkdtempSync, readdirSync, readlinkSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { ok } from "../../engine/lib/result.ts";
import { CLONE } from "../../engine/task-host/drivers/launcher/linux.ts";
import { readMountTable } from "../../engine/task-host/drivers/launcher/mount-table.ts";
import { NewRoot } from "../../engine/task-host/drivers/launcher/new-root.ts";
import { mapUser } from "../../engine/task-host/drivers/launcher/privileges.ts";
import {
  continueInChild,
  dieWithParent,
  prepareToDieWithParent,
} from "../../engine/task-host/drivers/launcher/processes.ts";
import { bubblewrapSandbox } from "../../engine/task-host/drivers/process/bubblewrap.ts";
import { launchProcess } from "../../engine/task-host/drivers/process/launch-process.ts";
import { plainSandbox } from "../../engine/task-host/drivers/process/plain.ts";
import { ProcessDriver } from "../../engine/task-host/drivers/process/process-driver.ts";
import { initBelow } from "../../engine/task-host/drivers/process/process-table.ts";
import {
  isRoot,
  type Sandbox,
  type SandboxEntry,
} from "../../engine/task-host/drivers/process/sandbox.ts";
import { unshareSandbox } from "../../engine/task-host/drivers/process/unshare.ts";
import { isMissing } from "../support/requirements.ts";
import { DriverLab } from "./driver-lab.ts";
import { SANDBOX_VIEW } from "./sandboxes.ts";

function labOf(sandbox: Sandbox): DriverLab {
  const lab = new DriverLab(
    (hostDirectory) => new ProcessDriver({ sandbox, cgroups: null, hostDirectory }),
  );
  afterAll(() => lab.remove());
  return lab;
}

const plain = labOf(plainSandbox());
const confined = labOf(bubblewrapSandbox());

/** Why a plan with these steps did not start a command. */
async function failureOf(steps: SandboxEntry): Promise<string> {
  const entry: SandboxEntry = (plan) => {
    steps(plan);
    plan.call("exit", 0);
  };
  const started = await launchProcess({
    sandbox: { ...plainSandbox(), enter: () => ok(entry) },
    launch: plain.launch([]),
    cgroup: null,
    signal: new AbortController().signal,
  });
  return started.ok ? "" : started.error.detail;
}

describe("the launcher", () => {
  test("stops if the task host died before it", async () => {
    expect(await failureOf((plan) => dieWithParent(plan, process.pid + 1))).toEndWith(
      "the parent process has exited",
    );
  });

  test("stops in a child whose parent died before it", async () => {
    const failure = await failureOf((plan) => {
      const tieToParent = prepareToDieWithParent(plan);
      const [readFd, writeFd] = plan.pipe();
      // The parent closes its files as its death would, but sends no signal.
      plan.fork(() => {
        plan.close(writeFd);
        plan.call("read", readFd, new Uint8Array(1), 1);
        tieToParent();
        plan.call("exit", 0);
      });
      for (let fd = 0; fd < 20; fd++) plan.tolerate("any error", "close", fd);
      plan.call("wait4", -1);
    });

    expect(failure).toEndWith("the parent process has exited");
  });

  test("does not shorten an argument at a NUL character", async () => {
    expect(await plain.run(["echo", "a\0b"]).catch(String)).toContain("has a NUL character");
  });

  test("exits with 126 for a variable that the kernel finds too long", async () => {
    const { exit, stderr } = await plain.run(["true"], { env: { LONG: "x".repeat(3 << 20) } });

    expect([exit.exitCode, stderr]).toEqual([126, expect.stringContaining("too long")]);
  });
});

describe.skipIf(isMissing("unshare"))("the launcher's sandbox", () => {
  const [lab, bubblewrap] = [labOf(unshareSandbox()), labOf(bubblewrapSandbox())];

  test("names the step that failed, its call and the error", async () => {
    const mounts = [{ source: lab.directory, target: "/etc/passwd", readOnly: true }];

    expect(await lab.run(["true"], {}, { mounts }).catch(String)).toEndWith(
      "cannot mount /etc/passwd (openat: Not a directory)",
    );
  });

  test.each(["/work/link", "/work/link/below"])(
    "follows no link in the target %s",
    async (target) => {
      const [source, outside] = [
        mkdtempSync(`${lab.directory}/`),
        mkdtempSync(`${lab.directory}/`),
      ];
      symlinkSync(outside, join(source, "link"));

      const failure = await failureOf((plan) => {
        continueInChild(plan, CLONE.NEWNS | (isRoot() ? 0 : CLONE.NEWUSER));
        if (!isRoot()) mapUser(plan, { uid: 1, gid: 1 });
        const root = new NewRoot(plan, readMountTable());
        root.bindUntrusted({ source, target: "/work", isDirectory: true, flags: 0 });
        root.bindUntrusted({ source, target, isDirectory: true, flags: 0 });
      });

      expect(failure).toEndWith(`cannot mount ${target} (openat: Not a directory)`);
      expect(readdirSync(outside)).toEqual([]);
    },
  );

  test("lets a job fork while its account has more processes than the job's limit", async () => {
    const others = Array.from({ length: 8 }, () => Bun.spawn(["cat"], { stdin: "pipe" }));
    const resources = { cpuMillis: 500, memoryBytes: 1 << 26, pids: 6 };

    const { stdout } = await lab.run(["sh", "-c", "echo forked | cat"], { resources });

    for (const other of others) other.kill();
    expect(stdout).toBe("forked\n");
  });

  test.skipIf(isMissing("bubblewrap"))("looks like bubblewrap's, also with a device", async () => {
    const gpuDevices = ["/dev/fuse"].filter(existsSync);
    const view = async (one: DriverLab) =>
      (await one.run(["sh", "-c", SANDBOX_VIEW], {}, { gpuDevices })).stdout;

    const own = await view(lab);

    expect(own).toContain("/dev/null rw,nosuid");
    expect(own).toBe(await view(bubblewrap));
  });
});

test.skipIf(isMissing("bubblewrap"))(
  "bubblewrap gets a launcher that AppArmor can name",
  async () => {
    const started = await confined.start(["sleep", "60"]);

    const program = readlinkSync(`/proc/${initBelow(started.task.pid)}/exe`);
    await started.task.kill();
    await confined.end(started);

    expect(program).toContain("nl-launcher");
    expect(program).not.toStartWith("/memfd:");
  },
);
