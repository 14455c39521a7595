import { FEATURE_LEVEL } from "../../engine/model/feature-level.ts";
import { type DueTime, deadlineOf, dueTimes, isPaused, SLACK } from "./due-times.ts";
import { namedTimes } from "./named-times.ts";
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

const PROPERTIES = [
  resultOrMessage,
  noSilentHang,
  quietIfHealthy,
  alternating,
  onlyOnce,
  asExpected,
];

export async function liveThrough(scenario: Scenario, level = FEATURE_LEVEL): Promise<Site> {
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
    ...expectedAlerts(plan).map((at) => at + SLACK),
    ...dueTimes(scenario, plan).flatMap((time) =>
      plan.overlap === "allow" && plan.work(time.at).millis > HANG ? hangsAt(time) + SLACK : [],
    ),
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

const expectedAlerts = ({ expects = "silence" }: Plan): readonly number[] =>
  expects === "silence" ? [] : [expects].flat();

/** With `overlap: allow`, a run holds up no later time, so its own duration must raise the alert. */
const HANG = 3 * DAY;
const hangsAt = ({ at, next }: DueTime): number => Math.max(at + HANG, next);

const hasFinished = ({ exitCode }: Line): boolean => exitCode !== undefined;
const alertsOf = (messages: readonly Message[]) =>
  messages.filter(({ kind }) => kind !== "failure");

/** A time is decided before any job starts at that instant, which the lines cannot show. */
const startsJustAfter = (line: Line, at: number): boolean => line.at < at && line.startedAt === at;

/** Properties 1 and 2. Any later result stands for a frequent time. */
function* resultOrMessage(known: Case): Generator<Finding> {
  const { scenario, plan, lines } = known;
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
    const isMadeUp = (line: Line): boolean =>
      time.isFrequent &&
      hasFinished(line) &&
      (time.at < line.endedAt || startsJustAfter(line, time.at)) &&
      line.endedAt <= deadline;
    if (own.some(isUnderWay) || lines.some(isMadeUp)) continue;
    if (!wasReported(known, time, deadline))
      yield { kind: "miss", text: `no result and no message for ${timeText(time.at)}` };
  }
}

/** The last part of property 1, for the runs that nothing has disturbed. */
function* noSilentHang(known: Case): Generator<Finding> {
  const { scenario, plan, lines } = known;
  if (plan.overlap !== "allow" || scenario.disturbances.length > 0) return;
  for (const time of known.times) {
    const deadline = hangsAt(time) + SLACK;
    const hangs = ({ at, startedAt, endedAt }: Line): boolean =>
      at === time.at && startedAt < at + MINUTE && endedAt > deadline;
    if (deadline < scenario.end && lines.some(hangs) && !wasReported(known, time, deadline))
      yield { kind: "miss", text: `no message for the hang of ${timeText(time.at)}` };
  }
}

/** Clocks that are ahead bring a time forward. */
const earliestOf = ({ disturbances }: Scenario, at: number): number =>
  disturbances.find(({ from, until, millis }) => millis && from <= at && at <= until + millis)
    ?.from ?? at;

/** An active alert excuses only the times that its messages have named, or else frequent ones. */
function wasReported(known: Case, { at, isFrequent }: DueTime, deadline: number): boolean {
  const from = earliestOf(known.scenario, at);
  const isJustBeforeStart =
    known.plan.overlap !== "replace" && known.lines.some((line) => startsJustAfter(line, from));
  const precedes = (until: number) => from < until || (from === until && isJustBeforeStart);
  return alertsOf(known.messages).some((message, i, all) => {
    const { kind, isEnd, receivedAt } = message;
    const end = all.slice(i + 1).find((one) => one.kind === kind && one.isEnd);
    if (isEnd || receivedAt > deadline || (end?.receivedAt ?? Infinity) < from) return false;
    if (kind === "no_success_for") return isFrequent;
    const named = namedTimes(message, known);
    return named !== null && named.first <= at && precedes(named.until);
  });
}

/** Property 3. It also holds for the part of a history that precedes its first trouble. */
function* quietIfHealthy(known: Case): Generator<Finding> {
  const { scenario, plan, times, lines, messages } = known;
  const [first] = messages;
  if (first === undefined || hasBrokenNeed(scenario, plan, first.receivedAt)) return;
  if (hasLostOtherTime(scenario, plan, first.receivedAt) || namesLateCatchUp(known, first)) return;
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

/** A paused time that `catch_up` starts is due. It has no line while it waits for a need or a key. */
function namesLateCatchUp(known: Case, message: Message): boolean {
  const { scenario, plan, lines } = known;
  const at = namedTimes(message, known)?.first;
  if (at === undefined || plan.catchUp === "none" || lines.some((one) => one.at === at))
    return false;
  return scenario.disturbances.some(
    ({ schedule, from, until }) =>
      schedule === plan.name && from <= at && at <= until && until + HOUR <= message.receivedAt,
  );
}

/** The first half of property 4. `stuck` is sent again only for a time that it has not named. */
function* alternating(known: Case): Generator<Finding> {
  const active = new Map<string, readonly Message[]>();
  for (const message of alertsOf(known.messages)) {
    const { kind, isEnd } = message;
    const earlier = active.get(kind) ?? [];
    const isNews = (one: Message) => kind === "stuck" && namesOtherTime(known, one, message);
    if (isEnd ? earlier.length === 0 : !earlier.every(isNews))
      yield { kind: "false alarm", text: `out of turn, ${textOf(message)}` };
    active.set(kind, isEnd ? [] : [...earlier, message]);
  }
}

/** A wait for a need holds up no other time, so it neither stands for another trouble nor the reverse. */
function namesOtherTime(known: Case, earlier: Message, later: Message): boolean {
  const awaitsNeed = ({ text }: Message) => text.includes(`is waiting for ${known.plan.need}`);
  const before = namedTimes(earlier, known, true);
  const first = namedTimes(later, known)?.first;
  if (first === undefined) return false;
  if (before === null || awaitsNeed(earlier) !== awaitsNeed(later)) return true;
  const hasRunSince = known.lines.some(
    ({ at, startedAt }) =>
      at === first && before.until <= startedAt && startedAt < later.receivedAt,
  );
  return first < before.first || before.until <= first || hasRunSince;
}

/** Property 5. An attempt that was interrupted starts again, as the same job. */
function* onlyOnce({ lines }: Case): Generator<Finding> {
  for (const [at, own] of Map.groupBy(lines, (line) => line.at)) {
    if (new Set(own.map(({ jobId }) => jobId)).size > 1 || own.filter(hasFinished).length > 1)
      yield { kind: "repeated run", text: `${timeText(at)} ran twice` };
  }
}

/** The second half of property 4, and the graces, for a story whose troubles are known. */
function* asExpected({ plan, messages }: Case): Generator<Finding> {
  if (plan.expects === undefined) return;
  const sent = alertsOf(messages).filter(({ isEnd }) => !isEnd);
  const expected = expectedAlerts(plan);
  const needless = sent[expected.length];
  if (needless) yield { kind: "false alarm", text: textOf(needless) };
  const missing = expected.find((at, i) => (sent[i]?.receivedAt ?? Infinity) > at + SLACK);
  if (missing) yield { kind: "miss", text: `no alert by ${timeText(missing)}` };
}

export const textOf = ({ kind, isEnd, receivedAt, text }: Message): string =>
  `${kind} ${isEnd ? "ended" : "began"} at ${timeText(receivedAt)}: ${text}`;
