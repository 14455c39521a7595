import {
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { homedir } from "node:os";
import { basename, dirname, join } from "node:path";
import { orNull, type Result } from "../../../engine/lib/result.ts";
import { tryReadFile } from "../../../engine/storage/small-files/try-read-file.ts";
import { runningExecutable } from "../../../engine/task-host/executable.ts";
import { type Manager, quoted, unitDirectory, workerUnitName } from "../../agent/service-unit.ts";
import { withoutSettings } from "../../agent/settings/settings.ts";
import { nlFailure } from "../../cli/nl-failure.ts";
import { runTool } from "../../cli/process/run-tool.ts";
import { nodeLog } from "../../data-root/cluster-file.ts";
import { joinedDirectory, withoutLinks } from "../../data-root/data-root.ts";
import { agentPid, logBytes, logSince, stopAgent } from "../../data-root/node-process.ts";
import { processIds } from "../../data-root/process-scan.ts";
import { rejectRestartFromJob } from "../../data-root/restart-from-job.ts";
import {
  cronWord,
  readCronLines,
  setRebootLine,
  WORKER_CRON_MARK,
} from "../../up/at-boot/cron-line.ts";
import { enableLingering, isLingering } from "../../up/at-boot/lingering.ts";
import { exitReason } from "../../up/start-report.ts";
import { type Stopping, stopCluster } from "../../up/stop-cluster.ts";
import { unitMachine } from "./installation.ts";
import type { NodeFlags, Replies } from "./messages.ts";

const START_LIMIT_MILLIS = 60_000;
const STOP_LIMIT_MILLIS = 30_000;
const POLL_MILLIS = 100;
const UNIT = "nl.service";

/** How a node runs that nothing starts at boot. */
export const UNSUPERVISED = "background process";
export const WITH_CRON = "background process, @reboot in the crontab";

/** Where the remote script puts the binary for this account. */
export const installedProgram = (): string =>
  process.getuid?.() === 0 ? "/usr/local/lib/nl/nl" : join(homedir(), ".local/lib/nl/nl");

type Started = Pick<Replies["started"], "how" | "warning">;

/**
 * Keeps the node in a directory of this machine running: with systemd where it can, otherwise as a
 * background process that cron starts again at boot.
 */
export class NodeService {
  /** Nodes of other hosts may then use the same program and directory of units. */
  readonly mayShareHome: boolean;
  readonly #program: string;
  readonly #directory: string;
  readonly #isPersonal: boolean;
  readonly #manager: Manager;

  constructor(program: string, directory: string, { isPersonal = false } = {}) {
    this.#isPersonal = isPersonal;
    this.#manager = process.getuid?.() === 0 && !isPersonal ? "system" : "user";
    this.#program = program;
    this.#directory = directory;
    this.mayShareHome =
      this.#manager === "user" && directory !== withoutLinks(joinedDirectory(process.env));
  }

  /** Not cached, because a join replaces the directory. */
  get #name(): string {
    const machine = unitMachine(this.#directory);
    if (this.#isPersonal) return workerUnitName(machine, this.#directory);
    return this.mayShareHome ? `nl-${machine}.service` : UNIT;
  }

  /** Not cached, because it depends on a manager that may start later. */
  get #unit(): string {
    return join(unitDirectory(this.#manager, process.env), this.#name);
  }

  get #agentPid(): number | null {
    return agentPid(dirname(this.#directory), basename(this.#directory));
  }

  /** Whether the agent is running from this file, which may have been replaced since. */
  runs(binary: string): boolean {
    const running = statSync(`/proc/${this.#agentPid}/exe`, { throwIfNoEntry: false });
    return running?.ino === statSync(binary).ino;
  }

  /** Null if the agent is stopped. */
  get runningBinary(): string | null {
    const pid = this.#agentPid;
    return pid === null ? null : runningExecutable(pid);
  }

  /** Whether the host has been given a service manager or cron since the node was started. */
  canImprove({ how, warning }: Started): boolean {
    if (warning === "") return false;
    const mayUseSystemd = this.#manager === "system" || isLingering(process.env);
    if (mayUseSystemd && this.#hasSystemd()) return true;
    return how === UNSUPERVISED && readCronLines(process.env).ok;
  }

  /** A machine has one unit of this name, which must not be taken from another node. */
  requireOwnUnit(): void {
    if (this.hasOwnUnit()) return;
    // The unit of the Debian package is in another directory.
    if (!existsSync(this.#unit) && !this.#systemctl("is-enabled", this.#name).ok) return;
    throw nlFailure(
      "wrong_state",
      `the service ${this.#name} belongs to another node`,
      "to upgrade that node: nl help upgrades; to replace it, remove it and its unit",
    );
  }

  /** Installs the service and starts the agent, in place of a running one. Tasks keep running. */
  async start(flags: NodeFlags): Promise<Started> {
    const words = ["--dir", this.#directory, ...flagWords(flags)];
    const pid = this.#agentPid;
    const hasSystemd = this.#hasSystemd();
    if (!hasSystemd) rejectRestartFromJob(pid);
    if (hasSystemd && this.hasOwnUnit()) this.#systemctl("stop", this.#name);
    if (pid !== null && this.#agentPid === pid) await stopAgent(pid, STOP_LIMIT_MILLIS);
    return hasSystemd ? this.#startUnit(words) : this.#startInBackground(words);
  }

  /** Stops the node with its tasks, and removes what `start` installed. */
  async remove(stopping: Stopping = { graceMillis: 0 }): Promise<void> {
    if (this.hasOwnUnit()) {
      this.#systemctl("disable", "--now", this.#name);
      this.#systemctl("reset-failed", this.#name);
      rmSync(this.#unit);
      this.#systemctl("daemon-reload");
    }
    this.#setRebootLine(null);
    const only = [basename(this.#directory)];
    const { stuck } = await stopCluster(dirname(this.#directory), { ...stopping, only });
    if (stuck.length > 0) throw nlFailure("refused", "a process of the node does not stop");
  }

  /** Throws unless the crontab is known to have no line that starts the node. */
  requireNoRebootLine(): void {
    if (this.#setRebootLine(null)) return;
    const sentence = "the node has stopped, but your crontab may still start it at boot";
    throw nlFailure("refused", sentence, "remove its @reboot line: crontab -e");
  }

  /** Call after `remove`. Whether another node, also of another host, may need the program. */
  mayShareProgram(): boolean {
    const directory = dirname(this.#unit);
    const names = orNull(() => readdirSync(directory)) ?? [];
    const units = names.map(
      (name) => orNull(() => readFileSync(join(directory, name), "utf8")) ?? "",
    );
    const crontab = readCronLines(process.env);
    const isListed =
      units.some((unit) => unit.includes(quoted(this.#program))) ||
      (crontab.ok && crontab.value.some((line) => line.includes(cronWord(this.#program))));
    return this.mayShareHome || isListed || isRunByOthers(this.#program);
  }

  hasOwnUnit(): boolean {
    const unit = tryReadFile(this.#unit)?.replaceAll("\n", " ") ?? "";
    return unit.includes(` agent --dir ${quoted(this.#directory)} `);
  }

  /** Without lingering, a user's manager would stop the node when this SSH session ends. */
  #hasSystemd(): boolean {
    if (!existsSync("/run/systemd/system")) return false;
    if (this.#manager === "system") return true;
    const lingers = isLingering(process.env) || enableLingering(process.env).ok;
    return lingers && this.#systemctl("show-environment").ok;
  }

  async #startUnit(words: readonly string[]): Promise<Started> {
    const staging = join(this.#directory, "systemd", this.#manager);
    requireSuccess(run([this.#program, "service", "install", "--unit-dir", staging, ...words]));
    mkdirSync(dirname(this.#unit), { recursive: true });
    writeFileSync(this.#unit, readFileSync(join(staging, UNIT)), { mode: 0o644 });
    rmSync(dirname(staging), { recursive: true });
    requireSuccess(this.#systemctl("daemon-reload"));
    this.#systemctl("reset-failed", this.#name);
    requireSuccess(this.#systemctl("enable", "--now", this.#name));
    this.#setRebootLine(null);
    const journal = [
      "journalctl",
      `--${this.#manager}`,
      "--unit",
      this.#name,
      "-o",
      "cat",
      "-n",
      "20",
    ];
    await this.#untilServing({
      isRunning: () => this.#systemctl("is-active", this.#name).ok,
      log: () => {
        const read = run(journal);
        return read.ok ? read.value.trimEnd().split("\n") : [];
      },
    });
    return { how: `systemd ${this.#manager} service`, warning: "" };
  }

  async #startInBackground(words: readonly string[]): Promise<Started> {
    const [root, id] = [dirname(this.#directory), basename(this.#directory)];
    const command = [this.#program, "agent", ...words];
    const logFrom = logBytes(root, id);
    const log = openSync(nodeLog(root, id), "a", 0o600);
    // The settings and the directory of the user's shell would be missing after a reboot.
    const asAtBoot = this.#isPersonal ? { cwd: "/", env: withoutSettings(process.env) } : {};
    const agent = Bun.spawn(command, { ...asAtBoot, detached: true, stdio: ["ignore", log, log] });
    closeSync(log);
    agent.unref();
    await this.#untilServing({
      isRunning: () => agent.exitCode === null && agent.signalCode === null,
      log: () => logSince(root, id, logFrom),
    }).catch((error: unknown) => {
      agent.kill("SIGKILL");
      throw error;
    });
    const cause = existsSync("/run/systemd/system")
      ? "this user's services end at logout (as root: loginctl enable-linger USER)"
      : "no service manager is running";
    return this.#setRebootLine(command)
      ? {
          how: WITH_CRON,
          warning: `${cause}, so nothing restarts the node after a crash`,
        }
      : {
          how: UNSUPERVISED,
          warning: `${cause} and there is no crontab, so run nl node start there after a crash or reboot`,
        };
  }

  /** An agent writes its pid file once it serves. */
  async #untilServing(agent: { isRunning(): boolean; log(): readonly string[] }): Promise<void> {
    const deadline = performance.now() + START_LIMIT_MILLIS;
    while (this.#agentPid === null) {
      if (!agent.isRunning() || performance.now() > deadline) {
        throw nlFailure("refused", `the agent did not start: ${exitReason(agent.log())}`);
      }
      await Bun.sleep(POLL_MILLIS);
    }
  }

  #setRebootLine(command: readonly string[] | null): boolean {
    const log = nodeLog(dirname(this.#directory), basename(this.#directory));
    const mark = this.#isPersonal ? WORKER_CRON_MARK : "# added by nl cluster add";
    const end = ` >>${cronWord(log)} 2>&1 ${mark}`;
    return setRebootLine(command, end, process.env).ok;
  }

  #systemctl(...words: readonly string[]): Result<string, string> {
    return run(["systemctl", `--${this.#manager}`, ...words]);
  }
}

function isRunByOthers(program: string): boolean {
  const pids = processIds().filter((pid) => pid !== process.pid);
  return pids.some((pid) => tryReadFile(`/proc/${pid}/cmdline`)?.startsWith(`${program}\0agent\0`));
}

/** With `=`, a value that starts with a dash stays a value. */
const flagWords = (flags: NodeFlags): readonly string[] =>
  Object.entries(flags).flatMap(([name, value]) =>
    typeof value === "boolean" ? [`--${name}`] : [value].flat().map((one) => `--${name}=${one}`),
  );

const run = (command: readonly string[]): Result<string, string> => runTool(command, process.env);

function requireSuccess(result: Result<unknown, string>): void {
  if (!result.ok) throw nlFailure("refused", `cannot install the service: ${result.error}`);
}
