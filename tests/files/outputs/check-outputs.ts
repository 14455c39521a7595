import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { runInProcess } from "../../../cmd/cli/testing/run-in-process.ts";
import { value } from "../../../engine/api/testing/live-cluster.ts";
import { isDeepEqual } from "../../../engine/lib/collections/is-deep-equal.ts";
import type { History } from "./history.ts";
import { type Listing, type Logged, listingOf, loggedAttempts } from "./logged-attempts.ts";
import type { OutputsCluster } from "./outputs-cluster.ts";
import { PlayedSchedule } from "./played-schedule.ts";

export type Verdict = {
  readonly history: History;
  readonly attemptCount: number;
  readonly violations: readonly string[];
};

const EMPTY_FILE = new Bun.CryptoHasher("md5").digest("hex");

/** Plays the histories at the same time. Those that lose a node all lose the same one. */
export function checkOutputs(
  cluster: OutputsCluster,
  histories: readonly History[],
): Promise<readonly Verdict[]> {
  const loss = Promise.withResolvers<void>();
  let running = histories.length;
  const awaitLoss = (): Promise<void> => {
    if (--running === 0) loss.resolve(cluster.replaceWorker());
    return loss.promise;
  };
  return Promise.all(
    histories.map(async (history) => {
      const played = new PlayedSchedule(cluster, history);
      let logged: readonly Logged[] = [];
      const read = async (): Promise<void> => {
        logged = await loggedAttempts(played.client, await played.jobs(), logged);
      };
      await played.play(() => read().then(awaitLoss));
      await read();
      const violations = [
        ...logged.flatMap((one) => [...wrongOutcome(one), ...wrongInputs(one, logged)]),
        ...played.debugListings.filter(Boolean).map((text) => `nl debug printed ${text}`),
        ...(await stoppedSteps(played)),
        ...(await wrongCopy(cluster, played, logged)),
        ...wrongTarget(played),
      ];
      value(await played.client.removeSchedule(played.name));
      return { history, attemptCount: logged.length, violations };
    }),
  );
}

const nameOf = ({ step, attempt }: Logged): string => `${step} (${attempt.id}, ${attempt.driver})`;

const differences = (what: string, found: unknown, expected: unknown): readonly string[] =>
  isDeepEqual(found, expected)
    ? []
    : [`${what}: ${JSON.stringify(found)} instead of ${JSON.stringify(expected)}`];

/** An attempt starts empty. It fails only if its script did, or if it lacks required data. */
function wrongOutcome(logged: Logged): readonly string[] {
  const { sections, attempt, job } = logged;
  const end = sections.get("end");
  if (end === undefined)
    return [
      `${nameOf(logged)} did not finish its script: ${attempt.detail} ${[...sections.values()]}`,
    ];
  const hasData = end.some((line) => !line.startsWith(".") && !line.startsWith(EMPTY_FILE));
  const succeeds = sections.has("exit 0") && (hasData || job.spec?.outputs === "optional");
  return [
    ...differences(`${nameOf(logged)} started with`, sections.get("start"), []),
    ...differences(
      `${nameOf(logged)} succeeded (${attempt.detail})`,
      attempt.exitCode === 0,
      succeeds,
    ),
  ];
}

/** The inputs are the last listings of the attempts that completed last, or that failed for a handler. */
function wrongInputs(logged: Logged, all: readonly Logged[]): readonly string[] {
  const { job, attempt, step, sections } = logged;
  const isHandler = step === "handler";
  const earlier = all
    .filter((one) => one.job.scheduledAt === job.scheduledAt && one.attempt.fence < attempt.fence)
    .filter((one) => isHandler || one.attempt.exitCode === 0)
    .toSorted((a, b) => a.attempt.fence - b.attempt.fence);
  return ({ a: [], c: ["a", "b"] }[step] ?? ["a"]).flatMap((name) => {
    const attempts = earlier.filter((one) => one.step === name);
    const last = new Map(attempts.map((one) => [one.job.array ? one.job.arrayIndex : -1, one]));
    const expected = [...last].flatMap(([index, one]) =>
      below(index, one.sections.get("end") ?? []),
    );
    // A failed step without files has no directory.
    const found = sections.get(`input ${name}`) ?? (isHandler ? [] : "no directory");
    return differences(`${nameOf(logged)} got from ${name}`, found, expected.sort());
  });
}

const below = (index: number, listing: Listing): Listing =>
  index < 0 ? listing : [`./${index}`, ...listing.map((line) => line.replace("./", `./${index}/`))];

/** Only an attempt that has run may fail a step, or the failure of the job that recomputes lost files. */
async function stoppedSteps(played: PlayedSchedule): Promise<readonly string[]> {
  const jobs = await played.jobs();
  const hasFailedAgain = jobs.some(
    ({ rerunOf, state, startedAt }) => rerunOf !== "" && state === "failed" && startedAt > 0,
  );
  const isExcused = (detail: string): boolean =>
    played.history.losesNode && hasFailedAgain && detail.startsWith("cannot read the files of a");
  return jobs
    .filter(
      ({ state, startedAt, detail }) => state === "failed" && startedAt === 0 && !isExcused(detail),
    )
    .map(({ id, detail }) => `${id} failed before it started: ${detail}`);
}

/** `nl cp` of one attempt, whether it has failed or not. */
async function wrongCopy(
  cluster: OutputsCluster,
  played: PlayedSchedule,
  all: readonly Logged[],
): Promise<readonly string[]> {
  const { seed, user, losesNode } = played.history;
  const stored = all.filter(({ step }) => !losesNode || step === "c");
  const logged = stored[seed % stored.length];
  if (logged === undefined) return [];
  const target = `${played.directory}/copy`;
  mkdirSync(target);
  const words = ["cp", "--attempt", `${logged.attempt.number}`, `${logged.job.id}:`, target];
  const { err } = await runInProcess(words, "", { env: cluster.envOf(user) });
  const found = listingOf(
    await Bun.$`find . -type f -exec md5sum ${"{}"} + -o -print`.cwd(target).text(),
  );
  return differences(`nl cp of ${nameOf(logged)} ${err}`, found, logged.sections.get("end"));
}

function wrongTarget({ history, directory }: PlayedSchedule): readonly string[] {
  if (!history.carries) return [];
  const read = (name: string) =>
    existsSync(`${directory}/${name}`) && readFileSync(`${directory}/${name}`, "utf8");
  return differences("the target after the last run", read("target"), read("source"));
}
