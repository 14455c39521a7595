import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { $ } from "bun";
import type { BaseDisk } from "./base-disk.ts";

type Output = { readonly code: number; readonly stdout: string; readonly stderr: string };

/** Emulation is about twenty times slower than the machine. */
const WAIT_MILLIS = 300_000;
const POLL_MILLIS = 3_000;

/**
 * QEMU translates each piece of compiled JavaScript again, so the interpreter is several times
 * faster. `useJIT` stays on, because bun:ffi needs it.
 */
const NO_COMPILERS = ["Baseline", "DFG", "RegExp"].map((tier) => `BUN_JSC_use${tier}JIT=0`);
const KERNEL_OPTIONS = [
  "root=/dev/vda rw mitigations=off cryptomgr.notests",
  // The kernel panics if too few timer interrupts arrive during this check, as on a busy host.
  "no_timer_check",
  "console=ttyS0 quiet systemd.getty_auto=no",
  ...NO_COMPILERS.map((variable) => `systemd.setenv=${variable}`),
];

/** A virtual machine without a route to the outside. Its changes to the disk end with it. */
export class Guest {
  readonly #directory = mkdtempSync(join(tmpdir(), "nl-guest-"));
  readonly #base: BaseDisk;
  readonly #enter: readonly string[];
  readonly #port = freePort();
  #qemu: Bun.Subprocess | null = null;

  /** `enter` runs a command in a network namespace, which the guest can then reach. */
  constructor(base: BaseDisk, enter: readonly string[] = []) {
    this.#base = base;
    this.#enter = enter;
  }

  /** The guest's section of an SSH configuration. */
  get sshConfig(): string {
    return `Host guest\nHostName 127.0.0.1\nPort ${this.#port}\nIdentityFile ${this.#base.key}
      KexAlgorithms curve25519-sha256\nConnectTimeout 30`;
  }

  /** Boots with these files in /opt. They arrive on a second disk, which is faster than SSH. */
  async start(files: readonly string[]): Promise<void> {
    const { disk, kernel, initrd } = this.#base;
    const archive = join(this.#directory, "files.tar");
    await $`tar -cf ${archive} ${files.flatMap((path) => ["-C", dirname(path), basename(path)])}`;
    const serial = join(this.#directory, "console.log");
    const restrict = this.#enter.length === 0 ? "on" : "off";
    this.#qemu = Bun.spawn([
      ...this.#enter,
      ...["setpriv", "--pdeathsig=KILL", "qemu-system-x86_64", "-nodefaults", "-display", "none"],
      ...["-accel", "tcg", "-cpu", "Nehalem", "-smp", "2", "-m", "4G", "-device", "virtio-rng-pci"],
      ...["-serial", `file:${serial}`],
      ...["-kernel", kernel, "-initrd", initrd, "-append", KERNEL_OPTIONS.join(" ")],
      ...[disk, archive].flatMap((file) => ["-drive", `file=${file},format=raw,if=virtio`]),
      ...[
        "-snapshot",
        "-nic",
        `user,model=virtio,restrict=${restrict},hostfwd=tcp:127.0.0.1:${this.#port}-:22`,
      ],
    ]);
    await this.until("root", "true").catch((cause: unknown) => {
      throw new Error(`the guest did not boot:\n${readFileSync(serial, "utf8")}`, { cause });
    });
    await this.run("root", "tar -xf /dev/vdb -C /opt");
    await this.run("root", `printf '%s\\n' ${NO_COMPILERS.join(" ")} >>/etc/environment`);
  }

  /** Runs a script in a login session of its own, prints the exchange, and fails if it does. */
  async run(user: string, script: string): Promise<Output> {
    const output = await this.login(user, script);
    console.log(`${user}$ ${script.trim()}\n${output.stdout}${output.stderr}`);
    if (output.code !== 0) throw new Error(`exit code ${output.code} from: ${script}`);
    return output;
  }

  /** Repeats a script until it succeeds. */
  async until(user: string, script: string): Promise<void> {
    const deadline = performance.now() + WAIT_MILLIS;
    while ((await this.login(user, script)).code !== 0) {
      if (performance.now() > deadline) return void (await this.run(user, script));
      await Bun.sleep(POLL_MILLIS);
    }
  }

  async reboot(): Promise<void> {
    const path = "/proc/sys/kernel/random/boot_id";
    const { stdout } = await this.run(
      "root",
      `cat ${path}; systemd-run -q --on-active=1 --timer-property=AccuracySec=1 systemctl reboot`,
    );
    await this.until("root", `test $(cat ${path}) != ${stdout.trim()}`);
  }

  async stop(): Promise<void> {
    this.#qemu?.kill("SIGKILL");
    await this.#qemu?.exited;
    rmSync(this.#directory, { recursive: true });
  }

  /** Like `run`, but silent, and whatever the exit code. */
  async login(user: string, script: string): Promise<Output> {
    const options = [
      ...["BatchMode=yes", "StrictHostKeyChecking=no", "UserKnownHostsFile=/dev/null"],
      ...["ConnectTimeout=30", "ServerAliveInterval=30", "KexAlgorithms=curve25519-sha256"],
    ].flatMap((option) => ["-o", option]);
    const ssh = [
      ...this.#enter,
      "ssh",
      "-q",
      "-F",
      "none",
      "-i",
      this.#base.key,
      "-p",
      `${this.#port}`,
      ...options,
    ];
    const { exitCode, stdout, stderr } =
      await $`${ssh} ${user}@127.0.0.1 ${`set -e\n${script}`} </dev/null`.quiet().nothrow();
    return { code: exitCode, stdout: stdout.toString(), stderr: stderr.toString() };
  }
}

function freePort(): number {
  using listener = Bun.listen({
    hostname: "127.0.0.1",
    port: 0,
    socket: { data: () => undefined },
  });
  return listener.port;
}
