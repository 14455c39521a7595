import { type DueTime, deadlineOf, dueTimes, isPaused, SLACK } from "./due-times.ts";
import {
  DAY,
  dateOf,
  HOUR,
  MINUTE,
  type Plan,
  type Scenario,
  START,
  timesOf,
  timeText,
} from "./scenario.ts";
import { type Line, type Message, Site, type Trace } from "./site.ts";

/** The five properties of `nl help schedule-alerts`. They see only calendars, lines and messages. */

type Finding = {
  readonly kind: "miss" | "false alarm" | "repeated run";
  readonly text: string;
};

type Case = Trace & {
  readonly scenario: Scenario;
  readonly plan: Plan;
  readonly times: readonly DueTime[];
};

const PROPERTIES = [resultOrMessage, quietIfHealthy, alternating, onlyOnce, asExpected];

export async function liveThrough(scenario: Scenario, level: number): Promise<Trace> {
  const site = new Site(scenario, level);
  await site.define();
  site.live(stopsOf(scenario));
  return site;
}

/** The moments at which something is due, by the right clocks and by wrong ones. */
export function stopsOf(scenario: Scenario): readonly number[] {
  const { plans, disturbances, end } = scenario;
  const times = plans.flatMap(({ calendar }) => timesOf(calendar, START, end + 12 * HOUR));
  const early = disturbances.flatMap(({ from, until, millis }) =>
    times.map((at) => at - (millis ?? Infinity)).filter((at) => from < at && at < until),
  );
  // A missed time is dropped after a minute, and no grace expires in the minute after a return.
  const late = disturbances.flatMap(({ from, until }) =>
    [...times.filter((at) => from - HOUR < at && at < until), from, until].map(
      (at) => at + 2 * MINUTE,
    ),
  );
  const deadlines = plans.flatMap((plan) => [
    ...dueTimes(scenario, plan).map((time) => deadlineOf(scenario, plan, time)),
    ...(typeof plan.expects === "number" ? [plan.expects + SLACK] : []),
  ]);
  // The leader must have seen some waits for a minute.
  const watched = deadlines.filter((at) =>
    disturbances.some(({ from, until }) => from < at && at < until),
  );
  const before = (millis: number) => (at: number) => at - millis;
  return [
    ...times,
    ...early,
    ...late,
    ...watched.map(before(2 * MINUTE)),
    ...deadlines.map(before(MINUTE / 2)),
  ];
}

export function violations(scenario: Scenario, trace: Trace): readonly Finding[] {
  return scenario.plans.flatMap((plan) => {
    const lines = trace.lines.filter(({ schedule }) => schedule === plan.name);
    const messages = trace.messages.filter(({ schedule }) => schedule === plan.name);
    const known = { scenario, plan, lines, messages, times: dueTimes(scenario, plan) };
    return PROPERTIES.flatMap((property) =>
      [...property(known).take(1)].map((one) => ({ ...one, text: `${plan.name}: ${one.text}` })),
    );
  });
}

const hasFinished = ({ exitCode }: Line): boolean => exitCode !== undefined;
const alertsOf = (messages: readonly Message[]) =>
  messages.filter(({ kind }) => kind !== "failure");

/** Properties 1 and 2. Any later result stands for a frequent time. */
function* resultOrMessage(known: Case): Generator<Finding> {
  const { scenario, plan, lines, messages } = known;
  for (const time of known.times) {
    const own = lines.filter(({ at }) => at === time.at);
    const deadline = deadlineOf(scenario, plan, time);
    if (deadline > scenario.end || isPaused(scenario, plan, [time.at, deadline])) continue;
    // A run that was interrupted has waited only since then.
    const waitsUntil = (line: Line) => deadlineOf(scenario, plan, time, line.endedAt);
    const isUnderWay = (line: Line): boolean =>
      line.startedAt <= deadline &&
      (hasFinished(line) || (!wasReplaced(line) && waitsUntil(line) > deadline));
    const wasReplaced = (line: Line): boolean =>
      line.endedAt <= deadline &&
      !scenario.disturbances.some(({ from }) => Math.abs(from - line.endedAt) < MINUTE);
    const mayBeReplaced = time.isFrequent || plan.noSuccessHours !== undefined;
    const isMadeUp = (line: Line): boolean =>
      mayBeReplaced && hasFinished(line) && time.at < line.endedAt && line.endedAt <= deadline;
    if (own.some(isUnderWay) || lines.some(isMadeUp)) continue;
    if (!wasAlerting(messages, earliestOf(scenario, time.at), deadline))
      yield { kind: "miss", text: `no result and no message for ${timeText(time.at)}` };
  }
}

/** Clocks that are ahead bring a time forward. */
const earliestOf = ({ disturbances }: Scenario, at: number): number =>
  disturbances.find(({ from, until, millis }) => millis && from <= at && at <= until + millis)
    ?.from ?? at;

const wasAlerting = (messages: readonly Message[], from: number, until: number): boolean =>
  alertsOf(messages).some(({ kind, isEnd, receivedAt }, i, all) => {
    const end = all.slice(i + 1).find((one) => one.kind === kind);
    return !isEnd && receivedAt <= until && (end?.receivedAt ?? Infinity) >= from;
  });

/** Property 3. It also holds for the part of a history that precedes its first trouble. */
function* quietIfHealthy({ scenario, plan, times, lines, messages }: Case): Generator<Finding> {
  const [first] = messages;
  if (first === undefined || hasBrokenNeed(scenario, plan, first.receivedAt)) return;
  if (hasLostOtherTime(scenario, plan, first.receivedAt)) return;
  const isHealthy = ({ at, next }: DueTime): boolean => {
    const [line, again] = lines.filter((one) => one.at === at);
    const isPunctual = line !== undefined && at <= line.startedAt && line.startedAt < at + HOUR;
    const hasEnded = line?.exitCode === 0 && line.endedAt < next;
    return isPunctual && hasEnded && again === undefined;
  };
  // nl cannot know that its clocks are wrong, and a declared period can be shorter than a run.
  const jump = scenario.disturbances.find(({ kind }) => kind === "ahead");
  const isDecidedEarly = ({ at }: DueTime) => earliestOf(scenario, at) < at;
  if (first.kind === "no_success_for" && (jump || plan.expects !== "silence")) return;
  const isCatchingUp = ({ at }: Line) => !times.some((time) => time.at === at);
  const earlier = times.filter(({ at }) => earliestOf(scenario, at) <= first.receivedAt);
  if (earlier.every(isHealthy) && !earlier.some(isDecidedEarly) && !lines.some(isCatchingUp))
    yield { kind: "false alarm", text: `every run was punctual, but ${textOf(first)}` };
}

/** A need that is paused or has failed alerts at once, also if the dependent then starts in time. */
function hasBrokenNeed(scenario: Scenario, { need }: Plan, at: number): boolean {
  const needed = scenario.plans.find(({ name }) => name === need);
  if (needed === undefined) return false;
  const hasFailed = timesOf(needed.calendar, START, at).some((one) => needed.work(one).exitCode);
  return hasFailed || isPaused(scenario, needed, [at - MINUTE, at]);
}

/**
 * `dueTimes` omits two kinds of times that can still be due, and so be lost. A paused time is due
 * once `catch_up` starts it. A holiday of the need must be decided, which split clocks prevent.
 */
function hasLostOtherTime({ disturbances }: Scenario, plan: Plan, now: number): boolean {
  const hasTime = (from: number, until: number): boolean =>
    timesOf(plan.calendar, from, until).some((at) => !plan.except?.includes(dateOf(at)));
  return disturbances.some(({ kind, schedule, from, until }) => {
    if (kind === "split") return now <= until && hasTime(from, now - DAY);
    const isResumed = schedule === plan.name && until <= now && now <= until + SLACK;
    return isResumed && plan.catchUp !== "none" && hasTime(from, until);
  });
}

/** The first half of property 4. */
function* alternating({ messages }: Case): Generator<Finding> {
  const active = new Set<string>();
  for (const message of alertsOf(messages)) {
    if (active.delete(message.kind) !== message.isEnd)
      yield { kind: "false alarm", text: `out of turn, ${textOf(message)}` };
    if (!message.isEnd) active.add(message.kind);
  }
}

/** Property 5. An attempt that was interrupted starts again, as the same job. */
function* onlyOnce({ lines }: Case): Generator<Finding> {
  for (const [at, own] of Map.groupBy(lines, (line) => line.at)) {
    if (new Set(own.map(({ jobId }) => jobId)).size > 1 || own.filter(hasFinished).length > 1)
      yield { kind: "repeated run", text: `${timeText(at)} ran twice` };
  }
}

/** The second half of property 4, and the graces, for a story with one known trouble or none. */
function* asExpected({ plan: { expects }, messages }: Case): Generator<Finding> {
  if (expects === undefined) return;
  const [first, second] = alertsOf(messages).filter(({ isEnd }) => !isEnd);
  const needless = expects === "silence" ? first : second;
  if (needless) yield { kind: "false alarm", text: textOf(needless) };
  if (expects !== "silence" && (first?.receivedAt ?? Infinity) > expects + SLACK)
    yield { kind: "miss", text: `no alert by ${timeText(expects)}` };
}

export const textOf = ({ kind, isEnd, receivedAt, text }: Message): string =>
  `${kind} ${isEnd ? "ended" : "began"} at ${timeText(receivedAt)}: ${text}`;
