import type { Client } from "../../engine/client/client.ts";
import type { Written } from "../../engine/documents/document-error.ts";
import type {
  FindTemplate,
  TemplateTypeError,
} from "../../engine/documents/templates/typed-jobs.ts";
import type { Result } from "../../engine/lib/result.ts";

export type Change = {
  readonly change: "created" | "changed" | "same" | "removed";
  /** The fields that differ, named as in the file. */
  readonly fields: readonly string[];
  /** A human-readable consequence of the change; may be empty. */
  readonly note: string;
  /** Set if the resource gets a new owner. */
  readonly previousOwner?: string;
};

export type ApplyOptions = {
  readonly takeOver: boolean;
  /** For a plan: the resources of the same section that are applied first. */
  readonly planned?: readonly string[];
  /** All resources of the same section that are applied together. */
  readonly together?: readonly string[];
};

/** One desired resource from a file. */
export type DesiredResource = {
  /** The resources of the same section that must exist first. */
  readonly needs?: readonly string[] | undefined;
  /** Computes the change without applying it. */
  readonly plan: (client: Client, options: ApplyOptions) => Promise<Change>;
  readonly apply: (client: Client, options: ApplyOptions) => Promise<void>;
};

/** One section of a file: resources of one kind, by name. */
export type Section = {
  /** The singular name of this kind of resource. */
  readonly noun: string;
  readonly read: (
    name: string,
    value: unknown,
    reading: { readonly written: Written; readonly find: FindTemplate },
  ) => Promise<Result<DesiredResource, TemplateTypeError>>;
  /** Names of the caller's own resources in the cluster: the candidates for `--prune`, in order. */
  readonly ownNames: (client: Client) => Promise<readonly string[]>;
  readonly remove: (client: Client, name: string) => Promise<void>;
};
