import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ok } from "../../engine/lib/result.ts";
import type { DriverChoice } from "../../engine/model/job-spec.ts";
import { NO_PERMISSIONS } from "../../engine/model/node/permissions.ts";
import { TaskHostClient } from "../../engine/task-host/client/task-host-client.ts";
import type { HostChecks } from "../../engine/task-host/client/watch-host.ts";
import { bootMillis } from "../../engine/task-host/lease/boot-clock.ts";
import type { HostSettings } from "../../engine/task-host/server/host-settings.ts";
import { program } from "../cluster/harness/program.ts";
import type { TaskHostWorld } from "./task-host.ts";

const UNTIL_MILLIS = 120_000;
/** That of `nl task-host`, which has no flag for it. */
const USUAL_IDLE_MILLIS = 60_000;

/** An agent in the test process would otherwise retire the built host, as one of another build. */
export const CURRENT_HOST: HostChecks = {
  runsAnotherExecutable: () => false,
  hasOtherDockerAccess: () => false,
  hasMissedScope: () => false,
  tryScope: async () => ok(undefined),
};

/** Real task hosts, each in a process and a directory of its own. */
export class HostLab implements TaskHostWorld {
  readonly directory: string;
  readonly runsOn = ["sleep", "600"];
  readonly #clients: TaskHostClient[] = [];
  readonly #driver: DriverChoice;
  /** The idle timeout of hosts that are started from now on. */
  idleMillis: number;

  constructor(
    driver: DriverChoice,
    options: {
      readonly parent?: string;
      readonly directoryName?: string;
      readonly idleMillis?: number;
    } = {},
  ) {
    const parent = options.parent ?? mkdtempSync(join(tmpdir(), "nl-host-"));
    this.directory = join(parent, options.directoryName ?? "tasks");
    this.#driver = driver;
    this.idleMillis = options.idleMillis ?? USUAL_IDLE_MILLIS;
  }

  connect(settings?: HostSettings): TaskHostClient {
    const client = new TaskHostClient({
      ...(settings === undefined ? {} : { settings }),
      directory: this.directory,
      command: this.commandFor(this.directory),
      // Tasks write their traces to the test's directories.
      permissions: { ...NO_PERMISSIONS, plainAsRoot: true },
      logger: { log: () => undefined },
    });
    this.#clients.push(client);
    return client;
  }

  /** Starts a host that serves this directory. */
  commandFor(directory: string): readonly string[] {
    // The built nl starts in a third of the time that the source needs.
    if (this.idleMillis === USUAL_IDLE_MILLIS) {
      const flags = ["--node", "n1", "--driver", this.#driver, "--allow-plain"];
      return program("task-host", "--dir", directory, ...flags);
    }
    const script = join(import.meta.dir, "task-host-process.ts");
    return [process.execPath, script, directory, this.#driver, `${this.idleMillis}`];
  }

  exits(code: number): readonly string[] {
    return ["sh", "-c", `exit ${code}`];
  }

  bootMillis(): number {
    return bootMillis();
  }

  async until(holds: () => boolean): Promise<void> {
    const deadline = performance.now() + UNTIL_MILLIS;
    while (!holds()) {
      if (performance.now() > deadline) throw new Error(`not within ${UNTIL_MILLIS} ms: ${holds}`);
      await Bun.sleep(15);
    }
  }

  /** Null: no host serves the directory. */
  hostPid(): number | null {
    const [pid] = /(?<="pid":)\d+/.exec(this.#pidFile()) ?? [];
    return pid !== undefined && isProcessRunning(Number(pid)) ? Number(pid) : null;
  }

  /** An exiting host may remove the file at any time. */
  #pidFile(): string {
    try {
      return readFileSync(join(this.directory, "task-host.pid"), "utf8");
    } catch {
      return "";
    }
  }

  /** Sends SIGKILL and waits for the exit. */
  async killHost(): Promise<void> {
    const pid = this.hostPid();
    if (pid === null) return;
    process.kill(pid, "SIGKILL");
    await this.until(() => !isProcessRunning(pid));
  }

  async stopHost(): Promise<void> {
    for (const client of this.#clients) client.stop();
    const pid = this.hostPid();
    if (pid === null) return;
    process.kill(pid, "SIGTERM");
    await this.until(() => !isProcessRunning(pid));
  }

  async tearDown(): Promise<void> {
    await this.stopHost();
    rmSync(join(this.directory, ".."), { recursive: true, force: true });
  }
}

export function isProcessRunning(pid: number): boolean {
  try {
    return !/^State:\s+Z/m.test(readFileSync(`/proc/${pid}/status`, "latin1"));
  } catch {
    return false;
  }
}
