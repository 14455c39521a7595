import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { flipped } from "../../tests/support/corruption.ts";
import { isMissing } from "../../tests/support/requirements.ts";
import { seeded } from "../../tests/support/seeded.ts";
import { splitAddress } from "../lib/network/host-of.ts";
import { nodeAddressesPath, nodeAddressesText, readNodeAddresses } from "./node-addresses.ts";

const FLIPS = 200;
const ADDRESSES = { rpcAddress: "127.0.0.1:7171", httpAddress: "127.0.0.1:7181" };

const directory = mkdtempSync(join(tmpdir(), "nl-addresses-"));
afterAll(() => rmSync(directory, { recursive: true }));

const write = (text: string | Uint8Array): void =>
  writeFileSync(nodeAddressesPath(directory), text);

test("addresses are read back as written, even without their checksum", () => {
  write(nodeAddressesText(ADDRESSES));
  expect(readNodeAddresses(directory)).toEqual({ ok: true, value: ADDRESSES });

  write(JSON.stringify(ADDRESSES));
  expect(readNodeAddresses(directory)).toEqual({ ok: true, value: ADDRESSES });
});

test.skipIf(isMissing("strace"))(
  "new addresses are on disk before the old ones are removed",
  () => {
    const script = `
    const { writeNodeAddresses } = await import("${import.meta.dir}/node-addresses.ts");
    writeNodeAddresses("${directory}", ${JSON.stringify(ADDRESSES)});`;
    const strace = ["strace", "-f", "-q", "-y", "-e", "trace=fsync,fdatasync,rename,renameat"];

    const traced = Bun.spawnSync([...strace, process.execPath, "-e", script]).stderr.toString();

    const order = [...traced.matchAll(/(sync|rename\w*)\(.*node\.json\.new/g)].map(
      ([, call]) => call,
    );
    expect(order).toEqual(["sync", "rename"]);
  },
);

test("a file that no longer matches its checksum is rejected with a remedy", () => {
  write(nodeAddressesText(ADDRESSES).replace("7171", "7271"));

  expect(readNodeAddresses(directory)).toMatchObject({
    error: { code: "refused", message: expect.stringContaining('remove its "check" field') },
  });
});

test("a node listens at an IPv6 address without the brackets around it", () => {
  expect(splitAddress("[fd00::2]:7171")).toEqual({ host: "fd00::2", port: 7171 });
  expect(splitAddress("n1.example:7171")).toEqual({ host: "n1.example", port: 7171 });
});

test(`${FLIPS} flipped bits never give another address`, () => {
  const draw = seeded(20_261_128);
  const text = new TextEncoder().encode(nodeAddressesText(ADDRESSES));
  for (let at = 0; at < FLIPS; at++) {
    const { what, bytes } = flipped(text, draw);
    write(bytes ?? "");
    const read = readNodeAddresses(directory);
    expect({ what, value: read.ok ? read.value : ADDRESSES }).toEqual({ what, value: ADDRESSES });
  }
});
