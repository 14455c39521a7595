import type { Client, Job } from "../../../engine/client/client.ts";
import { idFromKey, KEY_LENGTH_MAX } from "../../../engine/documents/jobs/id-from-key.ts";
import { validateSpec } from "../../../engine/documents/jobs/spec-rules.ts";
import {
  ACKNOWLEDGED_FAILURE_LEVEL,
  LACKING_INPUT_LEVEL,
} from "../../../engine/model/feature-level.ts";
import { isJobId, type JobId } from "../../../engine/model/ids.ts";
import type { JobSpec } from "../../../engine/model/job-spec.ts";
import { versioned } from "../../../engine/records/versioned.ts";
import { isAnyGiven } from "../../cli/args.ts";
import { whenAborted } from "../../cli/input/wait-timeout.ts";
import { Interrupted, UNREAD } from "../../cli/interrupted.ts";
import { NlFailure, orFail } from "../../cli/nl-failure.ts";
import { compileAsUsual } from "../../cli/process/jit-policy.ts";
import { EXIT_INTERRUPTED } from "../../cli/report-error.ts";
import { UsageError } from "../../cli/usage-error.ts";
import type { CommandContext, World } from "../../cli/world.ts";
import { memberCache, openClient } from "../../connection/connect.ts";
import { noteMembers } from "../../connection/known-members.ts";
import { type Format, isJsonFormat, outputFormat } from "../../print/print.ts";
import { yamlText } from "../../print/yaml-text.ts";
import { wantedSpec } from "../../templates/type-flags.ts";
import { typedSpec } from "../../templates/typed-spec.ts";
import { Uploads } from "../../uploads/uploads.ts";
import { cancelOnInterrupt } from "../cancel-on-interrupt.ts";
import { newId } from "../new-id.ts";
import { reportEnd } from "../notes/report-end.ts";
import type { RunArgs } from "../run.ts";
import { BufferedInput } from "./buffered-input.ts";
import { compareInput } from "./compare-input.ts";
import { withFullIds } from "./full-ids.ts";
import { noteDeletedDependencies } from "./note-deleted-dependencies.ts";
import { reportWaiting } from "./report-waiting.ts";
import { RunOutput } from "./run-output.ts";
import { sendInput } from "./send-input.ts";
import { isIdGiven, orReject } from "./spec-values.ts";
import { fitTeamEnvironment } from "./team-environment.ts";
import { warnOfMemory } from "./warn-of-memory.ts";
import { fitEnvironment } from "./whole-environment.ts";

export type RunJob = CommandContext<RunArgs> & {
  readonly detach: boolean;
};

/** Runs the command as a job, streams its output and returns its exit code. */
export async function runJob({ args, world, detach }: RunJob): Promise<number> {
  // Catch interrupts from here on: the job may exist before the response arrives.
  const { interrupted } = world;
  const format = outputFormat(args);
  const interactive = args.interactive === true;
  if (interactive && detach) {
    throw new UsageError(
      "-i cannot be used with --detach",
      "to store the input with the job, use --stdin FILE",
    );
  }
  const own = () => ({ ...typedSpec(args.jobCommand), interactive });
  const uploads = new Uploads({ args, world });
  const wanted = await wantedSpec({ args, world, uploads, own }, "all");
  const client = await openClient(args, world);
  try {
    const jobId = await idFor(args, client);
    const whole = await completeSpec(await wanted(client), client, { args, world, uploads });
    if (!detach) rejectArray(whole);
    await rejectInputReader(whole, { args, world });
    const spec = await withLackingInput(whole, client, { args, world });
    await uploads.send(client);
    const submission = {
      jobId,
      spec: detach || whole.array !== null ? spec : { ...spec, held: true },
    };
    const answer = client.submitJob(submission);
    const { existed } = await submitted(answer, {
      jobId,
      world,
      graceMillis: 5_000,
      accept: uploads.accept,
    });
    await noteMembers(memberCache(args, world), client, world);
    if (detach) {
      printId(jobId, format, world);
      return interrupted.aborted ? EXIT_INTERRUPTED : 0;
    }
    if (whole.array !== null) {
      const { followArray } = await import("../../map/follow-array.ts");
      const printing = { inOrder: false, isTagged: true, cancels: true };
      const code = await followArray({ client, args, world, jobId, ...printing });
      return await acknowledgeFailure(code, { client, jobId, world });
    }
    const expectsRestart = whole.retries.count > 0 || args["on-lost"] === "rerun";
    const output = new RunOutput({ client, jobId, world, expectsRestart });
    const awaitsNode = whole.pendingTimeoutMillis > 0;
    const following = { client, jobId, world, output, args, awaitsNode };
    const job = await followWithInput(following, existed);
    const code = await reportExit(job, client, world);
    if (!interrupted.aborted) output.end();
    return await acknowledgeFailure(code, following);
  } finally {
    client.close();
  }
}

/**
 * A failure that the user has watched needs no further attention. If the mark cannot be set, the
 * failure stays listed. Returns the exit code that it was given.
 */
async function acknowledgeFailure(
  code: number,
  { client, jobId, world }: Pick<Following, "client" | "jobId" | "world">,
): Promise<number> {
  if (code === 0 || !world.errIsTerminal || world.interrupted.aborted) return code;
  const canMark = await client.hasLevel(ACKNOWLEDGED_FAILURE_LEVEL);
  if (canMark.ok && canMark.value) await client.dropDeadLetters([jobId], { isAcknowledged: true });
  return code;
}

async function reportExit(job: Job, client: Client, world: World): Promise<number> {
  const { aborted, reason } = world.interrupted;
  const isGivenUp = aborted && job.state === "cancelled";
  if (isGivenUp && reason === UNREAD) return EXIT_INTERRUPTED;
  const code = await reportEnd(job, { client, world, wasFollowed: true });
  return isGivenUp ? EXIT_INTERRUPTED : code;
}

type InputContext = CommandContext<Pick<RunArgs, "stdin" | "payload" | "upload">>;

/**
 * A script's commands all inherit its pipe, whichever it is meant for. So nl does not read the
 * input, and only a job that reads it fails.
 */
export async function withLackingInput(
  spec: JobSpec,
  client: Pick<Client, "getStatus">,
  context: InputContext,
): Promise<JobSpec> {
  if (!lacksInput(spec, context)) return spec;
  const { featureLevel } = orFail(await client.getStatus());
  return { ...spec, lacksInput: featureLevel >= LACKING_INPUT_LEVEL };
}

/** Throws if the job is certain to read an input that nl does not pass on. */
export async function rejectInputReader(spec: JobSpec, context: InputContext): Promise<void> {
  if (!lacksInput(spec, context)) return;
  const { readerOfInput } = await import("./reader-of-input.ts");
  const reader = readerOfInput(spec, context.args.upload);
  if (reader === null) return;
  throw new UsageError(
    `${reader} would get no input, because nl does not pass on its own`,
    "to pass it, use nl run -i or --stdin FILE; for an empty one, add </dev/null",
  );
}

const lacksInput = ({ interactive, stdin }: JobSpec, { args, world }: InputContext): boolean =>
  !isAnyGiven(args, ["stdin", "payload"]) && !interactive && stdin === "" && world.inIsUnread;

function rejectArray({ array }: JobSpec): void {
  if (array === null || array.allNodes) return;
  throw new UsageError(
    "cannot stream the output of an array: each element has its own",
    "nl submit --array, or nl map",
  );
}

/** The spec with full ids and the hash of `--upload`. The caller sends the upload. */
export async function completeSpec(
  spec: JobSpec,
  client: Client,
  { args, world, uploads }: Omit<RunJob, "detach"> & { readonly uploads: Uploads },
): Promise<JobSpec> {
  const path = args.upload;
  const forOwner = await fitTeamEnvironment(spec, client, { args, world });
  const whole = await withFullIds(await fitEnvironment(forOwner, client), client);
  await noteDeletedDependencies(whole, client, world);
  if (path === undefined) return whole;
  const packed = orReject(validateSpec({ ...whole, upload: await uploads.pack(path) }));
  uploads.checkContents(packed);
  return packed;
}

/**
 * Waits for the response to a submission. After an interrupt it waits longer than a commit takes,
 * so that the job can be cancelled, and then gives up.
 */
export async function submitted(
  answer: ReturnType<Client["submitJob"]>,
  options: {
    readonly jobId: JobId;
    readonly world: World;
    readonly graceMillis: number;
    readonly accept?: unknown;
  },
): Promise<{ readonly existed: boolean }> {
  const { jobId, world, graceMillis, accept } = options;
  const tooLate = whenAborted(world.interrupted).then(() => Bun.sleep(graceMillis));
  const result = await Promise.race([answer, tooLate]);
  if (result?.ok === false && result.error.code === "indefinite") {
    const hint = `check with nl inspect ${jobId}, or retry safely with --id ${jobId}`;
    throw new NlFailure({ ...result.error, hint });
  }
  if (result?.ok) warnOfMemory(result.value.memoryWarning, world, accept);
  if (result !== undefined) return orFail(result);
  throw new Interrupted(
    `no response from the cluster; the job may still start. To cancel it: nl cancel ${jobId}`,
  );
}

/** Prints the id on stdout in the requested format. */
export function printId(id: JobId, format: Format, world: World): void {
  if (isJsonFormat(format)) world.out(`${JSON.stringify(versioned({ id }))}\n`);
  else if (format === "yaml") world.out(yamlText(versioned({ id })));
  else world.out(`${id}\n`);
}

export function chosenId(args: RunArgs): JobId {
  const given = args.id;
  if (given === undefined) return newId();
  if (isJobId(given)) return given;
  throw new UsageError(
    `"${given}" is not a job id`,
    "an id has 12 characters of 0-9 a-z without i, l, o, u",
  );
}

/** The id from `--id` or `--idempotency-key`, or a new one. */
export async function idFor(args: RunArgs, client: Client): Promise<JobId> {
  return (await keyedIds(args, client))?.("") ?? chosenId(args);
}

/** Derives ids from `--idempotency-key` followed by a suffix. Null without that flag. */
export async function keyedIds(
  args: RunArgs,
  client: Client,
): Promise<((suffix: string) => JobId) | null> {
  const key = args["idempotency-key"];
  if (key === undefined) return null;
  if (args.id !== undefined) throw new UsageError("--id cannot be used with --idempotency-key");
  if (key === "" || key.length > KEY_LENGTH_MAX) {
    throw new UsageError(`--idempotency-key must have 1 to ${KEY_LENGTH_MAX} characters`);
  }
  // Use the user name that the cluster sees, so that the id is the same as over REST.
  const author = `user/${orFail(await client.whoAmI()).user}`;
  return (suffix) => idFromKey(author, key + suffix);
}

type Following = CommandContext<RunArgs> & {
  readonly client: Client;
  readonly jobId: JobId;
  readonly output: RunOutput;
  /** It waits even if no present node could run the job. */
  readonly awaitsNode: boolean;
};

/** A job that has already finished is compared first, so that no wrong output is printed. */
async function followWithInput(following: Following, existed: boolean): Promise<Job> {
  const { client, jobId, world, args } = following;
  if (!args.interactive) return follow(following, null);
  const isCompared = isIdGiven(args);
  const input = new BufferedInput(world.input(), { isCompared });
  if (!isCompared) return follow(following, input);
  compileAsUsual();
  const known = existed ? orFail(await client.getJob(jobId)).job : undefined;
  if (known !== undefined && known.finishedAt > 0) {
    await compareInput(known, { input, existed, world });
    return follow(following, null);
  }
  const job = await follow(following, input);
  await compareInput(job, { input, existed, world });
  return job;
}

/** Follows the job until it finishes, also while it is being cancelled. */
async function follow(following: Following, input: BufferedInput | null): Promise<Job> {
  const { client, jobId, world, output, args } = following;
  const letGo = new AbortController();
  const sending = { client, jobId, world, signal: letGo.signal, hasGivenId: isIdGiven(args) };
  if (input !== null) void sendInput(input, sending);
  const interrupts = cancelOnInterrupt(client, jobId, world);
  const waiting = client.waitJob(jobId, letGo.signal);
  const unrunnable: NlFailure[] = [];
  const onUnrunnable = async (failure: NlFailure): Promise<void> => {
    unrunnable.push(failure);
    await client.cancelJob(jobId);
  };
  const givingUp = !following.awaitsNode && { onUnrunnable };
  const hasStarted = reportWaiting(client, { jobId, world, args, ...givingUp });
  const copying = copyOutput({ client, jobId, output, hasStarted }, letGo.signal);
  try {
    const ended = await Promise.race([waiting, copying.then(() => waiting)]);
    if (!ended.ok)
      throw new NlFailure({
        ...ended.error,
        hint: `to keep waiting for the job: nl wait ${jobId}`,
      });
    if (unrunnable[0] && ended.value.state === "cancelled") throw unrunnable[0];
    await copying;
    await output.beginAttempt(lastStarted(ended.value));
    await output.release("stdout");
    return ended.value;
  } finally {
    hasStarted();
    interrupts();
    letGo.abort();
    await output.release("stderr");
  }
}

type Copying = Pick<Following, "client" | "jobId" | "output"> & { readonly hasStarted: () => void };

async function copyOutput(
  { client, jobId, output, hasStarted }: Copying,
  signal: AbortSignal,
): Promise<void> {
  const request = { jobId, follow: true, untilJobOver: true, holds: true };
  for await (const chunk of client.readOutput(request, signal)) {
    hasStarted();
    if (chunk.ok) await output.pass(chunk.value);
    else if (!signal.aborted) output.fail(chunk.error);
  }
}

/** The last started attempt. Even if it wrote nothing, earlier output is not the job's output. */
const lastStarted = ({ attempts }: Job): number =>
  attempts.findLast(({ startedAt }) => startedAt > 0)?.number ?? 0;
