import { expect, test } from "bun:test";
import { SYSTEM_PATH } from "../../engine/task-host/drivers/process/system-path.ts";
import type { ExecLaunch } from "../../engine/task-host/drivers/task-driver.ts";
import { type DriverLab, firstOutput, type StartedTask, typed } from "./driver-lab.ts";

type Traits = {
  readonly isSandbox: boolean;
  readonly isImageless: boolean;
  readonly array?: string;
};

/** An exec command runs in the task's sandbox, with no more privileges, and does not outlive it. */
export function runsPrograms(lab: DriverLab, traits: Traits): void {
  const { isSandbox, isImageless, array } = traits;
  const runsOn = ["sh", "-c", "echo mine >place; echo up; sleep 1000"];

  test("runs an exec command inside the task's sandbox", async () => {
    const started = await lab.start(runsOn, { env: { COLOUR: "green" } });
    await firstOutput(started);

    const ran = await lab.open(
      started,
      ["sh", "-c", 'cat place; cat; echo "$COLOUR" >&2; exit 7'],
      {
        input: "typed\n",
      },
    );

    expect(ran).toEqual({ code: 7, stdout: "mine\ntyped\n", stderr: "green\n" });
    await stop(lab, started);
  });

  test("an exec command has the task's privileges", async () => {
    const started = await lab.start(["sh", "-c", `said=$(${RIGHTS}); echo "$said"; sleep 1000`]);
    await firstOutput(started);
    const ran = await lab.open(started, ["sh", "-c", RIGHTS]);
    await stop(lab, started);

    expect(ran.stdout).toContain("CapEff");
    if (isSandbox) expect(ran.stdout).toContain("NoNewPrivs:\t1");
    // The bounding set is irrelevant for a process that cannot gain privileges.
    const output = Buffer.concat(started.output.stdout).toString();
    expect(withoutBounds(ran.stdout)).toBe(withoutBounds(output));
  });

  test("an exec command gets a terminal of the client's size", async () => {
    const started = await lab.start(runsOn);

    // Docker sets the terminal size only after the command has started.
    const size = "until stty size 2>/dev/null | grep -v '^0'; do sleep 0.01; done";
    const ran = await lab.open(started, ["sh", "-c", `test -t 0 && test -t 1 && ${size}; exit 3`], {
      terminal: { columns: 91, rows: 31 },
    });

    expect(ran).toMatchObject({ code: 3, stdout: "31 91\r\n" });
    await stop(lab, started);
  });

  test("a shell on a terminal has its own exit code", async () => {
    const started = await lab.start(runsOn);

    const shell = ["sh", "-c", "command -v bash >/dev/null && exec bash; exec sh"];
    const ran = await lab.open(started, shell, {
      terminal: { columns: 80, rows: 24 },
      input: "exit 4\n",
    });

    expect(ran).toMatchObject({ code: 4 });
    await stop(lab, started);
  });

  test("kills only the specified exec command", async () => {
    const started = await lab.start(runsOn);
    const { task } = started;
    await firstOutput(started);
    const opened = await task.open(silent(["sleep", "1000"]));
    if (!opened.ok) throw new Error(opened.error);

    await opened.value.kill();

    expect(await opened.value.exited).toBe(137);
    expect(await lab.open(started, ["cat", "place"])).toMatchObject({ code: 0, stdout: "mine\n" });
    await stop(lab, started);
  });

  test("an exec command ends with its task", async () => {
    const started = await lab.start(runsOn);
    const opened = await started.task.open(silent(["sleep", "1000"]));
    if (!opened.ok) throw new Error(opened.error);

    await stop(lab, started);

    expect(await opened.value.exited).not.toBe(0);
  });

  test("the children of an exec command are not reported as background processes", async () => {
    const started = await lab.start(["sh", "-c", "echo up; until test -e go; do sleep 0.05; done"]);
    await firstOutput(started);

    await started.task.open(silent(["sh", "-c", "(sleep 1000 & touch go; wait); true"]));

    const { exit } = await lab.end(started);
    expect([exit.exitCode, exit.killedProcesses ?? []]).toEqual([0, []]);
  });

  if (array && isImageless) entersStartingElement(lab);

  if (!isSandbox) return;
  test("an exec command sees the task's processes, and none of the host's", async () => {
    const started = await lab.start(["sh", "-c", "echo up; exec sleep 4711"]);
    await firstOutput(started);
    const ran = await lab.open(started, ["sh", "-c", "cat /proc/[0-9]*/cmdline | tr '\\0' ' '"]);
    await stop(lab, started);

    expect(ran.stdout).toContain("sleep 4711");
    expect(ran.stdout).not.toContain("bun");
  });
}

/** A starter reports an element before it executes the command. A long PATH widens that gap. */
function entersStartingElement(lab: DriverLab): void {
  test("an exec command enters an element that is still searching for its program", async () => {
    const PATH = `${"/-:".repeat(10_000)}${SYSTEM_PATH}`;
    const started = await lab.start(["sleep", "1000"], { env: { PATH } });

    const ran = await lab.open(started, ["/bin/sh", "-c", "exit 5"]);

    expect(ran.code).toBe(5);
    await stop(lab, started);
  });
}

const RIGHTS = "grep -E '^(Cap|NoNewPrivs|Seccomp:)' /proc/self/status; id -u; id -g";
const withoutBounds = (text: string): string => text.replace(/CapBnd.*\n/, "");

const silent = (command: readonly string[]): ExecLaunch => ({
  command,
  terminal: null,
  stdin: typed(""),
  onOutput: () => undefined,
});

async function stop(lab: DriverLab, started: StartedTask): Promise<void> {
  await started.task.kill();
  await lab.end(started);
}
