import { expect, test } from "bun:test";
import { generateKeyPairSync } from "node:crypto";
import type { Index } from "../model/ids.ts";
import {
  deriveSealingKey,
  encodeSealingKey,
  keyName,
  type SealingKey,
  seal,
  unseal,
} from "../security/secrets/sealing.ts";
import { RETIRED_KEY } from "../state/secrets/retired-key.ts";
import { SECRET } from "../state/secrets/secret.ts";
import { START, TestCluster } from "../state/testing/test-cluster.ts";
import { resealSecrets } from "./reseal-secrets.ts";

const newPem = (): string =>
  generateKeyPairSync("ec", { namedCurve: "P-256" })
    .privateKey.export({ type: "pkcs8", format: "pem" })
    .toString();

function keyOf(pem: string, clusterId: string): SealingKey {
  const key = deriveSealingKey(pem, clusterId);
  if (key === null) throw new Error("no key");
  return key;
}

const oldPem = newPem();
const to = keyOf(newPem(), "restored");

/** A saved state with one secret. */
function saved() {
  const { state } = new TestCluster();
  state.table(SECRET).put({
    id: "db",
    users: ["alice"],
    principal: "user/alice",
    usersSince: 1 as Index,
    updatedAt: START,
    ...seal(keyOf(oldPem, state.clusterId), "db", Buffer.from("hunter2")),
  });
  return state;
}

test("a restored cluster decrypts the old secrets if it was given the old CA key", () => {
  const state = saved();

  expect(resealSecrets(state, oldPem, to).ok).toBe(true);

  const secret = state.records(SECRET).get("db");
  const opened = secret === undefined ? null : unseal(to, "db", secret);
  expect(opened).toEqual({ ok: true, value: Buffer.from("hunter2") });
  expect(secret?.users).toEqual(["alice"]);
});

test("it keeps the old key for the environments of its jobs, encrypted with its own", () => {
  const state = saved();
  const old = keyOf(oldPem, state.clusterId);

  resealSecrets(state, oldPem, to);

  const record = state.records(RETIRED_KEY).get(old.id);
  const opened = record && unseal(to, keyName(old.id), record);
  expect(opened).toEqual({ ok: true, value: encodeSealingKey(old) });
});

test("without that key the secrets are dropped, and a wrong key creates nothing", () => {
  const state = saved();

  expect(resealSecrets(state, newPem(), to)).toMatchObject({
    ok: false,
    error: { code: "refused" },
  });
  expect(resealSecrets(state, "no key", to).ok).toBe(false);
  expect(resealSecrets(state, null, to).ok).toBe(true);
  expect(state.records(SECRET).size).toBe(0);
});
