import { join } from "node:path";
import { JOBS, SLOTS } from "./lab/map-cases.ts";
import { PROGRAMS } from "./lab/map-peers.ts";
import { median, millis, ratio } from "./lab/statistics.ts";
import type { TargetResult } from "./lab/targets.ts";
import { type Nl, timeScript } from "./lab/timed-row.ts";
import { run } from "./lab/up-cluster.ts";
import { verdictOf } from "./lab/verdict.ts";

export const NEXT_TO_MAP = "the start of a job next to a map";

const KINDS = ["another user", "a higher priority"] as const;
type Kind = (typeof KINDS)[number];
/** The milliseconds from a job's submission to its start. */
type Waits = Readonly<Record<Kind, number>>;
type Builds = { readonly own: Nl; readonly baseline: Nl };

/** With fewer, the noise would hide any difference. */
const ROUNDS_MIN = 5;
const JOBS_PER_ROUND = 3;
/** The map is cancelled long before it has run so many. */
const ITEMS = 25 * JOBS;

/** Neither kind of job may wait longer than with the baseline, beyond the noise of the rounds. */
export async function checkWaits(builds: Builds, rounds: number): Promise<TargetResult[]> {
  for (const { command, directory } of Object.values(builds)) {
    const flags = `--user other --role submitter --out '${join(directory, "other")}'`;
    await timeScript(`${command} certs issue ${flags} >/dev/null`);
  }
  const pairs: (readonly [own: Waits, baseline: Waits])[] = [];
  for (let round = 0; round < Math.max(ROUNDS_MIN, rounds); round++)
    pairs.push([await measureWaits(builds.own), await measureWaits(builds.baseline)]);
  return KINDS.map((kind) => {
    const verdict = verdictOf(pairs.map(([own, baseline]) => own[kind] / baseline[kind]));
    const waits = ([0, 1] as const).map((at) => millis(median(pairs.map((one) => one[at][kind]))));
    return {
      name: `wait of a job of ${kind} next to a map / baseline`,
      value: `${ratio(verdict.ratio)} (${waits.join(" / ")} ms)`,
      target: `≤ 1, within ${ratio(verdict.noise)}`,
      holds: !verdict.isSlower,
    };
  });
}

async function measureWaits(nl: Nl): Promise<Waits> {
  const script = `exec ${nl.command} map -j ${SLOTS} -- ${PROGRAMS.output}`;
  const stdin = Buffer.from("x\n".repeat(ITEMS));
  await using map = Bun.spawn(["sh", "-c", script], { stdin, stderr: "ignore" });
  const isBusy = Promise.withResolvers<void>();
  const reading = readAll(map.stdout, isBusy.resolve);
  await Promise.race([isBusy.promise, reading]);
  const waits: Record<Kind, number[]> = { "another user": [], "a higher priority": [] };
  for (let count = 0; count < JOBS_PER_ROUND; count++)
    for (const kind of KINDS) waits[kind].push(await waitOf(nl, kind));
  if (map.exitCode !== null) throw new Error("the map ended before the jobs next to it");
  map.kill("SIGINT");
  await Promise.all([map.exited, reading]);
  return Object.fromEntries(KINDS.map((kind) => [kind, median(waits[kind])])) as Waits;
}

/** Calls `onBusy` once the map has printed so many lines that its queues are full. */
async function readAll(output: AsyncIterable<Uint8Array>, onBusy: () => void): Promise<void> {
  let bytes = 0;
  for await (const chunk of output) {
    bytes += chunk.length;
    if (bytes >= JOBS) onBusy();
  }
}

async function waitOf({ command, directory }: Nl, kind: Kind): Promise<number> {
  const file = (name: string): string => `'${join(directory, "other", name)}'`;
  const flags =
    kind === "another user"
      ? `--ca-cert ${file("ca.pem")} --cert ${file("client.pem")} --key ${file("client-key.pem")}`
      : "--priority 100";
  const submit = `id=$(${command} submit ${flags} -q -- ${PROGRAMS.silent})`;
  const wait = `${command} wait "$id" >/dev/null`;
  const script = `{ ${submit} && ${wait} && ${command} inspect -o json "$id"; } 2>/dev/null`;
  const { output, exitCode } = await run(["sh", "-c", script]);
  if (exitCode !== 0) throw new Error(`${script} failed (${exitCode})`);
  const job: Record<"submittedAt" | "startedAt", string> = JSON.parse(output);
  return Date.parse(job.startedAt) - Date.parse(job.submittedAt);
}
