import { existsSync, readFileSync, rmSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import type { Client } from "../../engine/client/client.ts";
import { parseJobSpec } from "../../engine/documents/jobs/parse-job-spec.ts";
import { Interrupted } from "../cli/interrupted.ts";
import { nlFailure, orFail } from "../cli/nl-failure.ts";
import type { World } from "../cli/world.ts";
import { newId } from "../jobs/new-id.ts";
import { rejection } from "../jobs/submit/spec-values.ts";
import { cronDoubt } from "../up/at-boot/boot-state.ts";
import { cronWord } from "../up/at-boot/cron-line.ts";
import { saveFile } from "./adoption.ts";
import { waitUntil } from "./between-starts.ts";
import { toolPath } from "./cluster-flags.ts";
import {
  awaitNextSecond,
  install,
  readInstalled,
  withoutProbe,
  withProbe,
} from "./crontab-text.ts";
import { differences, ESCAPES, type Measurement, parseMeasurement, probeScript } from "./probe.ts";
import { withSurroundings } from "./start-script.ts";

export type Measuring = {
  readonly client: Client;
  readonly directory: string;
  readonly world: World;
};

/** Cron starts a new line within a minute. The rest allows for a busy machine. */
const CRON_LIMIT_MILLIS = 90_000;
const USUAL_TRIAL_MILLIS = 3_000;
const TRIAL_LIMIT_MILLIS = 30_000;

const SYSTEMD_CRON = "/lib/systemd/system-generators/systemd-crontab-generator";

const NEEDS_NODE =
  "this machine needs nl up, or nl worker up, in your account (nl help personal-workers)";

/** Has cron run a temporary line. There is no fallback, because that would wake dormant lines. */
export async function measureCron({ directory, world }: Measuring): Promise<Measurement> {
  const { env } = world;
  const { script, result } = prepareProbe(directory, "cron", env);
  const [path, output] = [cronWord(script), cronWord(result)];
  const command = `set -- ${output} '${ESCAPES.written}'; [ ! -r ${path} ] || . ${path}`;
  await awaitNextSecond();
  const deadline = world.now() + CRON_LIMIT_MILLIS;
  install(withProbe(readInstalled(env), command), env);
  try {
    await awaitNextSecond();
    await waitUntil(() => existsSync(result) || world.now() > deadline, world);
  } finally {
    install(withoutProbe(readInstalled(env)), env);
  }
  if (!existsSync(result)) {
    const message = `cron has not run a test line in your crontab${cronDoubt().replace("but", "and")}`;
    const hint = "start cron, and repeat this command; without cron: nl schedule import --here";
    throw nlFailure("wrong_state", message, hint);
  }
  const cron = takeResult(result);
  // Before version 251, systemd does not name the timer that has started a unit.
  const isSystemd = "TRIGGER_UNIT" in cron.variables || existsSync(SYSTEMD_CRON);
  const isKnown = cron.escapes === ESCAPES.debian || cron.escapes === ESCAPES.cronie;
  if (isKnown && !isSystemd) return cron;
  const message = isSystemd
    ? "no line was moved, because this cron is systemd-cron, which gives some lines other times than nl would"
    : "this cron reads % and backslashes unlike Debian's cron and cronie";
  throw nlFailure("refused", message, "convert the lines with nl schedule import --here");
}

/**
 * Runs a job as a line would run, and returns its node. Throws unless it has this account, can read
 * the crontab and, if `cron` is given, has cron's surroundings.
 */
export async function runTrial(measuring: Measuring, cron?: Measurement): Promise<string> {
  const { directory, world } = measuring;
  const { script, result } = prepareProbe(directory, "job", world.env);
  const nodeId = await runJob(measuring, {
    name: "nl-crontab-trial",
    command: ["/bin/sh", "-c", '. "$0"', script, result],
    here: "/",
    machine: hostname(),
    oversubscribe: true,
    notify: "none",
    ...(cron && { entrypoint: ["/bin/sh", "-c", withSurroundings(cron, world.env), "sh"] }),
    ...(cron && { umask: cron.umask }),
  });
  const job = existsSync(result) ? takeResult(result) : null;
  if (job?.uid !== `${process.getuid?.()}`) {
    throw nlFailure("wrong_state", `a test job on ${nodeId} did not run as you`, NEEDS_NODE);
  }
  const left = [
    ...(job.crontabError === "" ? [] : [`no access to your crontab (${job.crontabError})`]),
    ...(cron === undefined ? [] : differences(cron, job)),
  ];
  if (left.length === 0) return nodeId;
  throw nlFailure(
    "wrong_state",
    `no line was moved, because a job on ${nodeId} differs from cron's: it has ${left.join(", ")}`,
    "a job cannot exceed the rights of its node: stop nl, start it from a new login, and repeat this command",
  );
}

function prepareProbe(directory: string, name: string, env: World["env"]) {
  const [script, result] = [join(directory, "probe"), join(directory, `probe.${name}`)];
  saveFile(script, probeScript(toolPath(env)));
  rmSync(result, { force: true });
  return { script, result };
}

/** The file has the machine's variables, so it is not left behind. */
function takeResult(path: string): Measurement {
  const text = readFileSync(path, "utf8");
  rmSync(path);
  return parseMeasurement(text);
}

async function runJob({ client, world }: Measuring, fields: unknown): Promise<string> {
  const spec = parseJobSpec(fields);
  if (!spec.ok) throw rejection(spec.error);
  const jobId = newId();
  orFail(await client.submitJob({ jobId, spec: spec.value }));
  const wait = (limitMillis: number) =>
    client.waitJob(jobId, AbortSignal.any([world.interrupted, AbortSignal.timeout(limitMillis)]));
  const soon = await wait(USUAL_TRIAL_MILLIS);
  // A job with a remedy waits for a change that only the user can make.
  const isDecided = soon.ok || Boolean(orFail(await client.getJob(jobId)).remedy);
  const ended = isDecided ? soon : await wait(TRIAL_LIMIT_MILLIS);
  if (ended.ok) {
    await client.removeJob(jobId);
    const { state, nodeId, detail, reason } = ended.value;
    if (state === "completed") return nodeId;
    const message = `a test job has failed on ${nodeId || "this machine"}: ${detail || reason}`;
    throw nlFailure("wrong_state", message, NEEDS_NODE);
  }
  const { job } = orFail(await client.getJob(jobId));
  await client.cancelJob(jobId);
  if (world.interrupted.aborted) throw new Interrupted("no line was moved");
  const message = `a test job has not run: ${job?.waitingFor || job?.state}`;
  throw nlFailure("wrong_state", message, NEEDS_NODE);
}
