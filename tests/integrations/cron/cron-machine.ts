import { copyFileSync, existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Lab } from "../../cluster/harness/lab.ts";
import type { Machine } from "../../cluster/harness/network.ts";
import { argvOf, isAlive, send, withDescendants } from "../../cluster/harness/processes.ts";
import { installBinary } from "../../cluster/harness/program.ts";
import { type Outcome, runNl } from "../../cluster/harness/run-nl.ts";
import { until } from "../../cluster/harness/until.ts";
import { toolPath } from "../../support/requirements.ts";

type Options = {
  readonly hostName: string;
  /** Holds the machine's disk. A copy of it is a clone of the machine. */
  readonly directory: string;
  readonly machine: Machine;
};

export const HOME = "/home/ann";
const ANN = 61_237;

const SILENCE_RULES = `
  table ip gap {
    chain inbound { type filter hook input priority filter; iifname uplink drop; }
    chain outbound { type filter hook output priority filter; oifname uplink drop; }
  }`;

/** The shell stays, as the process that reaps orphans. The lab is hidden last. */
const BOOT_SCRIPT = `hostname "$NAME"
mkdir -p etc home spool/cron/crontabs cron.d; chown ${ANN} home spool/cron/crontabs
[ -e etc/machine-id ] || tr -d - </proc/sys/kernel/random/uuid >etc/machine-id
cat /proc/sys/kernel/random/uuid >boot-id; mount --bind boot-id /proc/sys/kernel/random/boot_id
printf '%s\\n' root:x:0:0::/root:/bin/sh ann:x:${ANN}:${ANN}::${HOME}:/bin/sh >etc/passwd
echo 'ann:*:20000::::::' >etc/shadow; echo ann:x:${ANN}: >etc/group; : >etc/crontab
mkdir -p etc/pam.d etc/cron.d; cp "$CRON_ROOT/etc/pam.d/cron" etc/pam.d
ln -sf /usr/share/zoneinfo/Etc/UTC etc/localtime; echo Etc/UTC >etc/timezone
mount -t overlay -o "lowerdir=$PWD/etc:/etc" overlay /etc
for path in /run /home; do mount -t tmpfs -o mode=755 none $path; done
mkdir ${HOME}; mount --bind home ${HOME}; mount --bind spool /var/spool
mount --bind cron.d /etc/cron.d; mount --bind "$PROGRAMS" /usr/local/bin
for path in /var/tmp /dev/shm /tmp; do mount -t tmpfs none $path; done
env -i PATH=/usr/bin:/bin "$CRON_ROOT/usr/sbin/cron" -f &
: >booted
wait`;

/** Installs the programs that every machine of the lab has in /usr/local/bin. */
export async function installPrograms(lab: Lab): Promise<void> {
  await installBinary(lab.path("bin/nl"));
  copyFileSync(toolPath("crontab"), lab.path("bin/crontab"));
}

/** A machine made of namespaces, with Debian's cron and the ordinary user ann. */
export class CronMachine {
  readonly address: string;
  readonly #lab: Lab;
  readonly #options: Options;
  #pid = 0;

  constructor(lab: Lab, options: Options) {
    this.address = options.machine.address;
    this.#lab = lab;
    this.#options = options;
  }

  /** Starts only cron, which runs the `@reboot` lines. */
  async boot(): Promise<void> {
    const { hostName, directory, machine } = this.#options;
    mkdirSync(directory, { recursive: true });
    rmSync(this.path("booted"), { force: true });
    const namespaces = ["--mount", "--uts", "--pid", "--fork", "--mount-proc", "--kill-child"];
    const words = machine.namespace.command("unshare", ...namespaces, "sh", "-ec", BOOT_SCRIPT);
    const env = {
      ...this.#lab.env,
      NAME: hostName,
      PROGRAMS: this.#lab.path("bin"),
      CRON_ROOT: dirname(dirname(dirname(toolPath("crontab")))),
    };
    const init = Bun.spawn(words, { cwd: directory, env });
    init.unref();
    this.#pid = init.pid;
    await until(`${hostName} has booted`, () => existsSync(this.path("booted")));
  }

  async powerOff(): Promise<void> {
    const pids = this.#processes();
    send(this.#pid, "SIGKILL");
    await until("the machine is off", () => !pids.some(isAlive));
  }

  /** Connections go silent, without a reset. */
  disconnect(): void {
    this.#options.machine.namespace.run(`${toolPath("nft")} '${SILENCE_RULES}'`);
  }

  connect(): void {
    this.#options.machine.namespace.run(`${toolPath("nft")} delete table ip gap`);
  }

  /** Stops every process, like a sleep, except that the monotonic clock continues. */
  freeze(): void {
    // The second round stops the children that were forked during the first.
    for (let round = 0; round < 2; round++) {
      for (const pid of this.#processes().slice(1)) send(pid, "SIGSTOP");
    }
  }

  thaw(): void {
    for (const pid of this.#processes()) send(pid, "SIGCONT");
  }

  killAgent(): void {
    const agents = this.#processes().filter((pid) => argvOf(pid)[1] === "agent");
    if (agents.length !== 1) throw new Error(`the machine has ${agents.length} agents`);
    for (const pid of agents) send(pid, "SIGKILL");
  }

  /** Runs a command line as ann, in her home directory. */
  attempt(line: string): Promise<Outcome> {
    const program = [
      ...["nsenter", "--target", `${this.#pid}`, "--mount", "--uts", "--net"],
      `--pid=/proc/${this.#pid}/ns/pid_for_children`,
      ...["setpriv", "--reuid", "ann", "--regid", "ann", "--clear-groups"],
      ...["env", "--chdir", HOME, `HOME=${HOME}`, "PATH=/usr/local/bin:/usr/bin:/bin"],
    ];
    const options = { program, env: this.#lab.env, cwd: "/", limitMillis: 180_000 };
    return runNl(["sh", "-ec", line], options);
  }

  /** Like `attempt`, but throws unless the command line succeeds. Returns its output. */
  async type(line: string): Promise<string> {
    const { code, stdout, stderr } = await this.attempt(line);
    if (code !== 0) throw new Error(`$ ${line}\n${stdout}${stderr}exit code ${code}`);
    return stdout.trim();
  }

  /** On the disk, `home` is ann's directory, and `cron.d` is /etc/cron.d. */
  path(...names: readonly string[]): string {
    return join(this.#options.directory, ...names);
  }

  write(name: string, text: string): void {
    writeFileSync(this.path(name), text, { mode: 0o644 });
  }

  /** The first is outside the machine. */
  #processes(): readonly number[] {
    return withDescendants([this.#pid]);
  }
}
