import { join } from "node:path";
import type { DriverStatus } from "../../engine/platform/task-host.ts";
import { relocatablePrograms, SPARE_PACKAGES } from "./packages.ts";

export const ACCOUNTS = ["root", "user"] as const;
export type AccountName = (typeof ACCOUNTS)[number];

/** A Linux system, as a container of the Debian image and the changes to it. */
export type System = {
  readonly name: string;
  /** Options of `docker run`. */
  readonly options: () => Promise<readonly string[]> | readonly string[];
  /** Shell commands that root runs once. */
  readonly setup: readonly string[];
  readonly path?: string;
  /** Exactly these must work. They are stated, because a probe would skip a driver that broke. */
  readonly drivers: Readonly<Record<AccountName, readonly DriverStatus["name"][]>>;
  /** Some contracts run Perl programs as jobs. */
  readonly lacksPerl?: true;
};

/** A container that imitates a machine has these in addition to Docker's default capabilities. */
export const ADDED_CAPABILITIES = ["SYS_ADMIN", "NET_ADMIN", "SYS_PTRACE", "SYS_NICE"] as const;

/** Lifts the restrictions of a container that a machine does not have. */
const machine = (seccomp = "unconfined"): readonly string[] => [
  ...ADDED_CAPABILITIES.map((name) => `--cap-add=${name}`),
  ...["--cgroupns=private", `--security-opt=seccomp=${seccomp}`],
  ...["--security-opt=apparmor=unconfined", "--security-opt=systempaths=unconfined"],
];

const WRITABLE_CGROUPS =
  'for path in $(findmnt -nlo TARGET -t cgroup,cgroup2); do mount -o remount,bind,rw "$path"; done';
const SERVER = [WRITABLE_CGROUPS, `dpkg --install ${SPARE_PACKAGES}/server/*.deb`];

const ALL = ["bubblewrap", "unshare", "landlock", "plain"] as const;
const BUILT_IN = ["unshare", "landlock", "plain"] as const;
const CONFINED = ["landlock", "plain"] as const;

const STORE = "/nix/store/programs";

export const SYSTEMS: readonly System[] = [
  { name: "debian-13", options: machine, setup: SERVER, drivers: { root: ALL, user: ALL } },
  {
    name: "container",
    options: () => [],
    setup: [],
    drivers: { root: CONFINED, user: CONFINED },
  },
  {
    name: "no-user-namespaces",
    options: () => machine(join(import.meta.dir, "deny-user-namespaces.json")),
    setup: SERVER,
    drivers: { root: ALL, user: CONFINED },
  },
  {
    name: "no-landlock",
    options: () => [
      `--security-opt=seccomp=${join(import.meta.dir, "deny-landlock.json")}`,
      "--env=NL_PLAIN_FALLBACK=on",
    ],
    setup: [],
    drivers: { root: ["plain"], user: ["plain"] },
  },
  {
    name: "busybox",
    options: machine,
    setup: [
      WRITABLE_CGROUPS,
      `dpkg-deb --extract ${SPARE_PACKAGES}/busybox/*.deb /`,
      "find /usr/bin /usr/sbin -mindepth 1 ! -name busybox -delete",
      "/usr/bin/busybox --install -s /usr/bin",
    ],
    drivers: { root: BUILT_IN, user: BUILT_IN },
    lacksPerl: true,
  },
  {
    name: "path-only",
    options: async () => [...machine(), `--volume=${await relocatablePrograms()}:${STORE}:ro`],
    setup: [
      WRITABLE_CGROUPS,
      `mkdir /run/current-system && ln -s ${STORE} /run/current-system/sw`,
      "find /usr/bin /usr/sbin -mindepth 1 -delete",
      `${STORE}/bin/ln -s ${STORE}/bin/bash /bin/sh`,
      `${STORE}/bin/ln -s ${STORE}/bin/env /usr/bin/env`,
    ],
    path: "/run/current-system/sw/bin",
    drivers: { root: BUILT_IN, user: BUILT_IN },
    lacksPerl: true,
  },
  {
    name: "noexec",
    options: () => [...machine(), "--tmpfs=/tmp:noexec,mode=1777", "--tmpfs=/dev/shm:noexec"],
    setup: SERVER,
    drivers: { root: ALL, user: ALL },
  },
];

export function systemNamed(name: string): System {
  const found = SYSTEMS.find((system) => system.name === name);
  if (found !== undefined) return found;
  const names = SYSTEMS.map((system) => system.name).join(", ");
  throw new Error(`there is no system ${name}; there are ${names}`);
}
