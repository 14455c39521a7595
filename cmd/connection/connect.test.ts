import { expect, test } from "bun:test";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseAddresses } from "../cli/input/address-flag.ts";
import { UsageError } from "../cli/usage-error.ts";
import { readPem } from "./connect.ts";

test("a malformed address is a usage error, not an internal error", () => {
  expect(parseAddresses("10.0.0.1:7171, [::1]:65535")).toEqual(["10.0.0.1:7171", "[::1]:65535"]);
  for (const wrong of ["10.0.0.1:65536", "10.0.0.1:0", "10.0.0.1"]) {
    expect(() => parseAddresses(wrong)).toThrow(UsageError);
  }
});

test("reads a certificate saved by a Windows editor", async () => {
  const directory = await mkdtemp(join(tmpdir(), "nl-pem-"));
  const [pem, path] = ["-----BEGIN CERTIFICATE-----\n", join(directory, "me.pem")];
  const read = async (bytes: Buffer): Promise<string> => {
    await writeFile(path, bytes);
    return readPem(path);
  };

  expect(await read(Buffer.from(`\ufeff${pem}`))).toBe(pem);
  expect(await read(Buffer.from(`\ufeff${pem}`, "utf16le"))).toBe(pem);
  await rm(directory, { recursive: true });
});
