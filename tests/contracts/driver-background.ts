import { beforeAll, expect, test } from "bun:test";
import { until } from "../cluster/harness/until.ts";
import { type DriverLab, firstOutput } from "./driver-lab.ts";

const sh = (script: string): readonly string[] => ["sh", "-c", script];

/** Runs in the background until the main process has exited and been reaped. */
const AFTER_EXIT = "while kill -0 $$ 2>/dev/null; do sleep 0.01; done";
/** One process that never ends. */
const WORK = "tail -f /dev/null";

/** What a driver does with the processes that outlive the main one. */
export function waitsForBackground(lab: DriverLab): void {
  // As in a task host. The probe decides which init a container gets.
  beforeAll(() => lab.driver.probe());

  test("after TERM, a script's child can finish, also if it does not hold the output", async () => {
    const child = `trap 'sleep 1; exit' TERM; echo up; exec >/dev/null 2>&1; while :; do sleep 0.1; done`;
    const started = await lab.start(sh(`(${child}); echo next`), { killGraceMillis: 60_000 });
    await firstOutput(started);

    expect(await started.task.terminate()).toBe(true);

    const { exit, stdout } = await lab.end(started);
    expect([stdout, exit.signal, exit.killedProcesses ?? []]).toEqual(["up\n", "SIGTERM", []]);
  });

  test("after TERM, a script's child can print more than a pipe holds", async () => {
    const child = `trap 'seq 50000; exit' TERM; echo up; while :; do sleep 0.1; done`;
    const started = await lab.start(sh(`(${child}); echo next`), { killGraceMillis: 3_600_000 });
    await firstOutput(started);

    await started.task.terminate();

    expect((await lab.end(started)).stdout).toEndWith("\n49999\n50000\n");
  });

  test("after TERM, KILL ends a child that has outlived its script", async () => {
    const child = `trap 'sleep 0.3; echo saving' TERM; echo up; while :; do sleep 0.1; done`;
    const started = await lab.start(sh(`(${child}); echo next`), { killGraceMillis: 3_600_000 });
    await firstOutput(started);
    await started.task.terminate();
    await until("the child saves", () => started.output.stdout.length > 1);

    await started.task.kill();

    expect((await lab.end(started)).stdout).toBe("up\nsaving\n");
  });

  test("a background process that holds one stream can finish, and changes no exit code", async () => {
    const writer = `(${AFTER_EXIT}; sleep 0.3; echo late >&2; exit 9) >/dev/null &`;

    const { exit, stderr } = await lab.run(sh(`${writer} exit 3`));

    expect(stderr).toBe("late\n");
    expect(exit).toMatchObject({ exitCode: 3, signal: "", killedProcesses: [] });
  });

  test("a background process that does not hold the output is killed and reported", async () => {
    const { exit } = await lab.run(sh(`${WORK} >/dev/null 2>&1 &`), { killGraceMillis: 50 });

    expect(exit.exitCode).toBe(0);
    expect(exit.killedProcesses?.join()).toMatch(/^(?:tail|sh)$/);
  });

  test.each([
    ["ends by itself a moment later", `(${AFTER_EXIT}; sleep 0.5) &`],
    ["is a daemon", "setsid sleep 90 &"],
    ["only reads from a daemon", "setsid sleep 90 | cat &"],
    ["is the sleep of a killed watchdog", "kill $( (sleep 90 >&- & exec >&-; wait) & echo $!)"],
  ])("a background process that %s is not reported", async (_, script) => {
    const { exit } = await lab.run(sh(`exec >/dev/null 2>&1; ${script}`));

    expect([exit.exitCode, exit.killedProcesses ?? []]).toEqual([0, []]);
  });

  test.each(["terminate", "kill"] as const)(
    "%s ends the wait for a background process, and the exit stays the task's own",
    async (stop) => {
      const started = await lab.start(sh(`(${AFTER_EXIT}; echo alone >&2; exec ${WORK}) & exit 3`));
      // A container reports the exit in this stream, and the two streams have no common order.
      await until("the command has exited", () => started.output.stderr.length > 0);

      expect(await started.task[stop]()).toBe(false);

      const { exit } = await lab.end(started);
      expect(exit).toMatchObject({ exitCode: 3, signal: "" });
      expect(exit.killedProcesses).toHaveLength(1);
    },
  );

  test("the wait for a background process ends with the grace period", async () => {
    const { exit } = await lab.run(sh(`${WORK} &`), { killGraceMillis: 50 });

    expect(exit.exitCode).toBe(0);
    expect(exit.killedProcesses).toHaveLength(1);
  });
}
