import { readFileSync, statSync } from "node:fs";
import { basename, resolve } from "node:path";
import { checkError, errorsAmong, type FailedCheck } from "../../../engine/documents/checks.ts";
import { parseEnvFile } from "../../../engine/documents/jobs/env-file.ts";
import { parseNotify } from "../../../engine/documents/jobs/relation-syntax.ts";
import { parseSecret, parseVolume } from "../../../engine/documents/jobs/sandbox-syntax.ts";
import { specError } from "../../../engine/documents/jobs/spec-error.ts";
import {
  ARRAY_COUNT_MAX,
  CONDITIONS,
  type Dependency,
  type JobSpec,
  type Notify,
  SPEC_FILES_BYTES_MAX,
  type SpecFile,
  WHENS,
} from "../../../engine/model/job-spec.ts";
import { HOST_LABEL } from "../../../engine/model/jobs/constraints.ts";
import { hasSeveralMachines } from "../../../engine/model/jobs/machine-list.ts";
import { TO_NONE, withoutNone } from "../../../engine/model/notifications/receiver.ts";
import { integerValue } from "../../cli/args.ts";
import { describeSystemError, unreadableInput } from "../../cli/fs-failure.ts";
import { inputText } from "../../cli/input/input-text.ts";
import { inheritedValue } from "../../cli/input/invalid-utf8.ts";
import { NlFailure, nlFailure } from "../../cli/nl-failure.ts";
import { UsageError } from "../../cli/usage-error.ts";
import type { World } from "../../cli/world.ts";
import { parseArrayIndexes } from "./array-indexes.ts";
import { hereFlag, type Inherited } from "./here.ts";
import type { SpecArgs } from "./spec-flags.ts";
import { oneOf, orReject, pairs, rejection, type SpecChange } from "./spec-values.ts";

export type Caller = Pick<World, "env" | "err">;

/**
 * Parses the `customFlags` of the table of job fields and reads the files that they name. `--upload` is
 * not among them: it needs the cluster, so `cmd/uploads` handles it.
 */
export const customFlags = (
  args: SpecArgs,
  world: Caller,
  inherited: Inherited,
): readonly SpecChange[] => [
  envFlags(args, world),
  hereFlag(args, world, inherited),
  machineFlag(args),
  sandboxFlags(args),
  relationFlags(args),
  notifyFlag(args),
];

function envFlags(args: SpecArgs, world: Caller): SpecChange {
  const accept = args.accept ?? null;
  const files = (args["env-file"] ?? []).map((file) => readEnvFile(file, world, accept));
  const given = (args.env ?? []).map((one) => withOwnValue(one, world.env));
  const variables = { ...Object.assign({}, ...files), ...pairs("--env", given) };
  return (spec) => ({ ...spec, env: { ...spec.env, ...variables } });
}

/** Only a job with `here` has the field `machine`. Any other requires the label of the host. */
function machineFlag(args: SpecArgs): SpecChange {
  const { machine } = args;
  if (machine === undefined) return (spec) => spec;
  if (machine === "") throw new UsageError("--machine needs a host name", "see nl node ls");
  return (spec) => {
    if (spec.here !== "") return { ...spec, machine };
    if (hasSeveralMachines(machine)) {
      const hint = "name one host, or give their nodes a label and use --require KEY=VALUE";
      throw new UsageError("--machine takes several hosts only with --here", hint);
    }
    const others = spec.require.filter((label) => !label.startsWith(`${HOST_LABEL}=`));
    return { ...spec, require: [...others, `${HOST_LABEL}=${machine}`] };
  };
}

function sandboxFlags(args: SpecArgs): SpecChange {
  const volumes = (args.volume ?? []).map((one) => orReject(parseVolume(fromHere(one))));
  const secrets = (args.secret ?? []).map((one) => orReject(parseSecret(one)));
  const files = (args.copy ?? []).map(readCopied);
  const { stdin } = args;
  const input = stdin === undefined ? null : readSmall(stdin).toString("base64");
  const { entrypoint } = args;
  return (spec) => ({
    ...spec,
    entrypoint: entrypoint === undefined ? spec.entrypoint : [entrypoint],
    volumes: [...spec.volumes, ...volumes],
    secrets: [...spec.secrets, ...secrets],
    stdin: input ?? spec.stdin,
    files: [...spec.files, ...files],
  });
}

function relationFlags(args: SpecArgs): SpecChange {
  const after = (args.after ?? []).map(parseDependency);
  const withArray = arrayFlag(args);
  const maxParallel =
    integerValue("max-parallel", args["max-parallel"], { min: 0, max: ARRAY_COUNT_MAX }) ?? null;
  const maxFailures =
    integerValue("max-failures", args["max-failures"], { min: 1, max: ARRAY_COUNT_MAX }) ?? null;
  const limits = {
    ...(maxParallel !== null && { maxParallel }),
    ...(maxFailures !== null && { maxFailures }),
  };
  const key = args.concurrency ?? null;
  return (spec) => {
    const array = withArray(spec.array);
    if (array === null && (maxParallel ?? maxFailures) !== null) {
      const flag = maxParallel === null ? "max-failures" : "max-parallel";
      throw new UsageError(`--${flag} applies only to arrays`, "--array 200");
    }
    return {
      ...spec,
      after: [...spec.after, ...after],
      array: array && { ...array, ...limits },
      concurrency: key === null ? spec.concurrency : { overlap: "queue", ...spec.concurrency, key },
    };
  };
}

/** Receivers add to those of a file. `none` replaces them, and they replace `none`. */
function notifyFlag(args: SpecArgs): SpecChange {
  const added = orReject(parseNotify([...new Set(args.notify ?? [])]));
  const when = oneOf("notify-when", args["notify-when"] ?? "failure", WHENS);
  if (args["notify-when"] !== undefined && withoutNone(added).length === 0) {
    throw new UsageError("--notify-when needs a receiver", "add --notify mailto:ADDRESS, or a URL");
  }
  if (added.length === 0) return (spec) => spec;
  if (added.some(({ to }) => to === TO_NONE)) return (spec) => ({ ...spec, notify: added });
  return (spec) => {
    const own = withoutNone(spec.notify);
    const others = added.flatMap((one) => unreported({ ...one, when }, own));
    return { ...spec, notify: [...own, ...others] };
  };
}

/** Narrows a receiver to the outcomes that the file does not already report to it. */
function unreported(added: Notify, own: readonly Notify[]): readonly Notify[] {
  const [when, other] = (["failure", "success"] as const).filter((outcome) => {
    const reports = (one: Notify) => one.to === added.to && [outcome, "any"].includes(one.when);
    return reports(added) && !own.some(reports);
  });
  if (when === undefined) return [];
  return [other === undefined ? { ...added, when } : added];
}

/** `--array` takes a count, or indexes in Slurm's syntax, which replace the items of a file. */
function arrayFlag(args: SpecArgs): (array: JobSpec["array"]) => JobSpec["array"] {
  const text = args.array;
  if (args["all-nodes"]) {
    if (text !== undefined) throw new UsageError("--all-nodes cannot be used with --array");
    return (array) => ({ count: 0, maxParallel: 0, items: [], only: [], ...array, allNodes: true });
  }
  if (text === undefined) return (array) => array;
  const indexes = /^\d+$/.test(text) ? null : parseArrayIndexes(text);
  if (indexes !== null) {
    const { items, maxParallel } = indexes;
    return (array) => ({
      ...(array?.maxFailures !== undefined && { maxFailures: array.maxFailures }),
      ...(array?.placeholders && { placeholders: true }),
      count: items.length,
      items,
      only: [],
      maxParallel: maxParallel ?? array?.maxParallel ?? 0,
    });
  }
  const count = integerValue("array", args.array, { min: 1, max: ARRAY_COUNT_MAX }) ?? 1;
  return (array) => {
    const listed = array?.itemsHash === undefined ? (array?.items.length ?? 0) : array.count;
    if (listed === 0 || listed === count) {
      return { maxParallel: 0, items: [], only: [], ...array, count };
    }
    const message = `--array ${count} is a count, but the file lists ${listed} items`;
    const hint = `replace them with --array 1-${count}, or --array ${count}-${count} for one index`;
    throw rejection(specError("array", message, hint));
  };
}

function parseDependency(text: string): Dependency {
  const colon = text.lastIndexOf(":");
  if (colon < 0) return { job: text, when: "success" };
  return { job: text.slice(0, colon), when: oneOf("after", text.slice(colon + 1), CONDITIONS) };
}

/** As in Docker, a name without a value copies the variable from the local environment. */
export function withOwnValue(text: string, own: World["env"]): string {
  if (text.includes("=")) return text;
  const value = inheritedValue(text, own);
  if (value !== undefined) return `${text}=${value}`;
  throw new UsageError(`the variable ${text} is not set here`, `--env ${text}=VALUE`);
}

/** As in Docker, `.:/data` is relative to the current directory. */
const fromHere = (volume: string): string =>
  volume.replace(/^\.[^:]*/, (directory) => resolve(directory));

/** `FILE:PATH`; a path that ends with / is a directory, as for `cp`. */
function readCopied(pair: string): SpecFile {
  const colon = pair.lastIndexOf(":");
  const [source, target] = [pair.slice(0, colon), pair.slice(colon + 1)];
  if (colon <= 0 || target === "") {
    throw new UsageError(`"${pair}" is not FILE:PATH`, "--copy config.json:/work/config.json");
  }
  const content = readSmall(source).toString("base64");
  const path = target.endsWith("/") ? `${target}${basename(source)}` : target;
  return { path, content, executable: (statSync(source).mode & 0o100) !== 0 };
}

function readEnvFile(file: string, world: Caller, accept: string | null): JobSpec["env"] {
  const checks: FailedCheck[] = [];
  const parsedFile = parseEnvFile(
    inputText(readSmall(file)),
    (name) => inheritedValue(name, world.env),
    (sentence) => checks.push({ name: "unexpanded-text", sentence }),
  );
  if (!parsedFile.ok) {
    throw nlFailure("invalid_argument", `${file}: ${parsedFile.error}`, "NAME=VALUE");
  }
  const [unclear] = errorsAmong(checks, accept);
  if (unclear !== undefined) throw new NlFailure(checkError(unclear, file));
  return parsedFile.value;
}

function readSmall(file: string): Buffer {
  try {
    const size = statSync(file).size;
    if (size <= SPEC_FILES_BYTES_MAX) return readFileSync(file);
  } catch (cause) {
    throw unreadableInput(file, describeSystemError(cause));
  }
  const sentence = `${file} is larger than the ${SPEC_FILES_BYTES_MAX / 1024} KiB that can be stored with a job`;
  throw nlFailure("too_large", sentence, "use --upload DIR for larger files");
}
