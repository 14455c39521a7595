import type { ContainerCreateOptions, ContainerInspectInfo } from "dockerode";

/** Lists where the created container is less isolated than requested. */
export function unenforcedLimits(
  container: ContainerInspectInfo,
  { User: user, HostConfig: wanted = {} }: ContainerCreateOptions,
): readonly string[] {
  const { HostConfig: host, Config: config } = container;
  const binds = (container.Mounts ?? []).filter(({ Type: type }) => type === "bind");
  const security: readonly string[] = host.SecurityOpt ?? [];
  const expectations: readonly (readonly [string, boolean])[] = [
    ["the user differs", config.User === user],
    ["the network differs", host.NetworkMode === wanted.NetworkMode],
    ["the root filesystem is writable", host.ReadonlyRootfs === true],
    ["the container is privileged", host.Privileged !== true],
    ["capabilities are not dropped", dropsAll(host.CapDrop ?? [], host.CapAdd ?? [])],
    ["new privileges are allowed", security.includes("no-new-privileges")],
    ["system calls are not filtered", security.some(isFilter)],
    ["the mounts differ", binds.length === listLength(wanted.Mounts)],
    ["the devices differ", listLength(host.Devices) === listLength(wanted.Devices)],
    ["memory is not limited", wanted.Memory === undefined || (host.Memory ?? 0) > 0],
    ["processes are not limited", wanted.PidsLimit === undefined || (host.PidsLimit ?? 0) > 0],
  ];
  return expectations.filter(([, holds]) => !holds).map(([sentence]) => sentence);
}

const listLength = (list: readonly unknown[] | null | undefined): number => (list ?? []).length;

const isFilter = (option: string): boolean =>
  option.startsWith("seccomp=") && option !== "seccomp=unconfined";

/** Podman lists each capability that it would have granted by default. */
const dropsAll = (dropped: readonly string[], added: readonly string[]): boolean =>
  added.length === 0 && dropped.some((name) => /^(ALL|(CAP_)?CHOWN)$/.test(name));
