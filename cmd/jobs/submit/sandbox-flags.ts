import { readFileSync, statSync } from "node:fs";
import { basename, resolve } from "node:path";
import type { ArgsDef } from "citty";
import { parseEnvFile } from "../../../engine/documents/jobs/env-file.ts";
import { parseSecret, parseVolume } from "../../../engine/documents/jobs/sandbox-syntax.ts";
import type { SpecError } from "../../../engine/documents/jobs/spec-error.ts";
import { parseSize } from "../../../engine/documents/sizes.ts";
import type { Result } from "../../../engine/lib/result.ts";
import { nlError } from "../../../engine/model/error-code.ts";
import {
  type JobSpec,
  NETWORKS,
  PLACEMENTS,
  PULLS,
  SPEC_FILES_BYTES_MAX,
  type SpecFile,
} from "../../../engine/model/job-spec.ts";
import { describeSystemError } from "../../cli/fs-failure.ts";
import { textOf } from "../../cli/input/decode-text.ts";
import { inheritedValue } from "../../cli/input/invalid-utf8.ts";
import type { Invocation } from "../../cli/invocation.ts";
import { NlFailure } from "../../cli/nl-failure.ts";
import { UsageError } from "../../cli/usage-error.ts";
import type { World } from "../../cli/world.ts";
import { oneOf, parsed, rejection, type SpecChange } from "./spec-values.ts";

/** Flags for the place that a job finds: its directories, files, user and network. */
export const SANDBOX_ARGS = {
  "env-file": {
    type: "string",
    valueHint: "FILE",
    description: "Read environment variables from a file of KEY=VALUE lines; may be repeated",
  },
  workdir: {
    type: "string",
    alias: ["w"],
    valueHint: "DIR",
    description: "Working directory of the job",
  },
  user: {
    type: "string",
    alias: ["u"],
    valueHint: "UID[:GID]",
    description: "User to run as (default: the image's user, or nobody)",
  },
  entrypoint: {
    type: "string",
    valueHint: "PROGRAM",
    description: 'Override the image\'s entrypoint; "" for none',
  },
  pids: {
    type: "string",
    valueHint: "N",
    description: "Maximum number of processes (default 128)",
  },
  tmp: { type: "string", valueHint: "SIZE", description: "Size of /tmp, in addition to --memory" },
  network: {
    type: "string",
    valueHint: "NAME",
    description: "Network mode: none (default), bridge or host",
  },
  pull: {
    type: "string",
    valueHint: "WHEN",
    description: "When to pull the image: missing (default), always or never",
  },
  volume: {
    type: "string",
    alias: ["v"],
    valueHint: "SOURCE:DIR[:ro]",
    description: "Mount a directory or volume of the node; may be repeated",
  },
  secret: {
    type: "string",
    valueHint: "NAME[:VARIABLE]",
    description: "Provide a secret as a file in /run/secrets or as a variable; may be repeated",
  },
  stdin: {
    type: "string",
    valueHint: "FILE",
    description: "File to use as standard input; stored with the job",
  },
  copy: {
    type: "string",
    valueHint: "FILE:PATH",
    description: "Copy a small local file to PATH in the job; may be repeated",
  },
  artifact: {
    type: "string",
    valueHint: "GLOB",
    description: "Files to keep after the job finishes; may be repeated",
  },
  device: {
    type: "string",
    valueHint: "PATH",
    description: "Give the job access to a device of the node; may be repeated",
  },
  gpus: { type: "string", valueHint: "N|all", description: "Number of GPUs to reserve, or all" },
  require: {
    type: "string",
    valueHint: "KEY=VALUE",
    description: "Run only on nodes with this label, or on node=NAME; may be repeated",
  },
  prefer: {
    type: "string",
    valueHint: "KEY=VALUE",
    description: "Prefer nodes with this label if they have capacity; may be repeated",
  },
  placement: {
    type: "string",
    valueHint: "POLICY",
    description: `Placement policy: ${PLACEMENTS.join(", ")}`,
  },
} as const satisfies ArgsDef;

export const SANDBOX_REPEAT: readonly string[] = [
  ...["env-file", "volume", "secret", "copy", "artifact", "device", "require", "prefer"],
];

/** Reads the flags and the files that they name, once for however many specs. */
export function sandboxFlags(invocation: Invocation, own: World["env"]): SpecChange {
  const text = (flag: string) => invocation.text(flag);
  const pids = invocation.integer("pids", 1, 32_768);
  const tmpBytes = parsed("tmp", text("tmp"), parseSize);
  const network = oneOf("network", text("network"), NETWORKS);
  const pull = oneOf("pull", text("pull"), PULLS);
  const placement = oneOf("placement", text("placement"), PLACEMENTS);
  const volumes = invocation.list("volume").map((one) => orThrow(parseVolume(fromHere(one))));
  const secrets = invocation.list("secret").map((one) => orThrow(parseSecret(one)));
  const files = invocation.list("copy").map(readCopied);
  const env = invocation.list("env-file").map((file) => readEnvFile(file, own));
  const stdin = text("stdin");
  const input = stdin === null ? null : readSmall(stdin).toString("base64");
  const entrypoint = text("entrypoint");
  return (spec: JobSpec) => ({
    ...spec,
    env: Object.assign({}, spec.env, ...env),
    resources: { ...spec.resources, pids: pids ?? spec.resources.pids },
    workdir: text("workdir") ?? spec.workdir,
    user: text("user") ?? spec.user,
    entrypoint: entrypoint === null ? spec.entrypoint : [entrypoint],
    tmpBytes: tmpBytes ?? spec.tmpBytes,
    network: network ?? spec.network,
    pull: pull ?? spec.pull,
    volumes: [...spec.volumes, ...volumes],
    secrets: [...spec.secrets, ...secrets],
    stdin: input ?? spec.stdin,
    files: [...spec.files, ...files],
    artifacts: [...spec.artifacts, ...invocation.list("artifact")],
    devices: [...spec.devices, ...invocation.list("device")],
    gpus: text("gpus") ?? spec.gpus,
    require: [...spec.require, ...invocation.list("require")],
    prefer: [...spec.prefer, ...invocation.list("prefer")],
    placement: placement ?? spec.placement,
  });
}

/** `.:/data` is the directory where the command is typed, as for docker. */
const fromHere = (volume: string): string =>
  volume.replace(/^\.[^:]*/, (directory) => resolve(directory));

function orThrow<T>(read: Result<T, SpecError>): T {
  if (read.ok) return read.value;
  throw rejection(read.error);
}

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

function readEnvFile(file: string, own: World["env"]): Readonly<Record<string, string>> {
  const parsedFile = parseEnvFile(textOf(readSmall(file)), (name) => inheritedValue(name, own));
  if (parsedFile.ok) return parsedFile.value;
  throw new NlFailure(nlError("invalid_argument", `${file}: ${parsedFile.error}`, "NAME=VALUE"));
}

function readSmall(file: string): Buffer {
  try {
    const size = statSync(file).size;
    if (size <= SPEC_FILES_BYTES_MAX) return readFileSync(file);
  } catch (cause) {
    throw new NlFailure(
      nlError(
        "invalid_argument",
        `cannot read ${file}: ${describeSystemError(cause)}`,
        "check the path",
      ),
    );
  }
  const sentence = `${file} is larger than the ${SPEC_FILES_BYTES_MAX / 1024} KiB that a job carries`;
  throw new NlFailure(nlError("too_large", sentence, "--upload DIR takes a whole directory"));
}
