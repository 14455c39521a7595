import { type Stats, statSync } from "node:fs";
import type { Client } from "../../engine/client/client.ts";
import { checkLargePayload } from "../../engine/documents/templates/check-large-payload.ts";
import { type JobSpec, SPEC_FILES_BYTES_MAX } from "../../engine/model/job-spec.ts";
import { specFromMessage } from "../../engine/model/wire/spec-message.ts";
import {
  givenFlag,
  inGroup,
  listFlag,
  type SwitchFlag,
  type ValueFlag,
  type Values,
  valueFlag,
} from "../cli/args.ts";
import { describeSystemError, unreadableInput } from "../cli/fs-failure.ts";
import { nlFailure, orFail } from "../cli/nl-failure.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { World } from "../cli/world.ts";
import type { Inherited } from "../jobs/submit/here.ts";
import { type SpecArgs, specFlags } from "../jobs/submit/spec-flags.ts";
import { pairs } from "../jobs/submit/spec-values.ts";
import type { UploadContext } from "../uploads/uploads.ts";

/** Flags that create a job from a template. */
export const TYPE_ARGS = {
  type: inGroup(
    "templates",
    valueFlag("NAME", "Create the job from this template (nl template ls)"),
  ),
  param: inGroup(
    "templates",
    listFlag("NAME=VALUE", "Set a template parameter; may be repeated", "p"),
  ),
  payload: inGroup(
    "templates",
    valueFlag("FILE|-|TEXT", "Data passed unchanged to the template's job"),
  ),
};

type TypeArgs = SpecArgs & Values<{ file: ValueFlag; interactive: SwitchFlag }>;

export type TypedJob = {
  readonly name: string;
  readonly parameters: Readonly<Record<string, string>>;
  readonly payload: string | null;
};

/** Returns null if the job does not use a template. */
export function readType(args: TypeArgs): TypedJob | null {
  const name = args.type;
  if (name !== undefined) {
    if (args.file !== undefined) {
      throw new UsageError("--type cannot be used with --file", "nl template apply FILE");
    }
    const parameters = readParameters(args.param ?? []);
    return { name, parameters, payload: args.payload ?? null };
  }
  const stray = givenFlag(args, ["param", "payload"]);
  if (stray !== undefined) throw new UsageError(`--${stray} requires --type`, "nl template ls");
  return null;
}

export const readParameters = (texts: readonly string[]) => pairs("-p", texts, "NAME=VALUE");

/**
 * The spec to run, with the flags applied. `own`, the spec of a job without a template, is read
 * and validated before any request.
 */
export async function wantedSpec(
  context: UploadContext<TypeArgs> & { readonly own: () => JobSpec | Promise<JobSpec> },
  inherited: Inherited = "listed",
): Promise<(client: Client) => Promise<JobSpec>> {
  const { args, world, own } = context;
  const change = specFlags(args, world, inherited);
  const typed = readType(args);
  if (typed !== null) return async (client) => change(await specOfType(client, typed, context));
  const spec = change(await own());
  return () => Promise.resolve(spec);
}

/** The job that the cluster renders from a template; a command after `--` replaces its own. */
export async function specOfType(
  client: Client,
  typed: TypedJob,
  { args, world, uploads }: UploadContext<TypeArgs>,
): Promise<JobSpec> {
  const { name, parameters } = typed;
  const payload = typed.payload === null ? null : await readPayload(typed.payload, world);
  const isLarge = payload !== null && payload.length > SPEC_FILES_BYTES_MAX;
  const request = payload === null || isLarge ? {} : { payload };
  const rendered = orFail(await client.renderTemplate({ name, parameters, ...request }));
  const spec = rendered.spec === undefined ? null : specFromMessage(rendered.spec);
  if (spec?.ok !== true) {
    const sentence = spec?.error ?? "the cluster returned no job spec";
    throw nlFailure("refused", sentence, "use the same nl version as the cluster");
  }
  const { jobCommand: command } = args;
  const whole = {
    ...spec.value,
    command: command.length === 0 ? spec.value.command : command,
    interactive: args.interactive === true,
  };
  if (payload === null || !isLarge) return whole;
  if (args.upload !== undefined) {
    throw new UsageError(
      "a payload of this size is sent as an upload and cannot be combined with --upload",
      "put the payload in the uploaded directory",
    );
  }
  orFail(checkLargePayload(payload, whole, parameters));
  const { withLargePayload } = await import("../uploads/upload-payload.ts");
  const target = rendered.payloadPlace;
  return withLargePayload({ payload, target, spec: whole }, uploads);
}

/** A value that looks like a file name must be a file, so that a typo is not sent as text. */
const FILE_NAME =
  /^[^\s{["]*(?:\/[^\s{["]*|\.(?:[A-Za-z]\w{0,4}|\w+json|parquet|feather|sqlite3?))$/;
/** `Q3 sales.csv` cannot be told from the script `wc sales.csv`. */
const POSSIBLE_FILE_NAME = /^[^\n{["]{1,255}\.[A-Za-z]\w*$/;

function asText(given: string, world: World): Uint8Array {
  if (POSSIBLE_FILE_NAME.test(given))
    world.err("nl: --payload does not name a readable file, so it is sent as text\n");
  return Buffer.from(given);
}

async function readPayload(given: string, world: World): Promise<Uint8Array> {
  if (given === "-") return Buffer.concat(await Array.fromAsync(world.input()));
  let found: Stats | undefined;
  try {
    found = given.includes("\0") ? undefined : statSync(given, { throwIfNoEntry: false });
    if (found !== undefined) return await Bun.file(given).bytes();
  } catch (cause) {
    // A text may be too long for a file name, or happen to name a directory.
    const isFile = found !== undefined && !found.isDirectory();
    if (!isFile && !FILE_NAME.test(given)) return asText(given, world);
    throw unreadableInput(given, describeSystemError(cause));
  }
  if (!FILE_NAME.test(given)) return asText(given, world);
  const sentence = `--payload: file ${given} not found`;
  throw nlFailure(
    "invalid_argument",
    sentence,
    "to pass this as literal text: printf TEXT | … --payload -",
  );
}
