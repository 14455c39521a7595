import { attention } from "../../engine/api/history/attention.ts";
import { getJob } from "../../engine/api/jobs/get-job.ts";
import { jobSummaryMessage } from "../../engine/api/jobs/job-message.ts";
import { scheduleStatus } from "../../engine/schedules/api/history/schedule-status.ts";
import { scheduleState } from "../../engine/schedules/api/schedule-state.ts";
import { SCHEDULE } from "../../engine/schedules/state/schedule.ts";
import { ALICE } from "./api-cluster.ts";
import type { Subject, World } from "./world.ts";

/** Nothing is green while the latest attempt at a run has failed, and nothing is red once all have completed. */
export async function compareColours(world: World): Promise<void> {
  const whole = world.subjects.filter((subject) => !world.hasDeletions(subject));
  for (const subject of whole) await compareJobs(world, subject);
  const { listed, words } = colours(world);
  if (whole.some((subject) => subject.model.state === "failed" && isLatest(world, subject))) {
    world.expect("a failed run needs attention", listed.length > 0, true);
    for (const word of words) world.expect("the schedule of a failed run", word, "failed");
    for (const { cause } of listed) world.expect("a failed run has a cause", cause !== "", true);
  }
  if (world.subjects.every(({ model }) => model.state === "completed")) {
    world.expect("what needs attention after each repair", listed, []);
    world.expect("the schedule after each repair", words.includes("failed"), false);
  }
  const runs = listed.flatMap(({ cause }) => world.known.get(cause)?.subject ?? []);
  world.expect("the rows of each run", runs.length, new Set(runs).size);
}

/** No other run may have done its work since. */
function isLatest(world: World, subject: Subject): boolean {
  const { at } = subject;
  if (at === null) return subject === world.subjects.at(-1);
  const isLastTime = world.subjects.every((one) => (one.at ?? 0) <= at);
  return isLastTime && world.newestAt(at) === subject;
}

/** The page of every step, also of a completed one, shows that its run has failed. */
async function compareJobs(world: World, { model }: Subject): Promise<void> {
  for (const step of model.steps) {
    const request = { jobId: world.idOf(model.ownWork(step)), stale: false };
    const found = await getJob(world.nl.context, ALICE, request);
    const hasFailed = found.ok && found.value.job?.failedRun !== undefined;
    world.expect("the run of a step has failed", hasFailed, model.state === "failed");
  }
}

function colours({ nl: { state: view } }: World) {
  const work = attention(view, { limit: 100 }, (job) => jobSummaryMessage(job, view));
  let slice = work.next();
  while (slice.done !== true) slice = work.next();
  const { schedules, jobs } = slice.value;
  const causes = [
    ...schedules.filter(({ state }) => state === "failed").map(({ job }) => job),
    ...jobs,
  ];
  const words = [...view.records(SCHEDULE).values()].flatMap((schedule) => [
    scheduleState(view, schedule).state,
    scheduleStatus({ view, schedule, day: [], now: view.appliedAt }).status,
  ]);
  return { listed: causes.map((job) => ({ cause: job?.id ?? "" })), words };
}
