import {
  chownSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { BRIEF_RUNTIME } from "../cluster/harness/brief-runtime.ts";
import type { Lab } from "../cluster/harness/lab.ts";
import type { Machine } from "../cluster/harness/network.ts";
import { isAlive, send, withDescendants } from "../cluster/harness/processes.ts";
import { until } from "../cluster/harness/until.ts";
import { ENVIRONMENTS, toolPath } from "../support/requirements.ts";
import { runsTier } from "../support/tier.ts";

export type HostOptions = {
  readonly name: string;
  readonly machine: Machine;
  /** Authorized for `root` and `ann`. */
  readonly publicKey: string;
  /** `systemd` is a script that logs its calls and starts the command of the unit. */
  readonly manager: "systemd" | "cron" | "none";
  /** The home of `ann`, if it is that of another host. */
  readonly home?: string;
};

const ANN = 61_234;

const SILENCE_RULES = `
  table ip power {
    chain inbound { type filter hook input priority filter; policy drop; }
    chain outbound { type filter hook output priority filter; policy drop; }
  }`;

export const SYSTEMCTL = `#!/bin/sh
echo "$*" >>"$HOME/systemctl.log"
for name; do :; done
unit=/etc/systemd/system/$name
[ "$1" = --system ] || unit=$HOME/.config/systemd/user/$name
pid=$(cat "$HOME/$(hostname).pid" 2>/dev/null)
case $2 in
  enable | start) setsid $(sed -n 's/^ExecStart=//p' "$unit") </dev/null >>"$HOME/journal" 2>&1 &
    echo $! >"$HOME/$(hostname).pid" ;;
  stop | disable) kill "$pid"; while kill -0 "$pid"; do sleep 0.1; done 2>/dev/null ;;
  is-active) kill -0 "$pid" ;;
  is-enabled) [ -e "$unit" ] ;;
esac
`;

/**
 * A machine with OpenSSH's server. It has its own mounts and processes, so its accounts, units and
 * crontabs never reach the machine that runs the test.
 */
export class SshHost {
  readonly name: string;
  readonly address: string;
  readonly #directory: string;
  readonly #lab: Lab;
  readonly #options: HostOptions;
  #pid = 0;

  private constructor(lab: Lab, options: HostOptions) {
    this.name = options.name;
    this.address = options.machine.address;
    this.#directory = lab.path(options.name);
    this.#lab = lab;
    this.#options = options;
  }

  static async start(lab: Lab, options: HostOptions): Promise<SshHost> {
    const host = new SshHost(lab, options);
    writeFiles(host.#directory, options);
    await host.boot();
    return host;
  }

  /** Starts only sshd. */
  async boot(): Promise<void> {
    const { namespace } = this.#options.machine;
    if (this.#pid !== 0) namespace.run(`${toolPath("nft")} delete table ip power`);
    const namespaces = ["--mount", "--uts", "--pid", "--fork", "--mount-proc", "--kill-child"];
    const words = ["unshare", ...namespaces, "sh", "-ec", bootScript(this.#options)];
    const init = Bun.spawn(namespace.command(...words), {
      cwd: this.#directory,
      env: this.#lab.env,
    });
    init.unref();
    this.#pid = init.pid;
    await until(`sshd of ${this.name} listens`, () => existsSync(this.path("sshd.pid")));
  }

  /** Kills every process. Connections go silent, without a reset. */
  async powerOff(): Promise<void> {
    this.#options.machine.namespace.run(`${toolPath("nft")} '${SILENCE_RULES}'`);
    const pids = withDescendants([this.#pid]);
    send(this.#pid, "SIGKILL");
    await until(`${this.name} is off`, () => !pids.some(isAlive));
    for (const file of ["sshd.pid", `root/${this.name}.pid`, `ann/${this.name}.pid`]) {
      rmSync(this.path(file), { force: true });
    }
  }

  /** The homes are `root` and `ann`; `lib` is /usr/local/lib, and `units` /etc/systemd/system. */
  path(...names: readonly string[]): string {
    return join(this.#directory, ...names);
  }

  read(...names: readonly string[]): string {
    return readFileSync(this.path(...names), "utf8");
  }

  /** Runs a script among the host's mounts, and throws if it fails. */
  run(script: string): string {
    const processes = `--pid=/proc/${this.#pid}/ns/pid_for_children`;
    const words = [
      "nsenter",
      "--target",
      `${this.#pid}`,
      "--mount",
      processes,
      "sh",
      "-ec",
      script,
    ];
    const { success, stdout, stderr } = Bun.spawnSync(words);
    if (!success) throw new Error(`${script}\n${stderr}`);
    return stdout.toString();
  }
}

/** Returns the public key. */
export function createKey(path: string): string {
  Bun.spawnSync(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", path]);
  return readFileSync(`${path}.pub`, "utf8");
}

function writeFiles(directory: string, { name, publicKey, manager, home }: HostOptions): void {
  for (const one of ["root", "ann", "lib", "units", "bin"]) {
    mkdirSync(join(directory, one), { recursive: true });
  }
  chownSync(join(directory, "ann"), ANN, ANN);
  createKey(join(directory, "host-key"));
  const session = join(ENVIRONMENTS.unpacked, "usr/lib/openssh/sshd-session");
  const runtime = Object.entries(BRIEF_RUNTIME).map(([name, value]) => `${name}=${value}`);
  const files: Record<string, string> = {
    passwd: `root:*:0:0::${directory}/root:/bin/sh
ann:*:${ANN}:${ANN}::${home ?? join(directory, "ann")}:/bin/sh
sshd:*:101:65534::/run/sshd:/bin/false
nobody:*:65534:65534::/:/bin/false\n`,
    "machine-id": `${name}\n`,
    authorized_keys: publicKey,
    sshd_config: `HostKey ${directory}/host-key
PidFile ${directory}/sshd.pid
AuthorizedKeysFile ${directory}/authorized_keys
StrictModes no
Ciphers aes128-gcm@openssh.com
PasswordAuthentication no
KbdInteractiveAuthentication no
SetEnv PATH=${directory}/bin:/usr/bin:/bin ${runtime.join(" ")}
${existsSync(session) ? `SshdSessionPath ${session}` : ""}\n`,
  };
  if (manager === "systemd") {
    Object.assign(files, {
      "bin/systemctl": SYSTEMCTL,
      "bin/loginctl": "#!/bin/sh\necho yes\n",
    });
  }
  // Each login hashes the binary, for which coreutils needs several times the CPU time.
  if (existsSync("/usr/bin/openssl") && !runsTier("release")) {
    files["bin/sha256sum"] = "#!/bin/sh\nexec openssl sha256 -r\n";
  }
  if (manager === "cron") copyFileSync(toolPath("crontab"), join(directory, "bin/crontab"));
  for (const [file, text] of Object.entries(files)) {
    writeFileSync(join(directory, file), text, { mode: 0o755 });
  }
}

/**
 * The shell stays, as the process that reaps orphans. Without the overlay, `useradd` on the real
 * machine would detach the mount on /etc/passwd.
 */
const bootScript = ({ name, manager }: HostOptions): string => `
  hostname ${name}
  mkdir -p etc; cp /etc/hosts etc; mount -t overlay -o "lowerdir=$PWD/etc:/etc" overlay /etc
  mount --bind passwd /etc/passwd
  [ ! -e /etc/machine-id ] || mount --bind machine-id /etc/machine-id
  mount --bind lib /usr/local/lib
  for path in /run /var/spool /etc/systemd; do mount -t tmpfs -o mode=755 none $path; done
  mkdir /run/sshd /etc/systemd/system
  mount --bind units /etc/systemd/system
  ${manager === "systemd" ? "mkdir -p /run/systemd/system" : ""}
  ${manager === "cron" ? "mkdir -p /var/spool/cron/crontabs" : ""}
  export LD_LIBRARY_PATH=$(dirname ${ENVIRONMENTS.unpacked}/usr/lib/*/libwrap.so.0)
  ${toolPath("sshd")} -D -f "$PWD/sshd_config" -E "$PWD/sshd.log" &
  wait`;
