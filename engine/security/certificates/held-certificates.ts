import { X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { err, ok, type Result } from "../../lib/result.ts";
import type { NodeId, UnixMillis } from "../../model/ids.ts";
import type { Clock } from "../../platform/clock.ts";
import { datesOf } from "../presented-credential.ts";
import {
  type CertificateFileError,
  certificatesIn,
  isPair,
  isTrusted,
  loadAuthorities,
  pathsIn,
  readAuthorityKeys,
  saveAuthority,
  saveFile,
  saveKeyedCertificate,
  type TlsIdentity,
} from "./certificate-files.ts";
import {
  type Authority,
  createKeyRequest,
  issueNodeCertificate,
  type KeyedCertificate,
  madeAt,
} from "./certificates.ts";

/** Loads a server's CAs. The first one signs; the others are only trusted. */
export type LoadAuthorities = () => Promise<Result<readonly Authority[], CertificateFileError>>;

const DAY_MILLIS = 24 * 3_600_000;
/** Enough time for every user and node to get a new certificate. */
const AUTHORITY_WARNING_DAYS = 90;
const NODE_WARNING_DAYS = 30;

type Options = {
  /** The directory of the node's certificate files. */
  readonly directory: string;
  readonly nodeId: NodeId;
  /** The hostnames and IP addresses of the node. */
  readonly hosts: readonly string[];
  readonly clock: Pick<Clock, "now">;
};

/**
 * A running node's certificate and trusted CAs. Both can change while it serves: read them here
 * for each new connection, or subscribe with `listen`.
 */
export class HeldCertificates implements TlsIdentity {
  readonly #options: Options;
  readonly #listeners: (() => void)[] = [];
  #identity: TlsIdentity;
  #presentedChain: string | null = null;
  #trustedSince: UnixMillis | null = null;
  /** The key of a pending certificate request. */
  #requestedKeyPem = "";
  #authorities: readonly Authority[] | null = null;

  constructor(identity: TlsIdentity, options: Options) {
    this.#identity = identity;
    this.#options = options;
  }

  get certificatePem(): string {
    return this.#identity.certificatePem;
  }

  get keyPem(): string {
    return this.#identity.keyPem;
  }

  /**
   * The CA of the node certificates comes first, because users and joining nodes expect that one.
   */
  get caPem(): string {
    this.#presentedChain ??= presentedChain(this.#identity);
    return this.#presentedChain;
  }

  /** Credentials issued before this time are invalid, because their CA is no longer trusted. */
  get trustedSince(): UnixMillis {
    this.#trustedSince ??= Math.min(
      ...certificatesIn(this.caPem).map((certificatePem) => madeAt({ certificatePem })),
    ) as UnixMillis;
    return this.#trustedSince;
  }

  /** The expiry times of the node's certificate and of its CA. */
  ends(): { readonly node: UnixMillis; readonly authority: UnixMillis } {
    const endOf = (pem: string): UnixMillis => datesOf(new X509Certificate(pem)).expiresAt;
    return { node: endOf(this.certificatePem), authority: endOf(this.caPem) };
  }

  /** Warnings about certificates that expire soon. */
  warnings(): readonly string[] {
    const { nodeId, clock } = this.#options;
    const { node, authority } = this.ends();
    const days = (until: UnixMillis): number => Math.floor((until - clock.now()) / DAY_MILLIS);
    if (days(authority) < AUTHORITY_WARNING_DAYS) {
      const when = `in ${days(authority)} days`;
      return [`the cluster's CA expires ${when}: nl certs rotate --authority`];
    }
    if (days(node) >= NODE_WARNING_DAYS) return [];
    return [
      `the node's certificate expires in ${days(node)} days: nl certs rotate --node ${nodeId}`,
    ];
  }

  /** Subscribes to every change. */
  listen(onChanged: () => void): void {
    this.#listeners.push(onChanged);
  }

  readonly authorities: LoadAuthorities = async () => {
    if (this.#authorities !== null) return ok(this.#authorities);
    const { directory, clock } = this.#options;
    const loaded = await loadAuthorities(directory, clock.now());
    if (loaded.ok) this.#authorities = loaded.value;
    return loaded;
  };

  /** For a complete backup. */
  authorityKeys(): Promise<Result<string, CertificateFileError>> {
    return readAuthorityKeys(this.#options.directory);
  }

  /** Switches to a new key with a certificate from the signing CA. */
  async renew(): Promise<Result<ReturnType<typeof datesOf>, CertificateFileError>> {
    const authorities = await this.authorities();
    if (!authorities.ok) return authorities;
    const { directory, nodeId, hosts, clock } = this.#options;
    const [signing] = authorities.value;
    const node = { nodeId, addresses: hosts, now: clock.now() };
    const issued = signing === undefined ? null : await issueNodeCertificate(signing, node);
    if (issued === null || !issued.ok) return err({ kind: "malformed", path: directory });
    const saved = await saveKeyedCertificate(pathsIn(directory, "node"), issued.value);
    if (!saved.ok) return saved;
    this.#show({ ...issued.value, caPem: this.#identity.caPem });
    return ok(datesOf(new X509Certificate(issued.value.certificatePem)));
  }

  /**
   * Renews the certificate of a server whose address has changed, because browsers and REST clients
   * check it. Nodes do not, so a failure is ignored until the next start.
   */
  async coverHosts(): Promise<void> {
    const certificate = new X509Certificate(this.certificatePem);
    const isCovered = (host: string): boolean =>
      (isIP(host) === 0 ? certificate.checkHost(host) : certificate.checkIP(host)) !== undefined;
    if (!this.#options.hosts.every(isCovered)) await this.renew();
  }

  /** Replaces the node's CAs, in this order. */
  async hold(
    authorities: readonly KeyedCertificate[],
  ): Promise<Result<void, CertificateFileError>> {
    const { directory, clock } = this.#options;
    const certificatePem = authorities.map((one) => one.certificatePem).join("");
    const keyPem = authorities.map((one) => one.keyPem).join("");
    const saved = await saveAuthority(directory, { certificatePem, keyPem });
    if (!saved.ok) return saved;
    const loaded = await loadAuthorities(directory, clock.now());
    if (!loaded.ok) return loaded;
    this.#authorities = loaded.value;
    this.#show({ ...this.#identity, caPem: certificatePem });
    return ok(undefined);
  }

  /** On a node without a CA key: creates a signing request for a server. */
  async request(): Promise<string> {
    const { requestPem, keyPem } = await createKeyRequest();
    this.#requestedKeyPem = keyPem;
    return requestPem;
  }

  /** Switches to the certificate that a server issued for that request. */
  async take(
    certificatePem: string,
  ): Promise<Result<ReturnType<typeof datesOf>, CertificateFileError>> {
    const paths = pathsIn(this.#options.directory, "node");
    const pair = { certificatePem, keyPem: this.#requestedKeyPem };
    if (!isPair(pair)) return err({ kind: "key-mismatch", path: paths.key });
    const saved = await saveKeyedCertificate(paths, pair);
    if (!saved.ok) return saved;
    this.#show({ ...pair, caPem: this.#identity.caPem });
    return ok(datesOf(new X509Certificate(certificatePem)));
  }

  /** On a node without a CA key: replaces the trusted CAs. */
  async trust(caPem: string): Promise<Result<void, CertificateFileError>> {
    const path = pathsIn(this.#options.directory, "ca").certificate;
    const isPresentedTrusted = isTrusted(new X509Certificate(this.certificatePem), caPem);
    if (!isPresentedTrusted) return err({ kind: "other-authority", path });
    const saved = await saveFile(path, caPem);
    if (saved.ok) this.#show({ ...this.#identity, caPem });
    return saved;
  }

  #show(identity: TlsIdentity): void {
    this.#identity = identity;
    this.#presentedChain = null;
    this.#trustedSince = null;
    for (const listener of this.#listeners) listener();
  }
}

function presentedChain({ certificatePem, caPem }: TlsIdentity): string {
  const presented = new X509Certificate(certificatePem);
  const all = certificatesIn(caPem).map((pem) => ({ pem, isFirst: isTrusted(presented, pem) }));
  return [...all.filter(({ isFirst }) => isFirst), ...all.filter(({ isFirst }) => !isFirst)]
    .map(({ pem }) => pem)
    .join("");
}
