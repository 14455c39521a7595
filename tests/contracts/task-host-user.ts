import { bubblewrapSandbox } from "../../engine/task-host/drivers/process/bubblewrap.ts";
import { Cgroups } from "../../engine/task-host/drivers/process/cgroups.ts";
import { plainSandbox } from "../../engine/task-host/drivers/process/plain.ts";
import { ProcessDriver } from "../../engine/task-host/drivers/process/process-driver.ts";
import { unshareSandbox } from "../../engine/task-host/drivers/process/unshare.ts";
import { DriverLab, firstOutput } from "./driver-lab.ts";

/**
 * Runs shell scripts as tasks, for tests that need an ordinary user: `SANDBOX PIDS SCRIPT…`.
 * With `warm` after the sandbox's name, all scripts are elements of one array. With
 * `warm-work`, each also has its own /work. With `auto` or `on`, they are a backlog with that setting.
 * The directory $VOLUME is mounted read-only at /volume.
 * Prints the probe and the outcomes of each script and of an exec command.
 */
const [wanted = "", pids = "", ...scripts] = process.argv.slice(2);
const [sandboxName, mode = ""] = wanted.split(" ");
const sandboxReuse = mode === "auto" || mode === "on" ? mode : undefined;
const [array, backlog] = sandboxReuse === undefined ? [mode, ""] : ["", "user/alice"];
const cgroups = Cgroups.open("never");
const createDriver = (hostDirectory: string): ProcessDriver => {
  const sandboxes = [bubblewrapSandbox(), unshareSandbox(), plainSandbox()];
  const sandbox = sandboxes.find(({ name }) => name === sandboxName) ?? plainSandbox();
  return new ProcessDriver({ sandbox, cgroups, hostDirectory, settings: { sandboxReuse } });
};
const lab = new DriverLab(createDriver, array, backlog);
const resources = { cpuMillis: 500, memoryBytes: 64 * 1024 * 1024, pids: Number(pids) };
const source = process.env["VOLUME"];
const mounts = source === undefined ? [] : [{ source, target: "/volume", readOnly: true }];

const { status } = await lab.driver.probe();
const results = [];
for (const script of scripts) {
  const command = ["sh", "-c", script];
  const ran =
    array === "warm-work" ? lab.runInWork(command) : lab.run(command, { resources }, { mounts });
  results.push(await ran);
}
const runsOn = ["sh", "-c", "echo mine >place; echo up; sleep 1000"];
const started = await lab.start(runsOn, { resources });
await firstOutput(started);
const execResult = await lab.open(started, ["sh", "-c", "cat place; id -u; exit 7"]);
await started.task.kill();
await lab.end(started);
await lab.driver.close?.();
lab.remove();
console.log(JSON.stringify({ status, results, execResult }));
