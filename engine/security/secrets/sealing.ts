import {
  createCipheriv,
  createDecipheriv,
  createHash,
  createPrivateKey,
  createPublicKey,
  hkdfSync,
  randomBytes,
} from "node:crypto";
import { err, ok, orNull, type Result } from "../../lib/result.ts";

/** The key that encrypts a cluster's secrets. Every server derives it from the CA key. */
export type SealingKey = {
  /** The fingerprint of the CA's key. */
  readonly id: string;
  readonly clusterId: string;
  readonly key: Uint8Array;
};

/** An encrypted secret, as it is replicated. */
export type Sealed = {
  /** Base64 of nonce, ciphertext and tag. */
  readonly sealed: string;
  readonly sealedBy: string;
};

const CIPHER = "aes-256-gcm";
const INFO = "nl secrets 1";
const KEY_BYTES = 32;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;

/** Returns null if the text is not the private key of a CA. */
export function deriveSealingKey(keyPem: string, clusterId: string): SealingKey | null {
  const authority = orNull(() => createPrivateKey(keyPem));
  // Use the raw scalar, which does not depend on the encoding of the key file.
  const secret = authority?.export({ format: "jwk" }).d;
  if (authority === null || secret === undefined) return null;
  const publicKey = createPublicKey(authority).export({ type: "spki", format: "der" });
  const id = createHash("sha256").update(publicKey).digest("base64url");
  const key = hkdfSync("sha256", Buffer.from(secret, "base64url"), id, INFO, KEY_BYTES);
  return { id, clusterId, key: new Uint8Array(key) };
}

/** Binds the ciphertext to this name and cluster: it cannot be decrypted under another name. */
export function seal(key: SealingKey, name: string, value: Uint8Array): Sealed {
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv(CIPHER, key.key, nonce);
  cipher.setAAD(labelOf(key, name));
  const parts = [nonce, cipher.update(value), cipher.final(), cipher.getAuthTag()];
  return { sealed: Buffer.concat(parts).toString("base64"), sealedBy: key.id };
}

/** An error is one sentence and never contains the value. */
export function unseal(
  key: SealingKey,
  name: string,
  { sealed, sealedBy }: Sealed,
): Result<Uint8Array, string> {
  if (sealedBy !== key.id) return err(`secret ${name} was encrypted with the key of another CA`);
  const bytes = Buffer.from(sealed, "base64");
  const end = bytes.length - TAG_BYTES;
  if (end < NONCE_BYTES) return err(`secret ${name} is damaged`);
  const decipher = createDecipheriv(CIPHER, key.key, bytes.subarray(0, NONCE_BYTES));
  decipher.setAAD(labelOf(key, name));
  decipher.setAuthTag(bytes.subarray(end));
  try {
    return ok(Buffer.concat([decipher.update(bytes.subarray(NONCE_BYTES, end)), decipher.final()]));
  } catch {
    return err(`secret ${name} is damaged`);
  }
}

/** A key as a value that another key can encrypt, under the name `keyName`. */
export const encodeSealingKey = ({ key, clusterId }: SealingKey): Uint8Array =>
  Buffer.concat([key, Buffer.from(clusterId)]);

export const decodeSealingKey = (id: string, bytes: Uint8Array): SealingKey => ({
  id,
  key: bytes.subarray(0, KEY_BYTES),
  clusterId: Buffer.from(bytes.subarray(KEY_BYTES)).toString(),
});

/** No secret has such a name. */
export const keyName = (id: string): string => `key ${id}`;

const labelOf = ({ clusterId }: SealingKey, name: string): Uint8Array =>
  Buffer.from(JSON.stringify([clusterId, name]));
