import type { Result } from "../lib/result.ts";
import type { NlError } from "../model/error-code.ts";

/** Names of the settings that changed. */
export type Reloaded = {
  /** Settings that take effect immediately. */
  readonly changed: readonly string[];
  /** Settings that take effect after a restart. */
  readonly waiting: readonly string[];
};

/** Reloads a running node's settings. Invalid settings change nothing. */
export type ReloadSettings = () => Promise<Result<Reloaded, NlError>>;
