import { once } from "node:events";
import { connect, createServer, type Server, type Socket } from "node:net";
import type { Lab } from "./lab.ts";

export const DELAYED_HOST = "127.0.0.2";

let delayedBytes = 0;

/**
 * Serves a port of 127.0.0.1 at `DELAYED_HOST` too, with a delay and without a limit on the rate. Not every
 * kernel has netem. The windows of HTTP/2 and SSH see this delay, but those of TCP do not.
 */
export async function delayPort(lab: Lab, port: number, roundTripMillis: number): Promise<Server> {
  const relay = (from: Socket, to: Socket): void => {
    from.setNoDelay();
    from.on("data", (data) => {
      delayedBytes += data.length;
      setTimeout(() => to.write(data), roundTripMillis / 2);
    });
    from.on("close", () => setTimeout(() => to.end(), roundTripMillis / 2));
    from.on("error", () => to.destroy());
  };
  const proxy = createServer((client) => {
    const server = connect(port, "127.0.0.1");
    relay(client, server);
    relay(server, client);
  });
  lab.onClose(async () => void proxy.close());
  await once(proxy.listen(port, DELAYED_HOST), "listening");
  return proxy;
}

/** Throws if the data took another route, or was sent before or after `time` ran. */
export async function requireDelayed(
  megabytes: number,
  time: () => Promise<number>,
): Promise<number> {
  const bytesBefore = delayedBytes;
  const millis = await time();
  const delayed = (delayedBytes - bytesBefore) / 1e6;
  if (delayed < megabytes) throw new Error(`only ${delayed} of ${megabytes} MB were delayed`);
  return millis;
}
