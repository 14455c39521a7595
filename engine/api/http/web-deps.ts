import type { NodeId } from "../../model/ids.ts";
import type { CompatSettings } from "../../model/node/node-config.ts";
import type { Clock } from "../../platform/clock.ts";
import type { Random } from "../../platform/random.ts";
import type { Timers } from "../../platform/timers.ts";
import type { Access } from "../../security/tokens/access.ts";
import type { Api } from "../pipeline/api.ts";
import type { Assets } from "./pages.ts";

/** What the web pages and REST of a node work with. */
export type WebDeps = {
  readonly api: Api;
  readonly access: Access;
  readonly clusterId: string;
  readonly nodeId: NodeId;
  readonly platform: { readonly clock: Clock; readonly timers: Timers; readonly random: Random };
  /** The dashboard, as a browser takes it. */
  readonly loadAssets: () => Promise<Assets>;
  readonly metrics: {
    /** For Prometheus. */
    text(): Promise<string>;
    onIdentified(isKnown: boolean): void;
  };
  /** Whether nomad-lite's paths are served; null = not. */
  readonly compat: CompatSettings | null;
  /** Told of every exception that is nobody's expected failure. */
  readonly onBug: (bug: unknown) => void;
};
