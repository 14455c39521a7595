import { SimRandom } from "../../sim/world/sim-random.ts";

/** `worker` is a process sandbox on a node that is no server. */
export type Site = "here" | "process" | "plain" | "docker" | "worker";

/** With `here`, the owner has nl's own account, bea another one, and pia a personal worker. */
export type User = "owner" | "bea" | "pia";

export type Action = "run" | "backfill" | "trial" | "repair" | "debug";

export type Step = {
  readonly site: Site;
  readonly outputs: "required" | "optional";
  readonly result: "none" | "file" | "stdout";
  readonly retries: number;
  /** The chance that an attempt fails after it has written its files. */
  readonly failurePercent: number;
};

/** A schedule with the steps a → b → c. Step c also receives the files of a. */
export type History = {
  readonly seed: number;
  readonly user: User;
  readonly steps: Readonly<Record<"a" | "b" | "c", Step>>;
  readonly isArray: boolean;
  /** A fourth step receives the files of a failed a. */
  readonly hasHandler: boolean;
  /** a reads a source from its cursor on, b passes the rows on, and c loads them. */
  readonly carries: boolean;
  /** The node that ran a in the first run is lost for good before b starts. */
  readonly losesNode: boolean;
  readonly actions: readonly Action[];
};

/** What the cluster offers. An entry is repeated to make it more likely. */
export type Offer = { readonly sites: readonly Site[]; readonly users: readonly User[] };

const ACTIONS: readonly Action[] = [
  "run",
  "run",
  "backfill",
  "backfill",
  "trial",
  "repair",
  "repair",
];

export function generateHistory(seed: number, offer: Offer, losesNode = false): History {
  const random = new SimRandom(seed, "outputs");
  const carries = !losesNode && random.chance(0.25);
  const step = (site = random.pick(offer.sites)): Step => ({
    site,
    outputs: random.pick(["required", "optional"]),
    result: random.pick(["none", "none", "file", "stdout"]),
    retries: random.pick([0, 0, 1]),
    failurePercent: random.pick([0, 0, 30, 60]),
  });
  const own = carries ? "here" : undefined;
  const [a, b, c] = [step(losesNode ? "worker" : own), step(), step(own)];
  const actions = Array.from({ length: random.between(0, carries ? 2 : 1) }, () =>
    random.chance(0.04) ? "debug" : random.pick(ACTIONS),
  );
  // Chance alone seldom repairs a run that a later one has overtaken.
  const isLate = carries && random.chance(0.3);
  const later: readonly Action[] = isLate
    ? [random.pick(["run", "backfill"]), "run", "repair"]
    : actions;
  return {
    seed,
    user: random.pick(offer.users),
    steps: { a: carries && a.result === "none" ? { ...a, result: "stdout" } : a, b, c },
    isArray: random.chance(0.2),
    hasHandler: random.chance(0.15),
    carries,
    losesNode,
    actions: [losesNode ? "run" : random.pick(["run", "backfill"]), ...later],
  };
}
