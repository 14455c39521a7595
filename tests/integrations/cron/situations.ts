import { seeded } from "../../support/seeded.ts";

/** Times are in seconds, from the first due time. */
export type Script = {
  readonly name: string;
  readonly times: readonly number[];
  /** It writes a row in each. */
  readonly seconds: number;
  readonly exitCode: number;
  /** The fields of its schedule. */
  readonly fields: {
    readonly catch_up?: "none" | "all" | 2;
    readonly overlap?: "allow" | "queue" | "replace";
    readonly concurrency?: string;
    readonly once?: true;
    readonly on_lost?: "rerun";
  };
};

export type Situation = {
  readonly disturbance:
    | "freeze"
    | "network gap"
    | "reboot"
    | "killed agent"
    | "agent restart"
    | "server outage"
    | "clone"
    | "large jobs";
  /** With `only node`, the machine has the whole cluster. Otherwise, another has the server. */
  readonly node: "personal worker" | "common worker" | "only node";
  readonly from: number;
  readonly to: number;
};

const EACH_MINUTE = [0, 60, 120, 180, 240];
/** Like a daily job: no later time takes the place of the second. */
const TWICE = [0, 60];

const script = (name: string, seconds: number, rest: Partial<Script> = {}): Script => ({
  name,
  times: EACH_MINUTE,
  seconds,
  exitCode: 0,
  fields: {},
  ...rest,
});

/** Its only run is cancelled during the disturbance, or after it if there is no server. */
export const CANCELLED = script("cancelled", 400, { times: [0], fields: { concurrency: "b" } });

export const SCRIPTS: readonly Script[] = [
  script("quick", 0),
  script("failing", 25, { exitCode: 3 }),
  script("long", 70, { times: [0, 60, 120, 180] }),
  script("daily", 0, { times: TWICE }),
  script("none", 0, { times: TWICE, fields: { catch_up: "none" } }),
  script("two", 2, { fields: { catch_up: 2 } }),
  script("all", 2, { fields: { catch_up: "all" } }),
  script("queue", 2, { fields: { overlap: "queue" } }),
  script("allow", 20, { exitCode: 4, fields: { overlap: "allow" } }),
  script("replace", 20, { fields: { overlap: "replace" } }),
  script("once", 25, { fields: { once: true } }),
  script("rerun", 25, { fields: { on_lost: "rerun" } }),
  script("key-1", 12, { fields: { concurrency: "a" } }),
  script("key-2", 12, { exitCode: 5, fields: { concurrency: "a" } }),
  CANCELLED,
  script("successor", 4, { times: EACH_MINUTE.slice(1), fields: { concurrency: "b" } }),
];

/** A lease ends after 15 s of silence, and a node is lost after 30 s. */
const CHOSEN: readonly Situation[] = [
  { disturbance: "freeze", node: "personal worker", from: 5, to: 59 },
  { disturbance: "freeze", node: "common worker", from: 30, to: 200 },
  { disturbance: "freeze", node: "only node", from: 10, to: 140 },
  { disturbance: "network gap", node: "personal worker", from: 55, to: 67 },
  { disturbance: "network gap", node: "personal worker", from: 15, to: 195 },
  { disturbance: "network gap", node: "common worker", from: 57, to: 145 },
  { disturbance: "reboot", node: "personal worker", from: 40, to: 200 },
  { disturbance: "reboot", node: "common worker", from: 10, to: 11 },
  { disturbance: "reboot", node: "only node", from: 10, to: 130 },
  { disturbance: "killed agent", node: "common worker", from: 10, to: 80 },
  { disturbance: "agent restart", node: "personal worker", from: 58, to: 58 },
  { disturbance: "server outage", node: "personal worker", from: 10, to: 140 },
  { disturbance: "server outage", node: "common worker", from: 50, to: 65 },
  { disturbance: "clone", node: "personal worker", from: 10, to: 130 },
  { disturbance: "clone", node: "common worker", from: 40, to: 130 },
  { disturbance: "large jobs", node: "only node", from: 20, to: 150 },
];

/** Other seeds than 0 move each disturbance, change its length, and swap the kinds of worker. */
export function situationsOf(seed: number): readonly Situation[] {
  if (seed === 0) return CHOSEN;
  const draw = seeded(seed);
  return CHOSEN.map(({ disturbance, node }) => {
    const from = 5 + draw(70);
    const worker = draw(2) === 0 ? "personal worker" : "common worker";
    const to = disturbance === "agent restart" ? from : from + 1 + draw(draw(2) === 0 ? 45 : 140);
    return { disturbance, node: node === "only node" ? node : worker, from, to };
  });
}

export const titleOf = ({ disturbance, node, from, to }: Situation): string =>
  `${disturbance} (${node}, from ${from} s to ${to} s)`;
