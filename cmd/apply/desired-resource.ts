import type { Client } from "../../engine/client/client.ts";
import type { Written } from "../../engine/documents/document-error.ts";
import type { SpecError } from "../../engine/documents/jobs/spec-error.ts";
import type { Result } from "../../engine/lib/result.ts";

export type Change = {
  readonly change: "created" | "changed" | "same" | "removed";
  /** The fields that differ, named as in the file. */
  readonly fields: readonly string[];
  /** A human-readable consequence of the change; may be empty. */
  readonly note: string;
};

/** One desired resource from a file. */
export type DesiredResource = {
  /** Computes the change without applying it. */
  readonly plan: (client: Client) => Promise<Change>;
  readonly apply: (client: Client) => Promise<void>;
};

/** One section of a file: resources of one kind, by name. */
export type Section = {
  /** The singular name of this kind of resource. */
  readonly noun: string;
  readonly read: (
    name: string,
    value: unknown,
    written: Written,
  ) => Promise<Result<DesiredResource, SpecError>>;
  /** Names of the caller's own resources in the cluster: the candidates for `--prune`. */
  readonly ownNames: (client: Client) => Promise<readonly string[]>;
  readonly remove: (client: Client, name: string) => Promise<void>;
};
