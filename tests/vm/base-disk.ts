import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { $ } from "bun";
import { debianMirror } from "../support/debian-mirror.ts";
import { TOOL_CACHE } from "../support/requirements.ts";

/** The files from which a guest boots. Nothing writes to them. */
export type BaseDisk = Readonly<Record<"disk" | "kernel" | "initrd" | "key", string>>;

const RELEASE = "bookworm";
const PACKAGES = [
  ...["linux-image-cloud-amd64", "systemd-sysv", "udev", "openssh-server", "procps", "cron"],
  ...["dbus", "dbus-user-session", "libpam-systemd", "polkitd", "bubblewrap"],
];
const USERS = ["ada", "bob"];
const FILES: Readonly<Record<string, string>> = {
  "etc/hostname": "guest\n",
  "etc/hosts": "127.0.0.1 localhost guest\n",
  "etc/resolv.conf": "",
  "etc/systemd/network/qemu.network": "[Match]\nType=ether\n[Network]\nAddress=10.0.2.15/24\n",
  "etc/systemd/logind.conf.d/kill.conf": "[Login]\nKillUserProcesses=yes\n",
};

/** Builds a Debian system without nl, which needs root and takes minutes, or finds it in the cache. */
export async function baseDisk(): Promise<BaseDisk> {
  const recipe = Bun.hash(JSON.stringify([RELEASE, PACKAGES, USERS, FILES])).toString(36);
  const directory = join(TOOL_CACHE, `guest-${recipe}`);
  if (!existsSync(directory)) {
    const partial = `${directory}.partial`;
    rmSync(partial, { recursive: true, force: true });
    mkdirSync(partial, { recursive: true });
    await build(join(partial, "tree"), filesIn(partial));
    renameSync(partial, directory);
  }
  return filesIn(directory);
}

const filesIn = (directory: string): BaseDisk => ({
  disk: join(directory, "disk"),
  kernel: join(directory, "kernel"),
  initrd: join(directory, "initrd"),
  key: join(directory, "key"),
});

async function build(tree: string, { disk, kernel, initrd, key }: BaseDisk): Promise<void> {
  await installDebian(tree);
  for (const [path, text] of Object.entries(FILES)) write(join(tree, path), text);
  await $`chroot ${tree} systemctl enable systemd-networkd`.quiet();
  for (const user of USERS) await $`chroot ${tree} useradd --create-home --shell /bin/bash ${user}`;
  await $`ssh-keygen -q -t ed25519 -N ${""} -f ${key}`;
  for (const home of ["root", ...USERS.map((user) => `home/${user}`)]) {
    write(join(tree, home, ".ssh/authorized_keys"), readFileSync(`${key}.pub`, "utf8"));
  }
  await $`cp -L ${tree}/vmlinuz ${kernel} && cp -L ${tree}/initrd.img ${initrd}`;
  await $`mkfs.ext4 -q -d ${tree} ${disk} 8G`;
  rmSync(tree, { recursive: true });
}

/** Both steps mount /proc, in namespaces of their own so that a failure leaves nothing mounted. */
async function installDebian(tree: string): Promise<void> {
  const mirror = await debianMirror();
  await $`unshare --mount debootstrap --variant=minbase ${RELEASE} ${tree} ${mirror}`.quiet();
  write(join(tree, "etc/hosts"), readFileSync("/etc/hosts", "utf8"));
  const isolated = ["unshare", "--pid", "--fork", `--mount-proc=${tree}/proc`, "chroot", tree];
  const apt = [
    "apt-get",
    "--yes",
    "--no-install-recommends",
    "-oDpkg::Options::=--force-unsafe-io",
  ];
  // Keeps the packages from starting their services on this machine.
  const policy = join(tree, "usr/sbin/policy-rc.d");
  writeFileSync(policy, "#!/bin/sh\nexit 101\n", { mode: 0o755 });
  await $`DEBIAN_FRONTEND=noninteractive ${isolated} ${apt} install ${PACKAGES}`.quiet();
  await $`${isolated} apt-get clean`;
  rmSync(policy);
}

function write(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
}
