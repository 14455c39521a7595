import { X509Certificate } from "node:crypto";
import { createSecureContext, type SecureContext } from "node:tls";
import type { Clock } from "../../platform/clock.ts";
import type { Logger } from "../../platform/logger.ts";
import { type CertificatePaths, loadKeyedCertificate } from "./certificate-files.ts";

type Options = {
  /** Returns null if no certificate is configured. */
  readonly paths: () => CertificatePaths | null;
  readonly clock: Clock;
  readonly logger: Logger;
  /** How long the files are cached. Defaults to one minute. */
  readonly freshMillis?: number;
};

const FRESH_MILLIS = 60_000;

/**
 * The HTTPS certificate for browsers on other machines, from a CA that they trust. Renewed files
 * are picked up without a restart. Invalid files are logged, and the last valid ones stay in use.
 */
export class OwnCertificate {
  readonly #options: Options;
  #context: Promise<SecureContext | null> | null = null;
  #readAtMillis = 0;
  #pem = "";

  constructor(options: Options) {
    this.#options = options;
  }

  /** Null if no valid certificate has been loaded yet. */
  context(): Promise<SecureContext | null> {
    const now = this.#options.clock.monotonicMillis();
    const isFresh = now - this.#readAtMillis < (this.#options.freshMillis ?? FRESH_MILLIS);
    if (this.#context === null || !isFresh) {
      this.#readAtMillis = now;
      this.#context = this.#renew(this.#context);
    }
    return this.#context;
  }

  async #renew(last: Promise<SecureContext | null> | null): Promise<SecureContext | null> {
    const { clock, logger } = this.#options;
    const paths = this.#options.paths();
    if (paths === null) return null;
    const pair = await loadKeyedCertificate(paths);
    if (!pair.ok) {
      const { kind, path } = pair.error;
      logger.log("warn", "cannot renew the HTTPS certificate", { why: kind, path });
      return last;
    }
    const { certificatePem: cert, keyPem: key } = pair.value;
    if (cert + key === this.#pem) return last;
    this.#pem = cert + key;
    const { validTo, validToDate } = new X509Certificate(cert);
    const path = paths.certificate;
    if (validToDate.getTime() > clock.now()) logger.log("info", "HTTPS", { path, until: validTo });
    else logger.log("warn", "the HTTPS certificate has expired", { path, at: validTo });
    return createSecureContext({ cert, key, minVersion: "TLSv1.2" });
  }
}
