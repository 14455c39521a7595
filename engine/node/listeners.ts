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
import { listeningEndpoint } from "./node-addresses.ts";

type ListenersOptions = {
  readonly identity: { readonly clusterId: string; readonly nodeId: NodeId };
  readonly httpAddress: string;
  readonly tls: HeldCertificates;
  readonly config: Pick<
    NodeConfig,
    "bindHost" | "webPort" | "bindHost" | "compat" | "ownCertificate" | "issuer"
  >;
  readonly logger: Logger;
  readonly platform: WebDeps["platform"];
};

/** The plain port of a node stands this far above its HTTPS port, unless it is named. */
export const WEB_OFFSET = 10;

/** What the doors lead to. */
type Inside = Pick<WebDeps, "api" | "metrics" | "onBug">;

/**
 * Composes the ways into a node beside its gRPC port: for browsers, for programs, for nodes that join,
 * and for the clients of other schedulers.
 */
export class Listeners {
  readonly access: Access;
  readonly vault: Vault;
  readonly #options: ListenersOptions;
  #secure: SecureListener | null = null;
  #loopback: LoopbackListener | null = null;
  #plain: { stop(): void } | null = null;

  constructor(options: ListenersOptions) {
    this.#options = options;
    const { platform, config, tls } = options;
    const issuer = issuerOf(config, platform.clock);
    this.access = new Access({ ...platform, issuer, authorities: tls.authorities });
    this.vault = new Vault(tls.authorities);
    tls.listen(() => this.#secure?.renew());
  }

  /** `http://127.0.0.1:PORT`; empty = there is none. */
  get webAddress(): string {
    return this.#loopback?.address ?? "";
  }

  /** Without these ports the node serves on: it says what does not work. */
  async open({ api, metrics, onBug }: Inside): Promise<void> {
    const { identity, httpAddress, tls, config, logger, platform } = this.#options;
    const { nodeId, clusterId } = identity;
    const address = listeningEndpoint(httpAddress, config);
    const deps = {
      api,
      access: this.access,
      clusterId,
      nodeId,
      platform,
      loadAssets,
      metrics,
      onBug,
      compat: config.compat,
    };
    await this.#openPlainly(deps);
    const loadApp = once(deps);
    const listening = await listenSecurely(address, {
      api,
      tls,
      logger,
      nodeId,
      clock: platform.clock,
      loadApp,
      authorities: tls.authorities,
      ownCertificate: this.#ownCertificate(),
      issuer: () => config.issuer,
    });
    if (listening.ok) this.#secure = listening.value;
    else logger.log("warn", listening.error.message);
    if (config.webPort === "off") return;
    const port = config.webPort === "beside" ? address.port + WEB_OFFSET : config.webPort;
    this.#loopback = listenOnLoopback(port, loadApp);
    if (this.#loopback === null) logger.log("warn", "no free port for the dashboard");
  }

  #ownCertificate(): OwnCertificate {
    const { config, logger, platform } = this.#options;
    const paths = () => config.ownCertificate;
    return new OwnCertificate({ paths, clock: platform.clock, logger });
  }

  async #openPlainly({ api, onBug, platform, nodeId, clusterId }: WebDeps): Promise<void> {
    const { compat } = this.#options.config;
    if (compat === null || compat.plainPort === null) return;
    const { clock, random } = platform;
    const everybody = plainCaller(compat);
    const { access } = this;
    const options = { api, onBug, clock, random, nodeId, clusterId, everybody, access };
    this.#plain = await listenPlainly(compat.plainPort, compat, options);
    if (this.#plain !== null) return;
    const port = compat.plainPort;
    this.#options.logger.log(
      "warn",
      `clients of ${compat.clients.join(" and ")} cannot connect: port ${port} is in use`,
    );
  }

  stop(): void {
    this.#plain?.stop();
    this.#secure?.stop();
    this.#loopback?.stop();
  }
}

/** Another one when the settings name another one. */
function issuerOf(
  config: Pick<NodeConfig, "issuer">,
  clock: WebDeps["platform"]["clock"],
): () => Issuer | null {
  let known = { settings: config.issuer, issuer: null as Issuer | null };
  return () => {
    const { issuer: settings } = config;
    if (settings === null) return null;
    if (known.issuer === null || known.settings !== settings) {
      known = { settings, issuer: new Issuer(settings, clock) };
    }
    return known.issuer;
  };
}

let assets: Promise<Assets> | null = null;

/** Made once for all that open it. */
function loadAssets(): Promise<Assets> {
  assets ??= import("../ui/web/bundle.ts").then(({ bundlePage }) => bundlePage());
  return assets;
}

/** Loaded for the first request: a node that nobody visits has no router and no schemas. */
function once(deps: WebDeps): () => Promise<WebApp> {
  let app: Promise<WebApp> | null = null;
  const load = async (): Promise<WebApp> => {
    const { createWebApp } = await import("../api/http/web-app.ts");
    return createWebApp(deps);
  };
  return () => {
    app ??= load();
    return app;
  };
}
