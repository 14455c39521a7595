import {
  chmodSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  rmdirSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { err, ok, orNull, type Result } from "../../lib/result.ts";
import type { AttemptId } from "../../model/ids.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import {
  CALLER_ENV_SECRET,
  environmentVariables,
  needsDecryption,
} from "../../model/jobs/caller-environment.ts";
import type { TaskSecret } from "../../platform/task-host.ts";
import type { Mount, StartFailure } from "../drivers/task-driver.ts";
import { hostKeyOf } from "../server/host-key.ts";
import { hasMemoryDirectory, MEMORY_DIRECTORY } from "./memory-directory.ts";

const TARGET = "/run/secrets";

export type GivenSecrets = {
  readonly mounts: readonly Mount[];
  readonly variables: Readonly<Record<string, string>>;
};

const NONE: GivenSecrets = { mounts: [], variables: {} };

/** The secrets of this host's tasks. They are stored only in memory, until the task ends. */
export class SecretFiles {
  /** Private to this host. Any user can create directories in its parent. */
  readonly directory: string;
  /** The secrets of tasks that have not started yet. */
  readonly #waiting = new Map<AttemptId, readonly TaskSecret[]>();

  constructor(hostDirectory: string) {
    this.directory = join(MEMORY_DIRECTORY, `nl-${hostKeyOf(hostDirectory)}`);
  }

  keep(attemptId: AttemptId, secrets: readonly TaskSecret[]): void {
    if (secrets.length > 0) this.#waiting.set(attemptId, secrets);
  }

  /** Provides a task's secrets as its spec requests. Throws if there is no space for the files. */
  give(attemptId: AttemptId, spec: JobSpec): Result<GivenSecrets, StartFailure> {
    if (!needsDecryption(spec)) return ok(NONE);
    const given = this.#waiting.get(attemptId) ?? [];
    this.#waiting.delete(attemptId);
    const inherited = callersVariables(spec, given);
    if (!inherited.ok) return inherited;
    const own = this.#giveSecrets(attemptId, spec, given);
    if (!own.ok) return own;
    return ok({ ...own.value, variables: { ...inherited.value, ...own.value.variables } });
  }

  #giveSecrets(
    attemptId: AttemptId,
    { secrets }: JobSpec,
    given: readonly TaskSecret[],
  ): Result<GivenSecrets, StartFailure> {
    if (secrets.length === 0) return ok(NONE);
    if (!hasMemoryDirectory()) {
      return rejected(`this node has no in-memory directory: mount a tmpfs at ${MEMORY_DIRECTORY}`);
    }
    const mounts = new Map<string, Mount>();
    const variables: Record<string, string> = {};
    for (const { name, variable } of secrets) {
      const secret = given.find((one) => one.name === name);
      if (secret?.kind !== "open")
        return rejected(secret?.why ?? `secret ${name} was not received`);
      if (variable === "") {
        mounts.set(name, this.#write(attemptId, secret));
        continue;
      }
      const text = secretText(secret.value);
      if (text === null) return rejected(`secret ${name} is not text: mount it as a file`);
      variables[variable] = text;
    }
    return ok({ mounts: [...mounts.values()], variables });
  }

  /** Called when the task has finished or will never start. */
  remove(attemptId: AttemptId): void {
    this.#waiting.delete(attemptId);
    if (!existsSync(this.directory)) return;
    rmSync(join(this.directory, attemptId), { recursive: true, force: true });
    if (readdirSync(this.directory).length === 0) rmdirSync(this.directory);
  }

  /** Removes the secrets that a previous host left for tasks that are not running. */
  sweep(isLive: (attemptId: AttemptId) => boolean): void {
    if (!existsSync(this.directory)) return;
    for (const name of readdirSync(this.directory)) {
      if (!isLive(name as AttemptId)) this.remove(name as AttemptId);
    }
  }

  /** The file is readable by any task user. The parent directories keep other users out. */
  #write(attemptId: AttemptId, { name, value }: Extract<TaskSecret, { kind: "open" }>): Mount {
    this.#makeDirectory();
    const directory = join(this.directory, attemptId);
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    const source = join(directory, name);
    writeFileSync(source, value, { mode: 0o600 });
    chmodSync(source, 0o444);
    return { source, target: `${TARGET}/${name}`, readOnly: true };
  }

  #makeDirectory(): void {
    mkdirSync(this.directory, { recursive: true, mode: 0o700 });
    const found = lstatSync(this.directory);
    const isOurs = found.isDirectory() && found.uid === process.getuid?.();
    if (!isOurs || (found.mode & 0o077) !== 0) {
      throw new Error(`${this.directory} is not a private directory of this node`);
    }
  }
}

/** A job never starts without the environment that it was submitted with. */
function callersVariables(
  { callerEnv }: JobSpec,
  given: readonly TaskSecret[],
): Result<GivenSecrets["variables"], StartFailure> {
  if (callerEnv === undefined) return ok({});
  const found = given.find(({ name }) => name === CALLER_ENV_SECRET);
  if (found?.kind === "open") return ok(environmentVariables(found.value));
  const detail = `here: ${found?.why ?? "the job's environment was not received"}`;
  return err({ kind: "not-started", detail });
}

/** The value as `$(cat FILE)` returns it, or null if a variable cannot hold it. */
function secretText(value: Uint8Array): string | null {
  if (value.includes(0)) return null;
  const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
  return orNull(() => decoder.decode(value).replace(/(?<!\n)\n+$/, ""));
}

/** The error names the spec field, like a schema validation error. */
const rejected = (why: string): Result<never, StartFailure> =>
  err({ kind: "not-started", detail: `secrets: ${why}` });
