import { X509Certificate } from "node:crypto";
import { createSecureContext, type SecureContext } from "node:tls";
import type { Clock } from "../../platform/clock.ts";
import type { Logger } from "../../platform/logger.ts";
import { type CertificatePaths, loadKeyedCertificate } from "./certificate-files.ts";

type Options = {
  /** Null: there is none at the moment. */
  readonly paths: () => CertificatePaths | null;
  readonly clock: Clock;
  readonly logger: Logger;
  /** How long files are believed before they are read again; a minute when not given. */
  readonly freshMillis?: number;
};

const FRESH_MILLIS = 60_000;

/**
 * The certificate that browsers of other machines see, of an authority that they know. Whoever renews
 * it writes its files anew: they are taken up without a restart. Files that cannot be used are said,
 * and the last good ones stay.
 */
export class OwnCertificate {
  readonly #options: Options;
  #context: Promise<SecureContext | null> | null = null;
  #readAtMillis = 0;
  #pem = "";

  constructor(options: Options) {
    this.#options = options;
  }

  /** Null: there has never been a good one. */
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
