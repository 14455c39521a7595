import { createPublicKey, type KeyObject, X509Certificate } from "node:crypto";
import { existsSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { tryParseJson } from "../../engine/lib/text/try-parse-json.ts";
import { readSmallBytes, readSmallFile } from "./read-small-file.ts";

/**
 * Recognises nl's own data by its content rather than its location: a cluster can live in any
 * directory, and keys are copied and renamed.
 */

/** No key or certificate file of nl comes close to this. */
export const PEM_BYTES_MAX = 16 * 1024;

const AUTHORITY = "CN=nl cluster authority";
const PEM_BLOCKS = /-----BEGIN (CERTIFICATE|(?:EC )?PRIVATE KEY)-----[^-]+-----END \1-----/g;
const CERTIFICATE_NAMES = ["ca.pem", "node.pem", "client.pem"];

/** The data directory of a cluster or of a node. */
export function isDataDirectory(directory: string): boolean {
  const has = (name: string): boolean => existsSync(join(directory, name));
  if (has("node.json") && (has("log.sqlite") || has("certs/node-key.pem"))) return true;
  return hasField(join(directory, "cluster.json"), "clusterId");
}

/** False if `ownFiles` would ignore this file, whatever the other files are. It decodes no text. */
export const mayBeOwn = (path: string): boolean =>
  ["contexts.json", "login.json"].includes(basename(path)) ||
  readSmallBytes(path, PEM_BYTES_MAX).includes("-----BEGIN ");

/** The names among `names` that hold a key, an issued certificate, a login or contexts. */
export function ownFiles(
  directory: string,
  names: readonly string[],
  knownCertificates: readonly string[],
): ReadonlySet<string> {
  const read = (path: string): string => readSmallFile(path, PEM_BYTES_MAX);
  const credentials = new Credentials(knownCertificates.map(read));
  const own = new Set<string>();
  for (const name of names.filter((one) => mayBeOwn(join(directory, one)))) {
    const path = join(directory, name);
    if (isClientConfig(path)) own.add(name);
    if (!credentials.add(name, read(path))) continue;
    // An ignore rule may hide the certificate and not its key.
    for (const one of CERTIFICATE_NAMES) credentials.trust(read(join(dirname(path), one)));
  }
  for (const name of credentials.own()) own.add(name);
  return own;
}

const isClientConfig = (path: string): boolean =>
  (basename(path) === "contexts.json" && hasField(path, "contexts")) ||
  (basename(path) === "login.json" && hasField(path, "addresses"));

/** Collects PEM blocks. A private key is nl's if it belongs to a certificate of an nl cluster. */
export class Credentials {
  readonly #publicKeys: KeyObject[] = [];
  readonly #issued = new Set<string>();
  readonly #keys: { readonly name: string; readonly key: KeyObject }[] = [];

  constructor(knownCertificates: readonly string[]) {
    for (const text of knownCertificates) this.trust(text);
  }

  /** Learns the public keys of certificates that are not part of the upload. */
  trust(text: string): void {
    for (const block of parsePemBlocks(text)) {
      if (block instanceof X509Certificate) this.#publicKeys.push(block.publicKey);
    }
  }

  /** Returns whether the text holds a private key. */
  add(name: string, text: string): boolean {
    const keyCount = this.#keys.length;
    for (const block of parsePemBlocks(text)) {
      if (block instanceof X509Certificate) {
        this.#publicKeys.push(block.publicKey);
        // The CA certificate is public, and a job needs it to call the cluster.
        if (!block.ca) this.#issued.add(name);
      } else this.#keys.push({ name, key: block });
    }
    return this.#keys.length > keyCount;
  }

  own(): readonly string[] {
    const keys = this.#keys.filter(({ key }) => this.#publicKeys.some((one) => one.equals(key)));
    return [...this.#issued, ...keys.map(({ name }) => name)];
  }
}

/** Certificates of nl clusters, and the public half of every private key. */
function parsePemBlocks(text: string): readonly (X509Certificate | KeyObject)[] {
  return [...text.matchAll(PEM_BLOCKS)].flatMap(([pem, kind]): (X509Certificate | KeyObject)[] => {
    try {
      if (kind !== "CERTIFICATE") return [createPublicKey(pem)];
      const certificate = new X509Certificate(pem);
      return certificate.issuer.split("\n").includes(AUTHORITY) ? [certificate] : [];
    } catch {
      return []; // It only looks like PEM.
    }
  });
}

function hasField(path: string, field: string): boolean {
  const read = Object(tryParseJson(readSmallFile(path))) as Record<string, unknown>;
  return read["format"] === 1 && field in read;
}
