import { listenPlainly, plainCaller } from "../api/compat/grpc.ts";
import { type LoopbackListener, listenOnLoopback } from "../api/http/loopback-listener.ts";
import type { Assets } from "../api/http/pages.ts";
import { listenSecurely, type SecureListener } from "../api/http/secure-listener.ts";
import type { WebApp } from "../api/http/web-app.ts";
import type { WebDeps } from "../api/http/web-deps.ts";
import type { NodeId } from "../model/ids.ts";
import type { NodeConfig } from "../model/node/node-config.ts";
import type { Logger } from "../platform/logger.ts";
import type { HeldCertificates } from "../security/certificates/held-certificates.ts";
import { OwnCertificate } from "../security/certificates/own-certificate.ts";
import { Vault } from "../security/secrets/vault.ts";
import { Access } from "../security/tokens/access.ts";
import { Issuer } from "../security/tokens/issuer.ts";
import { memoryBytes } from "./machine-memory.ts";
import { listeningEndpoint, ownerEndpoints } from "./node-addresses.ts";

type ListenersOptions = {
  readonly identity: { readonly clusterId: string; readonly nodeId: NodeId };
  readonly httpAddress: string;
  readonly tls: HeldCertificates;
  readonly config: Pick<
    NodeConfig,
    "bindHost" | "webPort" | "proxyUrl" | "compat" | "ownCertificate" | "issuers" | "permissions"
  >;
  readonly logger: Logger;
  readonly platform: WebDeps["platform"];
};

/** The default offset of a node's plain HTTP port from its HTTPS port. */
export const WEB_OFFSET = 10;

/** The services behind the listeners. */
type Inside = Pick<WebDeps, "api" | "metrics" | "onBug" | "onDenied">;

/**
 * A node's listeners other than gRPC: for browsers, REST clients, joining nodes, and the clients
 * of other schedulers.
 */
export class Listeners {
  readonly access: Access;
  readonly vault: Vault;
  readonly #options: ListenersOptions;
  readonly #secure: SecureListener[] = [];
  readonly #warnings: string[] = [];
  #loopback: LoopbackListener | null = null;
  #plain: { stop(): void } | null = null;

  constructor(options: ListenersOptions) {
    this.#options = options;
    const { platform, config, tls } = options;
    const issuers = issuersOf(config, platform.clock);
    this.access = new Access({ ...platform, issuers, authorities: tls.authorities });
    this.vault = new Vault(tls.authorities);
    tls.listen(() => {
      for (const listener of this.#secure) listener.renew();
    });
  }

  /** `http://127.0.0.1:PORT`, or empty if there is none. */
  get webAddress(): string {
    return this.#loopback?.address ?? "";
  }

  /** One for each port that could not be opened. */
  warnings(): readonly string[] {
    return this.#warnings;
  }

  /** If a port cannot be opened, the node warns of that and keeps serving. */
  async open({ api, metrics, onBug, onDenied }: Inside): Promise<void> {
    const { identity, httpAddress, tls, config, logger, platform } = this.#options;
    const { nodeId, clusterId } = identity;
    const address = listeningEndpoint(httpAddress, config);
    const deps = {
      api,
      access: this.access,
      clusterId,
      nodeId,
      platform,
      memoryBytes: memoryBytes(),
      proxyUrl: config.proxyUrl === null ? null : new URL(`${config.proxyUrl}/`),
      loadAssets,
      metrics,
      onBug,
      onDenied,
      compat: config.compat,
    };
    await this.#openPlainly(deps);
    const loadApp = once(deps);
    const secure = {
      api,
      tls,
      logger,
      nodeId,
      clock: platform.clock,
      loadApp,
      authorities: tls.authorities,
      ownCertificate: this.#ownCertificate(),
      issuers: () => config.issuers,
    };
    for (const endpoint of [address, ...ownerEndpoints(httpAddress, config)]) {
      const listening = await listenSecurely(endpoint, secure);
      if (listening.ok) this.#secure.push(listening.value);
      else this.#warn(listening.error.message);
    }
    if (config.webPort === "off") return;
    const port = config.webPort === "beside" ? address.port + WEB_OFFSET : config.webPort;
    this.#loopback = listenOnLoopback(port, loadApp);
    if (this.#loopback === null) this.#warn("no free port for the dashboard");
  }

  #ownCertificate(): OwnCertificate {
    const { config, logger, platform } = this.#options;
    const paths = () => config.ownCertificate;
    return new OwnCertificate({ paths, clock: platform.clock, logger });
  }

  async #openPlainly({ platform, ...deps }: WebDeps): Promise<void> {
    const { compat } = this.#options.config;
    if (compat === null || compat.plainPort === null) return;
    const options = { ...deps, ...platform, defaultPrincipal: plainCaller(compat) };
    this.#plain = await listenPlainly(compat.plainPort, compat, options);
    if (this.#plain !== null) return;
    const port = compat.plainPort;
    this.#warn(`clients of ${compat.clients.join(" and ")} cannot connect: port ${port} is in use`);
  }

  #warn(sentence: string): void {
    this.#warnings.push(sentence);
    this.#options.logger.log("warn", sentence);
  }

  stop(): void {
    this.#plain?.stop();
    for (const listener of this.#secure) listener.stop();
    this.#loopback?.stop();
  }
}

/** Creates new issuers when the settings change. */
function issuersOf(
  config: Pick<NodeConfig, "issuers">,
  clock: WebDeps["platform"]["clock"],
): () => readonly Issuer[] {
  let known: { settings: NodeConfig["issuers"]; issuers: readonly Issuer[] } | null = null;
  return () => {
    const { issuers: settings } = config;
    if (known?.settings !== settings) {
      known = { settings, issuers: settings.map((one) => new Issuer(one, clock)) };
    }
    return known.issuers;
  };
}

let assets: Promise<Assets> | null = null;

/** The dashboard's assets are loaded once and shared. */
function loadAssets(): Promise<Assets> {
  assets ??= import("../ui/web/bundle.ts").then(({ bundlePage }) => bundlePage());
  return assets;
}

/** Loads on the first request, so that a node without HTTP traffic loads no router or schemas. */
function once(deps: WebDeps): () => Promise<WebApp> {
  let app: Promise<WebApp> | null = null;
  return () => {
    app ??= import("../api/http/web-app.ts").then(({ createWebApp }) => createWebApp(deps));
    return app;
  };
}
