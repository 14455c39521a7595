import { BACKGROUND_REMEDY } from "../../model/jobs/background-work.ts";
import { TEXTS_BEFORE_12 } from "./remark-texts.ts";

/**
 * What the state of a scheduled run does not show. Its record stores these facts, and the API words
 * them. Each row of `TEXTS` describes the fields that its kind uses.
 */
export type Remark = {
  readonly kind: RemarkKind;
  /** The step or needed schedule that it is about; empty if it is about the whole run. */
  readonly step: string;
  readonly cause: string;
  readonly others: readonly string[];
};

export type RemarkKind = keyof typeof TEXTS;

type Facts = {
  readonly schedule: string;
  readonly step: string;
  readonly cause: string;
  readonly others: readonly string[];
};

type RemarkText = { readonly message: string; readonly remedy: string };

const dependency = (step: string, when: string): string => `{job: ${step}, when: ${when}}`;
const unlessFailed = (step: string): string => dependency(step, "not_failed");

/** `others` are the last steps that were skipped with `step`. */
const leftOut = ({ step, others }: Facts): string => {
  const names = [...new Set([step, ...others])];
  return `${names.join(", ")} ${names.length === 1 ? "was" : "were"} left out`;
};

/** The dependency with `any` is needed, because a step with only skipped ones is skipped too. */
const declareOptional = ({ step, cause, others }: Facts): string =>
  `if ${step} is optional, add a last step with ` +
  `after: [${dependency(cause, "any")}, ${others.map(unlessFailed).join(", ")}]`;

/** Without `carry`, `cause` is the variable that stays. */
const afterHeldRerun = ({ cause, schedule }: Facts): string =>
  cause === ""
    ? `the next run repeats its range; to start it now: nl schedule run ${schedule}`
    : `this rerun does not advance ${cause}`;

const changeToOutputs = (step: string): string =>
  `give ${step} outputs instead of artifacts (nl help inputs)`;

const TEXTS = {
  /** `others` is the step that lists the items of `cause`, and then as for `leftOut`. */
  "empty-array": ({ others: [source, ...others], ...facts }: Facts) => ({
    message: `${leftOut({ ...facts, others })}, because ${facts.cause} had no items`,
    remedy: `to run ${facts.step} regardless, use after: [${source}, ${unlessFailed(facts.cause)}] with its other dependencies`,
  }),
  "false-condition": (facts: Facts) => ({
    message: `${leftOut(facts)}, because ${facts.cause} failed`,
    remedy: declareOptional(facts),
  }),
  "empty-poll": (facts: Facts) => ({
    message: `${leftOut(facts)}, because ${facts.cause} had nothing to do`,
    remedy: declareOptional(facts),
  }),
  /** `others` is the poll that found work, and the skipped dependency of `step`. */
  "partial-input": ({ step, cause, others: [found, skipped = cause] }: Facts) => ({
    message: `${step} was left out: ${found} found work, but ${cause} had nothing to do`,
    remedy: `supply what ${cause} waits for, or run ${step} without it: use ${unlessFailed(skipped)} in its after`,
  }),
  "empty-step": ({ step, cause }: Facts) => ({
    message: `${step} had nothing to do, although ${cause} completed`,
    remedy: `if ${step} is optional, remove its empty_on_exit and let it exit with 0`,
  }),
  /** `cause` is the job that did not succeed. */
  "empty-retry": ({ step, cause }: Facts) => ({
    message: `${step} had nothing to do after a failed attempt, which may have taken the work`,
    remedy: `check what that attempt has done: nl inspect ${cause}`,
  }),
  /** `cause` is the flow or job of the rerun, and `others` are the ids of its run and its flow. */
  "empty-rerun": ({ cause }: Facts) => ({
    message: `rerun ${cause} had nothing to do, so the earlier success stands`,
    remedy: "",
  }),
  "changed-step": (facts: Facts) => ({
    message: `${facts.step} did not run as the schedule defines it`,
    remedy: afterHeldRerun(facts),
  }),
  "out-of-date": (facts: Facts) => ({
    message: `${facts.step} has not followed the rerun of a step before it`,
    remedy: afterHeldRerun(facts),
  }),
  "still-skipped": ({ step, schedule }: Facts) => ({
    message: `${step} is still skipped after the rerun of a step before it`,
    remedy: `to run it: nl rerun ${schedule} --date DATE --from-step ${step}`,
  }),
  "partial-rerun": ({ step, cause }: Facts) => ({
    message: `rerun ${cause} found only a part of its input, which ${step} did not receive`,
    remedy: `if it has consumed that input, provide it again; see nl flow show ${cause}`,
  }),
  "retried-rerun": ({ step, cause }: Facts) => ({
    message: `a rerun of ${step} had nothing to do after a failed attempt, which may have taken new work`,
    remedy: `check what that attempt has done: nl inspect ${cause}`,
  }),
  "allowed-failure": ({ step }: Facts) => ({
    message: `the cursor advanced although ${step} failed`,
    remedy: `if ${step} needs every row, remove its allow_failure`,
  }),
  /** This and the next only below `DELIVERY_LEVEL`, from which such a step fails. */
  "multi-line-cursor": ({ step, schedule }: Facts) => ({
    message: `the cursor from ${step} has several lines`,
    remedy: `send other output to standard error (>&2), and correct it: nl schedule run ${schedule} --previous-result VALUE`,
  }),
  "blank-cursor": ({ step, schedule }: Facts) => ({
    message: `${step} replaced the cursor with null or ""`,
    remedy: `use empty_on_exit for a run without rows, and correct it: nl schedule run ${schedule} --previous-result VALUE`,
  }),
  /** In this and the next three, `cause` is the job whose report names the files. */
  "resumed-leftovers": ({ step }: Facts) => ({
    message: `${step} passed on files of a failed attempt`,
    remedy: `they may be incomplete; ${changeToOutputs(step)}`,
  }),
  "omitted-leftovers": ({ step }: Facts) => ({
    message: `${step} did not pass on files that unsuccessful work has left`,
    remedy: `if the next step needs them, repair their run; ${changeToOutputs(step)}`,
  }),
  "earlier-files": ({ step }: Facts) => ({
    message: `${step} left the files of an earlier run with that run`,
    remedy: `repair that run, or ${changeToOutputs(step)}`,
  }),
  "touched-files": ({ step }: Facts) => ({
    message: `${step} did not pass on files whose size and modification time are unchanged`,
    remedy: `if ${step} has written them again, let it touch them`,
  }),
  /** Only from levels 12 to 14. `cause` counts and names those of `step`. `others` are further steps that left some. */
  "killed-processes": ({ step, cause, others }: Facts) => ({
    message: `nl killed ${cause} of ${step}${others.length === 0 ? "" : `, and more of ${others.join(", ")}`}`,
    remedy: BACKGROUND_REMEDY,
  }),
  "shared-cursor": () => ({
    message: "it receives the cursor of the default parameters, and does not move it",
    remedy: "for a cursor of their own, give these values a schedule of their own",
  }),
  "no-cursor": () => ({
    message: "it started without a cursor, because no earlier run had returned one",
    remedy: "",
  }),
  /** `cause` is the time of the success. */
  "earlier-need": ({ step, cause }: Facts) => ({
    message: `it follows ${step} of ${cause}, because ${step} has had no work for this time`,
    remedy: "",
  }),
  "absent-need": ({ step, schedule }: Facts) => ({
    message: `${step} has no run for that time, which is not repeated`,
    remedy: `to run without ${step}: nl schedule run ${schedule}`,
  }),
  ...TEXTS_BEFORE_12,
} satisfies Readonly<Record<string, (facts: Facts) => RemarkText>>;

export const remark = (kind: RemarkKind, step = "", cause = ""): Remark => ({
  kind,
  step,
  cause,
  others: [],
});

export const isAboutKilled = ({ kind }: { readonly kind: string }): boolean =>
  kind === ("killed-processes" satisfies RemarkKind);

export type WordedRemark = Pick<Remark, "kind" | "step"> & RemarkText;

export const remarkText = (schedule: string, { kind, ...facts }: Remark): WordedRemark => ({
  kind,
  step: facts.step,
  ...TEXTS[kind]({ ...facts, schedule }),
});
