import { dlopen, FFIType } from "bun:ffi";
import { writeSync } from "node:fs";
import { open } from "node:fs/promises";

/** The process of a `SlowLink`: returns each IP packet that is routed to its device, but later. */

const [device = "", address = "", ...numbers] = process.argv.slice(2);
const [bitsPerSecond = 0, oneWayMillis = 0] = numbers.map(Number);

/** As in a router, a packet that would wait longer is dropped. */
const QUEUE_MILLIS = 500;
const TUNSETIFF = 0x400454ca;
const IFF_TUN_NO_PI = 0x1001;
const SOURCE_AT = 12;

const tun = await open("/dev/net/tun", "r+");
const request = Buffer.alloc(40);
request.write(device);
request.writeUInt16LE(IFF_TUN_NO_PI, 16);
const ioctl = { args: [FFIType.i32, FFIType.u64, FFIType.ptr], returns: FFIType.i32 } as const;
if (dlopen("libc.so.6", { ioctl }).symbols.ioctl(tun.fd, TUNSETIFF, request) !== 0) {
  throw new Error(`cannot create the device ${device}`);
}
console.log("ready");

/** When each direction has sent its queue. */
const freeAt = { out: 0, in: 0 };
const arrivals = { out: Promise.resolve(), in: Promise.resolve() };
for (;;) {
  const { buffer, bytesRead } = await tun.read(Buffer.alloc(2048), 0, 2048, null);
  const direction = buffer.subarray(SOURCE_AT, SOURCE_AT + 4).join(".") === address ? "out" : "in";
  const now = performance.now();
  if (freeAt[direction] - now > QUEUE_MILLIS) continue;
  freeAt[direction] = Math.max(now, freeAt[direction]) + (bytesRead * 8_000) / bitsPerSecond;
  const arrivesAt = freeAt[direction] + oneWayMillis;
  arrivals[direction] = arrivals[direction].then(async () => {
    await Bun.sleep(Math.max(0, arrivesAt - performance.now()));
    writeSync(tun.fd, buffer, 0, bytesRead);
  });
}
