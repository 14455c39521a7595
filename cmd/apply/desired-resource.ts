import type { Client } from "../../engine/client/client.ts";
import type { Written } from "../../engine/documents/document-error.ts";
import type {
  FindTemplate,
  TemplateTypeError,
} from "../../engine/documents/templates/typed-jobs.ts";
import type { Result } from "../../engine/lib/result.ts";
import type { Values } from "../../engine/model/job-fields/field.ts";
import type { RunEffect } from "../../engine/records/schedule-record.ts";
import type { ScheduleDefinition, When } from "../../engine/schedules/model-definition.ts";
import type { Failover } from "./check-machines.ts";

export type Change = {
  readonly change: "created" | "changed" | "same" | "removed";
  /** The fields that differ, named as in the file. */
  readonly fields: readonly string[];
  /** A human-readable consequence of the change; may be empty. */
  readonly note: string;
  /** Set if the resource gets a new owner. */
  readonly previousOwner?: string;
  readonly effects?: readonly RunEffect[] | undefined;
  /** Of a schedule: its jobs that list several machines. */
  readonly failovers?: readonly Failover[];
  /** Of a schedule: who gets its failures afterwards. */
  readonly receivers?: readonly string[] | undefined;
  /** Of a named resource: the most that one job can reserve afterwards. */
  readonly amountMax?: number;
};

/** How a schedule relates to others. */
export type Relations = {
  /** The resources of the same section that must exist first. */
  readonly needs?: readonly string[] | undefined;
  readonly when?: When;
};

/** A resource in the cluster. */
export type StoredResource = Relations & {
  readonly name: string;
  /** Its owner. */
  readonly principal: string;
  readonly project?: string | undefined;
  /** Of a schedule: the file that it was applied from, if the caller may see that. */
  readonly origin?: string | undefined;
  readonly isPaused?: boolean;
  readonly updatedAt?: number;
};

export type ApplyOptions = {
  readonly takeOver: boolean;
  readonly project?: string | undefined;
  /** Of a schedule: its file. Absent leaves it unchanged, and empty removes it. */
  readonly origin?: string | undefined;
  /** For a plan: the resources of the same section that are applied or removed first. */
  readonly planned?: readonly string[];
  /** Resources of the same section that are applied together, with each of their intervals. */
  readonly together?: readonly string[];
  /** Resources of the same section that need this one as they are stored, and are applied later. */
  readonly revised?: readonly string[];
  readonly stored?: StoredResource | undefined;
};

/** One desired resource from a file. */
export type DesiredResource = Relations & {
  /** The named resources that its jobs reserve, as `NAME` or `NAME=AMOUNT`. */
  readonly reserves?: readonly string[];
  /** Of a schedule: for the warnings of `nl validate`, which has no cluster to compute them. */
  readonly reviewed?: ScheduleDefinition;
  /** Computes the change without applying it. `after` returns the new fields, if they are known. */
  readonly plan: (
    client: Client,
    options: ApplyOptions,
  ) => Promise<Change & { readonly after?: (() => Values) | undefined }>;
  /** Returns the effects that the change has had, because time has passed since the plan. */
  readonly apply: (client: Client, options: ApplyOptions) => Promise<readonly RunEffect[]>;
};

/** A stored resource in the fields of a file, and what its removal would lose. */
export type Description = Pick<Change, "effects"> & {
  readonly fields: Values;
  readonly loses: readonly string[];
};

/** One section of a file: resources of one kind, by name. */
export type Section = {
  /** The singular name of this kind of resource. */
  readonly noun: string;
  /** Every operator can change such a resource, which keeps its owner. */
  readonly isShared?: true;
  /** How many the cluster holds, and how many of them a user other than an administrator. */
  readonly limits?: { readonly cluster?: number; readonly user: number };
  readonly read: (
    name: string,
    value: unknown,
    reading: { readonly written: Written; readonly find: FindTemplate },
  ) => Promise<Result<DesiredResource, TemplateTypeError>>;
  readonly list: (client: Client) => Promise<readonly StoredResource[]>;
  readonly describe: (client: Client, name: string) => Promise<Description>;
  readonly remove: (client: Client, name: string) => Promise<void>;
};

/** A desired resource and its source. */
export type NamedResource = {
  readonly section: Section;
  readonly name: string;
  readonly resource: DesiredResource;
  readonly file: string;
  /** Its part of the document, and that part before its paths were resolved. */
  readonly value: unknown;
  readonly asWritten: unknown;
  /** Reads another value in its place. */
  readonly withValue: (value: unknown) => Promise<NamedResource>;
  /** Its file and line. Computed on demand, because that reads the file's text. */
  readonly location: () => string;
  /** The templates that it takes from the cluster. */
  readonly storedTemplates: ReadonlySet<string>;
};

/** For example: etl.yaml, line 2: schedule sales */
export const subjectOf = ({ location, section, name }: NamedResource): string =>
  `${location()}: ${section.noun} ${name}`;

/** The `principal` of a shared resource is the user who last changed it. */
export const withOwner = (
  one: StoredResource & { readonly owner?: string | undefined },
): StoredResource => ({ ...one, principal: one.owner ?? one.principal });
