import type { UnixMillis } from "../../../engine/model/ids.ts";
import { SCHEDULE } from "../../../engine/schedules/state/schedule.ts";
import { type Generator, SCHEDULE_NAMES } from "./random-job-commands.ts";
import { pickOrOmit } from "./random-spec.ts";
import { rewindOf } from "./scenarios/level-14-schedules.ts";
import { HOUR, MINUTE } from "./scenarios/scenario.ts";

const NAMES = ["load", "digest", "mailing", ...SCHEDULE_NAMES];

const pause: Generator = (random, { state, now }) => {
  const name = random.pick(NAMES);
  const revision = pickOrOmit(random, [1, state.records(SCHEDULE).get(name)?.revision ?? 1]);
  const until = pickOrOmit(random, [now - MINUTE, now + HOUR]);
  const paused = random.chance(0.3);
  return { kind: "pause-schedule", name, paused, mayChangeAny: true, until, revision };
};

const withdraw: Generator = (random, { state }) => {
  const schedule = state.records(SCHEDULE).get(random.pick(NAMES));
  if (schedule === undefined) return null;
  const { id: name, revision, lastAt: instant } = schedule;
  return { kind: "withdraw-run", name, revision, instant };
};

const rewind: Generator = (random, { state }) => {
  const schedule = state.records(SCHEDULE).get(random.pick(NAMES));
  return schedule === undefined ? null : rewindOf(schedule, schedule.lastAt - 5 * MINUTE);
};

const changeAdministrator: Generator = (random, { now }) => {
  const token = {
    credentialId: `token/admin-${random.below(4)}`,
    expiresAt: (now + random.pick([HOUR, 1_000 * HOUR])) as UnixMillis,
  };
  return random.chance(0.5)
    ? { kind: "add-credential", ...token, user: "erin", role: "admin", note: "" }
    : { kind: "revoke-credential", ...token, trustedSince: pickOrOmit(random, [now - HOUR]) };
};

/** What feature level 14 adds, each with its weight. Its rare rules are in `scenarios`. */
export const LEVEL_14_GENERATORS: readonly (readonly [number, Generator])[] = [
  [6, pause],
  [6, withdraw],
  [2, rewind],
  [3, changeAdministrator],
];
