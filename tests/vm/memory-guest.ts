import { existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { $ } from "bun";
import { debianMirror } from "../support/debian-mirror.ts";
import { TOOL_CACHE } from "../support/requirements.ts";

/** A Debian kernel with a few unpacked packages and Bun in its initial RAM disk. */
export type MemoryGuest = {
  readonly release: string;
  readonly machine: keyof typeof MACHINES;
  readonly extraPackages?: readonly string[];
  /** Loaded in alphabetical order. */
  readonly extraModules?: readonly string[];
};

const MACHINES = {
  amd64: { bun: "linux-x64", console: "ttyS0", qemu: ["qemu-system-x86_64", "-cpu", "Nehalem"] },
  arm64: {
    bun: "linux-aarch64",
    console: "ttyAMA0",
    qemu: ["qemu-system-aarch64", "-machine", "virt", "-cpu", "cortex-a72"],
  },
};

const PACKAGES = [
  ...["base-files", "bash", "busybox", "coreutils", "dash", "findutils", "grep", "hostname"],
  ...["iproute2", "libc-bin", "mount", "perl-base", "sed", "util-linux"],
];

/** Those that a bridge network needs. */
const MODULES = ["tun", "veth"];

/** Runs in the unpacked tree. Its arguments are the kernel's modules to keep. */
const TRIM = `
mv boot/vmlinuz-* ../kernel
for module; do find . -name "$module.ko*" | xargs cp -t boot; done
find boot -name '*.xz' | xargs -r unxz
find usr/share -mindepth 1 -maxdepth 1 ! -name 'apparmor*' | xargs rm -r
rm -rf lib/modules usr/lib/*/gconv usr/lib/linux-image-*
ln -s /bin/busybox usr/bin/awk
printf 'root:x:0:0::/:/bin/sh\\ndaemon:x:1:1::/:/bin/sh\\nnobody:x:65534:65534::/:/bin/sh\\n' >etc/passwd
touch etc/shells etc/resolv.conf`;

const PACK = "find . | cpio --quiet --create --format=newc";

/** `pivot_root` needs a root directory that has a parent mount. */
const INIT = `#!/bin/sh -e
export PATH=/usr/sbin:/usr/bin:/sbin:/bin
if [ -z "$1" ]; then
  mkdir /new; mount --bind / /new; cd /new; mount --move . /; exec chroot . /init moved
fi
mount -t proc proc /proc; mount -t sysfs sys /sys; mount -t cgroup2 cgroup /sys/fs/cgroup
mount -t devtmpfs dev /dev; ln -s /proc/self/fd /dev/fd
mkdir /dev/pts /dev/shm; mount -t devpts pts /dev/pts; mount -t tmpfs tmp /tmp
for module in /boot/*.ko; do busybox insmod "$module"; done
ip link set lo up; uname -mr
sh /script 2>&1 </dev/null | grep --line-buffered -v '^(skip)'
busybox poweroff -f
`;

/**
 * Boots the guest without a network, runs the shell script as root and returns the console's text.
 * `files` is a directory whose content is added to the guest's root.
 */
export async function runInGuest(
  guest: MemoryGuest,
  files: string,
  script: string,
): Promise<string> {
  const base = await baseOf(guest);
  const { qemu, console } = MACHINES[guest.machine];
  const initrd = `${files}.cpio`;
  writeFileSync(join(files, "init"), INIT, { mode: 0o755 });
  writeFileSync(join(files, "script"), script);
  await $`sh -ec ${`{ cat "$0"; ${PACK}; } >"$1"`} ${base}/initrd ${initrd}`.cwd(files);
  const options = [
    ...["-nodefaults", "-display", "none", "-serial", "stdio", "-no-reboot", "-m", "2G"],
    // The clock counts instructions, so a busy machine causes no timeout in the guest.
    ...["-icount", "shift=0,sleep=off", "-kernel", join(base, "kernel"), "-initrd", initrd],
    // A task host takes a hardware clock that runs ahead for a pause, and then starts nothing.
    ...["-rtc", "clock=vm"],
    ...["-append", `console=${console} loglevel=1 panic=-1 mitigations=off cryptomgr.notests`],
  ];
  try {
    const { stdout } = await $`setpriv --pdeathsig=KILL ${qemu} ${options} </dev/null`;
    return stdout.toString().replaceAll("\r", "");
  } finally {
    rmSync(initrd);
  }
}

async function baseOf(guest: MemoryGuest): Promise<string> {
  const { release, machine, extraPackages = [], extraModules = [] } = guest;
  const modules = [...MODULES, ...extraModules];
  const extras = release === "bullseye" ? [] : ["passt", "bubblewrap", "runc"];
  const kernel = `linux-image-cloud-${machine}`;
  const packages = [...PACKAGES, ...extras, ...extraPackages, kernel].join(",");
  const contents = [release, packages, modules, TRIM, Bun.version];
  const recipe = Bun.hash(JSON.stringify(contents)).toString(36);
  const directory = join(TOOL_CACHE, `memory-guest-${recipe}`);
  if (existsSync(directory)) return directory;
  console.error(`building ${directory} (first run only) …`);
  const partial = `${directory}.partial`;
  const tree = join(partial, "tree");
  rmSync(partial, { recursive: true, force: true });
  mkdirSync(partial, { recursive: true });
  const options = ["--quiet", "--variant=extract", `--arch=${machine}`, `--include=${packages}`];
  await $`unshare --mount mmdebstrap ${options} ${release} ${tree} ${await debianMirror()}`;
  await $`${import.meta.dir}/../../scripts/fetch-bun ${MACHINES[machine].bun} ${tree}/usr/bin/bun`;
  await $`sh -ec ${`${TRIM}\n${PACK} >../initrd`} sh ${modules}`.cwd(tree);
  rmSync(tree, { recursive: true });
  renameSync(partial, directory);
  return directory;
}
