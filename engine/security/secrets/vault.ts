import { hkdfSync } from "node:crypto";
import { err, ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import type { Authority } from "../certificates/certificates.ts";
import type { LoadAuthorities } from "../certificates/held-certificates.ts";
import { deriveSealingKey, type Sealed, type SealingKey, seal, unseal } from "./sealing.ts";

/** Encrypts and decrypts secrets on this server. */
export class Vault {
  readonly #authorities: LoadAuthorities;
  /** Cached for as long as the CAs that they are derived from are unchanged. */
  #keys: { readonly of: readonly Authority[]; readonly all: readonly SealingKey[] } | null = null;

  constructor(authorities: LoadAuthorities) {
    this.#authorities = authorities;
  }

  async seal(name: string, value: Uint8Array): Promise<Result<Sealed, NlError>> {
    const [key] = await this.#loadKeys();
    if (key !== undefined) return ok(seal(key, name, value));
    return failWith("refused", NO_KEY, "try another server: --addr HOST:PORT");
  }

  /** An error is one sentence. */
  async open(name: string, sealed: Sealed): Promise<Result<Uint8Array, string>> {
    const keys = await this.#loadKeys();
    const key = keys.find(({ id }) => id === sealed.sealedBy) ?? keys[0];
    return key === undefined ? err(NO_KEY) : unseal(key, name, sealed);
  }

  /** Whether the secret is encrypted with the key of the signing CA. */
  async isNewest({ sealedBy }: Sealed): Promise<boolean> {
    const [key] = await this.#loadKeys();
    return key?.id === sealedBy;
  }

  /** The keys that no longer encrypt. There is one during a rotation. */
  async earlierKeys(): Promise<readonly SealingKey[]> {
    return (await this.#loadKeys()).slice(1);
  }

  /** Lets servers compare a secret value. Only they can test a guess against the result. */
  async digest(value: string): Promise<string | null> {
    const [first] = await this.#loadKeys();
    if (first === undefined) return null;
    return Buffer.from(hkdfSync("sha256", first.key, value, "nl digests 1", 16)).toString("hex");
  }

  /** The first key encrypts. Empty if the CAs cannot be read. */
  async #loadKeys(): Promise<readonly SealingKey[]> {
    const authorities = await this.#authorities();
    if (!authorities.ok) return [];
    const of = authorities.value;
    if (this.#keys?.of !== of) {
      const all = of.map(({ keyPem, clusterId }) => deriveSealingKey(keyPem, clusterId));
      this.#keys = { of, all: all.filter((key) => key !== null) };
    }
    return this.#keys.all;
  }
}

const NO_KEY = "this node cannot read the key of the cluster's CA";
