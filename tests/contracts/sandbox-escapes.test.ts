import { afterAll, describe, expect, test } from "bun:test";
import { ProcessDriver } from "../../engine/task-host/drivers/process/process-driver.ts";
import type { Sandbox } from "../../engine/task-host/drivers/process/sandbox.ts";
import { isMissing } from "../support/requirements.ts";
import { ALLOWED_BY_PROBE, buildCallProbe, CALL_PROBE_TITLE } from "./call-probe.ts";
import { DriverLab } from "./driver-lab.ts";
import { FORBIDDEN_CALLS_PROGRAM } from "./escapes.ts";
import { SANDBOXES } from "./sandboxes.ts";

for (const [name, sandbox] of SANDBOXES) {
  describe.skipIf(isMissing(name, "perl") || process.arch !== "x64")(name, () => filters(sandbox));
}

function filters(sandbox: () => Sandbox): void {
  const lab = new DriverLab(
    (hostDirectory) =>
      new ProcessDriver({
        sandbox: sandbox(),
        cgroups: null,
        hostDirectory,
      }),
  );
  afterAll(() => lab.remove());

  const run = {
    "a task": (script: string) => lab.run(["perl", "-e", script]),
    "an exec session": async (script: string) => {
      const started = await lab.start(["sleep", "1000"]);
      const ran = await lab.open(started, ["perl", "-e", script]);
      await started.task.kill();
      await lab.end(started);
      return ran;
    },
  } as const;

  test.each(["a task", "an exec session"] as const)(
    "%s is denied every forbidden system call",
    async (user) => {
      const { stdout } = await run[user](FORBIDDEN_CALLS_PROGRAM);

      expect(stdout).toBe("tried\n");
    },
  );

  test.skipIf(isMissing("gcc"))(`${CALL_PROBE_TITLE}, also in a warm sandbox`, async () => {
    const mounts = [{ source: buildCallProbe(lab.directory), target: "/probe", readOnly: true }];

    const cold = await lab.run(["/probe"], {}, { mounts });
    const warm = await lab.run(
      ["sh", "-c", "cat /proc/1/comm; /probe"],
      {},
      { mounts, array: "a" },
    );

    await lab.driver.close?.();
    expect(cold.stdout).toBe(ALLOWED_BY_PROBE);
    expect(warm.stdout).toBe(`nl-starter\n${ALLOWED_BY_PROBE}`);
  });
}
