import { join } from "node:path";
import { ADDED_CAPABILITIES } from "../systems/systems.ts";

const DOCKER_CAPABILITIES = [
  ...["AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "MKNOD"],
  ...["NET_BIND_SERVICE", "NET_RAW", "SETFCAP", "SETGID", "SETPCAP", "SETUID", "SYS_CHROOT"],
];

/** Runs the container of `addContainer` in a memory guest. It shares the guest's files. */
export const START_CONTAINER =
  "cd /container; mkdir rootfs; mount --bind / rootfs; runc run contracts";

/**
 * Adds a runc bundle to a guest's `files`. Its container runs the shell script as root, with the
 * capabilities, namespaces and writable cgroups of `debian-13` in tests/systems.
 */
export async function addContainer(files: string, script: string): Promise<void> {
  const granted = [...DOCKER_CAPABILITIES, ...ADDED_CAPABILITIES].map((name) => `CAP_${name}`);
  const config = {
    ociVersion: "1.0.2",
    root: { path: "rootfs" },
    process: {
      // The shell is process 1, and reaps orphans.
      args: ["sh", "-c", script],
      cwd: "/",
      env: ["PATH=/usr/sbin:/usr/bin:/sbin:/bin"],
      user: { uid: 0, gid: 0 },
      capabilities: { bounding: granted, effective: granted, permitted: granted },
    },
    mounts: [
      { destination: "/proc", type: "proc", source: "proc" },
      { destination: "/dev", type: "tmpfs", source: "tmpfs", options: ["mode=755"] },
      { destination: "/dev/pts", type: "devpts", source: "devpts", options: ["ptmxmode=0666"] },
      { destination: "/dev/shm", type: "tmpfs", source: "shm" },
      { destination: "/sys", type: "sysfs", source: "sysfs", options: ["ro"] },
      { destination: "/sys/fs/cgroup", type: "cgroup", source: "cgroup" },
      { destination: "/tmp", type: "tmpfs", source: "tmpfs" },
    ],
    linux: {
      cgroupsPath: "/container",
      namespaces: ["cgroup", "ipc", "mount", "network", "pid", "uts"].map((type) => ({ type })),
    },
  };
  await Bun.write(join(files, "container/config.json"), JSON.stringify(config));
}
