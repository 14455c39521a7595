import { readlinkSync } from "node:fs";
import { toolPath } from "../../support/requirements.ts";
import type { Lab } from "./lab.ts";

/** The address of the hub, which every machine can connect to. */
export const HUB_ADDRESS = "10.77.0.1";

/** Names the network namespace that `runIsolated` created for this process. */
const ISOLATED_VARIABLE = "NL_TEST_NETWORK";

/** True in a test file that `runIsolated` started, which may therefore change its own network. */
export const isIsolated =
  ISOLATED_VARIABLE in process.env &&
  process.env[ISOLATED_VARIABLE] === readlinkSync("/proc/self/ns/net");

export type Machine = {
  readonly address: string;
  readonly namespace: Namespace;
  /** The first public address of a machine behind NAT. */
  readonly routerAddress?: string;
};

export type MachineBehindNat = Machine & {
  /** Gives the router another public address. Open connections go silent, without a reset. */
  changePublicAddress(): void;
};

/** Runs a test file in a network namespace of its own, where it is the hub of its `Network`. */
export async function runIsolated(
  lab: Lab,
  path: string,
): Promise<{ readonly code: number; readonly output: string }> {
  const namespace = await Namespace.create(lab);
  const env = { ...process.env, [ISOLATED_VARIABLE]: namespace.id, HOME: lab.path("home") };
  const command = namespace.command(process.execPath, "test", path);
  const child = Bun.spawn(command, { env, stdout: "ignore", stderr: "pipe" });
  const [output, code] = await Promise.all([child.stderr.text(), child.exited]);
  return { code, output };
}

/** The argv that runs a command as the hub of a `Network`, with mounts that no other process sees. */
export function isolatedCommand(...words: readonly string[]): string[] {
  const script = `${toolPath("ip")} link set lo up
    export ${ISOLATED_VARIABLE}="$(readlink /proc/self/ns/net)"; exec "$@"`;
  return ["unshare", "--net", "--mount", "sh", "-ec", script, "sh", ...words];
}

/**
 * Machines around a hub, each a network namespace. It needs root, `ip` and `nft`, and never touches
 * the network of the host. The namespaces end with the lab.
 */
export class Network {
  readonly hub: Namespace;
  readonly #lab: Lab;
  #subnets = 0;

  private constructor(lab: Lab, hub: Namespace) {
    this.#lab = lab;
    this.hub = hub;
  }

  static async create(lab: Lab): Promise<Network> {
    const hub = isIsolated ? new Namespace(process.pid) : await Namespace.create(lab);
    hub.run(`ip address add ${HUB_ADDRESS}/32 dev lo; ${FORWARD}`);
    return new Network(lab, hub);
  }

  /** A machine that accepts connections from all others. */
  async addMachine(): Promise<Machine> {
    return this.#attach(this.hub);
  }

  /** A machine behind a router of its own, which masquerades it and drops inbound connections. */
  async addMachineBehindNat(): Promise<MachineBehindNat> {
    const router = await this.#attach(this.hub);
    const machine = await this.#attach(router.namespace);
    router.namespace.run(`${FORWARD}; ${toolPath("nft")} '${NAT_RULES}'`);
    // Without a route, a connection would fail at once instead of getting no response.
    this.hub.run(`ip route add ${machine.address} via ${router.address}`);
    let publicAddress = router.address;
    const changePublicAddress = (): void => {
      const gateway = publicAddress.replace(/\d+$/, "1");
      publicAddress = publicAddress.replace(/\d+$/, (host) => `${Number(host) + 1}`);
      router.namespace.run(`ip -4 address flush dev uplink
        ip address add ${publicAddress}/24 dev uplink; ip route add default via ${gateway}`);
    };
    return { ...machine, routerAddress: router.address, changePublicAddress };
  }

  async #attach(gateway: Namespace): Promise<Machine> {
    const namespace = await Namespace.create(this.#lab);
    this.#subnets += 1;
    const [device, subnet] = [`link${this.#subnets}`, `10.77.${this.#subnets}`];
    gateway.run(`ip link add ${device} type veth peer name uplink netns ${namespace.pid}
      ip address add ${subnet}.1/24 dev ${device}; ip link set ${device} up`);
    namespace.run(`ip address add ${subnet}.2/24 dev uplink; ip link set uplink up
      ip route add default via ${subnet}.1`);
    return { address: `${subnet}.2`, namespace };
  }
}

const FORWARD = "echo 1 >/proc/sys/net/ipv4/ip_forward";

const NAT_RULES = `
  table ip router {
    chain outbound { type nat hook postrouting priority srcnat; oifname uplink masquerade; }
    chain inbound {
      type filter hook prerouting priority filter
      iifname uplink ct state { new, invalid } drop
    }
    chain resets { type filter hook forward priority filter; ct state invalid drop; }
  }`;

/** A network namespace, which lives as long as the process `pid`. */
class Namespace {
  readonly pid: number;

  constructor(pid: number) {
    this.pid = pid;
  }

  static async create(lab: Lab): Promise<Namespace> {
    const script = `${toolPath("ip")} link set lo up && echo ready && exec sleep infinity`;
    const holder = Bun.spawn(["unshare", "--net", "sh", "-c", script], { env: lab.env });
    holder.unref();
    const { done } = await holder.stdout.getReader().read();
    if (done) throw new Error("cannot create a network namespace");
    return new Namespace(holder.pid);
  }

  get id(): string {
    return readlinkSync(`/proc/${this.pid}/ns/net`);
  }

  /** The argv that runs a command here. The command keeps the pid of the process that is started. */
  command(...words: readonly string[]): string[] {
    return ["nsenter", "--target", `${this.pid}`, "--net", "--", ...words];
  }

  /** Runs a shell script here, and throws if it fails. */
  run(script: string): void {
    const env = { PATH: `${process.env["PATH"]}:/usr/sbin` };
    const { success, stderr } = Bun.spawnSync(this.command("sh", "-ec", script), { env });
    if (!success) throw new Error(`${script}\n${stderr}`);
  }
}
