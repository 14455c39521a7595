import { join } from "node:path";
import type { Lab } from "../lab.ts";
import type { Machine, Network } from "../network.ts";

/** The slowest link on which every transfer must work. */
const BITS_PER_SECOND = 256_000;
const ROUND_TRIP_MILLIS = 300;

export type SlowLink = {
  /** Drops every packet, until the returned function is called. */
  interrupt(): () => void;
  remove(): Promise<void>;
};

/** Numbers the routing table of a link, and marks its rules. Both must be below 253. */
let lastNumber = 0;

/**
 * Slows the packets between a machine and all others, but not those of the hub itself. Not every
 * kernel has netem, so the hub routes them through a process.
 */
export async function slowLink(lab: Lab, { hub }: Network, machine: Machine): Promise<SlowLink> {
  const table = 100 + (++lastNumber % 100);
  const [device, address] = [`slow${table}`, machine.routerAddress ?? machine.address];
  const words = [device, address, `${BITS_PER_SECOND}`, `${ROUND_TRIP_MILLIS / 2}`];
  const script = join(import.meta.dir, "relay.ts");
  const relay = Bun.spawn(hub.command(process.execPath, script, ...words), { env: lab.env });
  if ((await relay.stdout.getReader().read()).done) throw new Error("the relay did not start");
  const route = `ip route replace default dev ${device} table ${table}`;
  const rules = (verb: string): string =>
    [
      ...["lo", device].map((from) => `priority 10 iif ${from} lookup main`),
      ...["from", "to"].map((end) => `priority 20 ${end} ${address} lookup ${table}`),
    ]
      .map((rule) => `ip rule ${verb} ${rule} protocol ${table}`)
      .join("\n");
  hub.run(`for name in all ${device}; do echo 0 >/proc/sys/net/ipv4/conf/$name/rp_filter; done
    ip link set ${device} up; ${route}; ${rules("add")}`);
  return {
    interrupt() {
      hub.run(`ip route replace blackhole default table ${table}`);
      return () => hub.run(route);
    },
    async remove() {
      hub.run(rules("delete"));
      relay.kill("SIGKILL");
      await relay.exited;
    },
  };
}
