import { describe, expect, test } from "bun:test";
import { generateKeyPairSync } from "node:crypto";
import { deriveSealingKey, type SealingKey, seal, unseal } from "./sealing.ts";

function newKey(format: "pkcs8" | "sec1" = "pkcs8"): string {
  const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  return privateKey.export({ type: format, format: "pem" }).toString();
}

function keyOf(pem: string, clusterId = "c1"): SealingKey {
  const key = deriveSealingKey(pem, clusterId);
  if (key === null) throw new Error("no key");
  return key;
}

const pem = newKey();
const value = Buffer.from("hunter2\n");

describe("a sealed secret", () => {
  test("decrypts on every server with the CA key, and reveals nothing itself", () => {
    const sealed = seal(keyOf(pem), "db", value);

    const opened = unseal(keyOf(pem), "db", sealed);

    expect(opened.ok && Buffer.from(opened.value)).toEqual(value);
    expect(Buffer.from(sealed.sealed, "base64").includes("hunter2")).toBe(false);
    expect(seal(keyOf(pem), "db", value).sealed).not.toBe(sealed.sealed);
  });

  test("does not decrypt under another name, in another cluster, or after a bit flip", () => {
    const sealed = seal(keyOf(pem), "db", value);
    const bytes = Buffer.from(sealed.sealed, "base64");
    bytes[13] = (bytes[13] ?? 0) ^ 1;

    const damaged = { ok: false, error: "secret db is damaged" } as const;
    expect(unseal(keyOf(pem), "other", sealed).ok).toBe(false);
    expect(unseal(keyOf(pem, "c2"), "db", sealed)).toEqual(damaged);
    expect(unseal(keyOf(pem), "db", { ...sealed, sealed: bytes.toString("base64") })).toEqual(
      damaged,
    );
    expect(unseal(keyOf(pem), "db", { ...sealed, sealed: "" })).toEqual(damaged);
  });

  test("names the key of another CA as the reason", () => {
    const opened = unseal(keyOf(newKey()), "db", seal(keyOf(pem), "db", value));

    expect(opened.ok ? "" : opened.error).toContain("another CA");
  });

  test("no key is derived from text that is not a private key", () => {
    expect(deriveSealingKey("hello", "c1")).toBeNull();
    expect(deriveSealingKey(newKey("sec1"), "c1")).not.toBeNull();
  });
});
