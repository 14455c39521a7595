import type { NodeId } from "../../model/ids.ts";
import type { CompatSettings } from "../../model/node/node-config.ts";
import type { Platform } from "../../platform/ports.ts";
import type { Access } from "../../security/tokens/access.ts";
import type { Api } from "../pipeline/api.ts";
import type { AnonymousDenial } from "../pipeline/caller.ts";
import type { Assets } from "./pages.ts";

/** The dependencies of a node's dashboard and REST API. */
export type WebDeps = {
  readonly api: Api;
  readonly access: Access;
  readonly clusterId: string;
  readonly nodeId: NodeId;
  readonly platform: Platform;
  /** Of this node's machine or cgroup. */
  readonly memoryBytes: number;
  /** The public address of a reverse proxy in front of this node, or null. */
  readonly proxyUrl: URL | null;
  /** Loads the dashboard's static assets. */
  readonly loadAssets: () => Promise<Assets>;
  readonly metrics: {
    /** For Prometheus. */
    text(): Promise<string>;
    onIdentified(isKnown: boolean): void;
  };
  readonly onDenied: (denial: AnonymousDenial) => void;
  /** Null if the compatibility routes are disabled. */
  readonly compat: CompatSettings | null;
  /** Called with every unexpected exception. */
  readonly onBug: (bug: unknown) => void;
};
