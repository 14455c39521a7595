import { SimRandom } from "../sim/world/sim-random.ts";

/** These write every undelivered row again after a failure. */
const AFRESH = ["redirection", "rename", "cp -p"] as const;
/** These skip what they have written before. */
const RESUMING = ["cp -n", "mv", "rsync", "make"] as const;

export type Writer = (typeof AFRESH)[number] | (typeof RESUMING)[number];

/** One run of the schedule. */
export type Night = {
  /** Where the first attempt of the writing step fails, or that the next step does. With `size`, a
   * file exceeds the limit. */
  readonly failure?: "before" | "within" | "after" | "load" | "size" | undefined;
  /** If the run fails, its failed steps are rerun. */
  readonly isRepaired?: boolean;
  /** It has its own parameter values, and its rows go elsewhere. */
  readonly isTrial?: boolean;
  /** The writing step gets a new name first. */
  readonly isRenamed?: boolean;
};

export type History = {
  readonly writer: Writer;
  /** With `clock`, each attempt uses other names. */
  readonly names: "fixed" | "dated" | "clock";
  readonly cleanup?: "age" | "drain" | undefined;
  readonly hasChmod?: boolean;
  /** Between the nights, another program changes the modes of the files. */
  readonly hasDailyChmod?: boolean;
  /** The step has the value of `resumes` that is true of its writer. */
  readonly declares?: boolean;
  readonly hasRetry?: boolean;
  /** No step follows, and the user reads the stored files. */
  readonly isAlone?: boolean;
  readonly carries?: boolean;
  /** A second pattern has a file only in the first night. */
  readonly hasRareFile?: boolean;
  /** It is set after the last night. */
  readonly keep?: number | string | undefined;
  /** The last one is calm. */
  readonly nights: readonly Night[];
};

export const resumes = ({ writer }: History): boolean => RESUMING.some((one) => one === writer);

export function generateHistory(seed: number): History {
  const random = new SimRandom(seed, "files");
  const writer = random.pick([...AFRESH, ...RESUMING]);
  const isAlone = random.chance(0.2);
  const failureChance = random.pick([0, 0.5, 0.5, 0.8]);
  const failures = ["before", "within", "after", ...(isAlone ? [] : (["load"] as const))] as const;
  const night = (): Night => ({
    failure: random.chance(failureChance) ? random.pick(failures) : undefined,
    isRepaired: random.chance(0.4),
    isTrial: failureChance > 0 && random.chance(0.1),
    isRenamed: random.chance(0.1),
  });
  return {
    writer,
    names: random.pick(namesFor(writer)),
    cleanup: random.chance(0.5) ? random.pick(["age", "drain"] as const) : undefined,
    hasChmod: random.chance(0.3),
    declares: random.chance(0.5),
    hasRetry: random.chance(0.4),
    isAlone,
    carries: !isAlone && random.chance(0.3),
    hasRareFile: random.chance(0.3),
    keep: random.pick([1, 2, "1s"]),
    nights: [...Array.from({ length: random.between(2, 4) }, night), {}],
    hasDailyChmod: random.chance(0.3),
  };
}

/** With fixed names, `cp -n` and `mv` lose rows under sh too. */
function namesFor(writer: Writer): readonly History["names"][] {
  if (writer === "cp -n" || writer === "mv") return ["dated"];
  return writer === "rsync" || writer === "make" ? ["fixed", "dated"] : ["fixed", "dated", "clock"];
}

/** The histories that lack one night or one option of this one. */
export function* simplerHistories(history: History): Generator<History> {
  const { nights } = history;
  for (let at = 0; at < nights.length - 1; at++)
    yield { ...history, nights: nights.toSpliced(at, 1) };
  for (const [at, night] of nights.entries()) {
    for (const simpler of withoutOne(night, []))
      yield { ...history, nights: nights.with(at, simpler) };
  }
  yield* withoutOne(history, ["writer", "names", "nights"]);
}

const withoutOne = <T extends object>(options: T, required: readonly string[]): readonly T[] =>
  Object.entries(options)
    .filter(([key, value]) => value && !required.includes(key))
    .map(([key]) => ({ ...options, [key]: undefined }));

export const describeHistory = (history: History): string =>
  JSON.stringify(history, (_, value) => value || undefined);
