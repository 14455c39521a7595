import { randomInt } from "node:crypto";
import { chmodSync, copyFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { orNull, succeeds } from "../../../engine/lib/result.ts";
import { hostDrivers } from "../../../engine/task-host/client/host-drivers.ts";
import { runningExecutable, runsAnotherExecutable } from "../../../engine/task-host/executable.ts";
import { nlFailure } from "../../cli/nl-failure.ts";
import { selfCommand } from "../../cli/process/self-command.ts";
import { agentPid, currentTaskHost } from "../../data-root/node-process.ts";
import { releasePorts, reserveFreePorts } from "../../data-root/ports.ts";
import { stopCluster } from "../../up/stop-cluster.ts";
import { driverFits } from "../add/run-test-job.ts";

const LIMIT_MILLIS = 90_000;
/** Away from the ports of a node that is stopped, and below those of outgoing connections. */
const PORTS = [24_000, 32_000] as const;

/**
 * Has this binary run a job in a temporary cluster, because a restarted node gets real jobs at once.
 * A failure counts only if the node's own binary passes, since the cause may be the machine.
 */
export async function testBinary(root: string, id: string): Promise<void> {
  const pid = agentPid(root, id);
  if (pid === null || !runsAnotherExecutable(pid)) return;
  const driver = await workingDriver(root, id);
  const directory = driver && orNull(() => mkdtempSync(join(tmpdir(), "nl-trial-")));
  if (!directory) return;
  try {
    // Under root, jobs run as another user.
    chmodSync(directory, 0o711);
    const error = await runJob(selfCommand(), join(directory, "new"), driver);
    if (error === null) return;
    const copy = join(directory, "nl");
    if (!succeeds(() => copyFileSync(runningExecutable(pid), copy))) return;
    if ((await runJob([copy], join(directory, "old"), driver)) !== null) return;
    throw nlFailure(
      "refused",
      `the new binary cannot run a job: ${error}`,
      "the node is unchanged",
    );
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/** A value of `--driver`. Docker is last, because it needs an image. */
async function workingDriver(root: string, id: string): Promise<string | undefined> {
  const host = currentTaskHost(root, id);
  const drivers = (host === null ? null : await hostDrivers(host)) ?? [];
  return ["process", "plain", "docker"].find((choice) =>
    drivers.some(({ name, usable }) => usable && driverFits(name, choice)),
  );
}

/** Returns the last line of a failure, or null. */
async function runJob(nl: readonly string[], root: string, driver: string): Promise<string | null> {
  // The user's settings and contexts name the real cluster and its storage.
  const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith("NL_"));
  const own = { NL_DATA_DIR: root, XDG_CONFIG_HOME: root, NL_MIN_FREE: "1Mi" };
  const env = { ...Object.fromEntries(inherited), ...own };
  const port = await reserveFreePorts(randomInt(...PORTS), 1).finally(releasePorts);
  const up = [...nl, "up", "--nodes=1", `--port-base=${port}`, `--driver=${driver}`];
  const job = [...nl, "run", "--pending-timeout=10s", "--", "true"];
  const error = (await failureOf(up, env)) ?? (await failureOf(job, env));
  await stopCluster(root, { graceMillis: 0 });
  return error;
}

async function failureOf(argv: string[], env: NodeJS.ProcessEnv): Promise<string | null> {
  const limit = { timeout: LIMIT_MILLIS, killSignal: "SIGKILL" };
  const child = orNull(() => Bun.spawn(argv, { env, stdout: "ignore", stderr: "pipe", ...limit }));
  if (child === null) return "it does not start";
  const [output, code] = await Promise.all([child.stderr.text(), child.exited]);
  const last = output.split("\n").findLast((line) => !/^(?:hint: |code: |\s|$)/.test(line));
  return code === 0 ? null : (last ?? `exit code ${code}`);
}
