/** Why a run started. A rerun keeps the cause of its run. */
export type RunCause = "time" | "manual" | "backfill" | "needs";

/** What starts or holds back the runs of a schedule, apart from its times. */
export type Triggers = {
  /** The schedules whose runs must succeed first. */
  readonly needs?: readonly string[] | undefined;
  /** Dates without a run, such as 2026-12-25, in the schedule's time zone. */
  readonly except?: readonly string[] | undefined;
};

/** Has every key, so that it replaces earlier triggers when it is spread. */
export const pickTriggers = ({ needs, except }: Triggers = {}): Triggers => ({
  needs: needs?.length ? needs : undefined,
  except: except?.length ? except : undefined,
});

/** The form in messages and in JSON. */
export const triggersToWire = ({ needs = [], except = [] }: Triggers = {}) => ({
  needs: [...needs],
  except: [...except],
});

/** The names of the triggers that differ. */
export function changedTriggers(one: Triggers, other: Triggers): readonly string[] {
  const before = new Map(Object.entries(pickTriggers(one)));
  return Object.entries(pickTriggers(other))
    .filter(([name, value]) => JSON.stringify(value) !== JSON.stringify(before.get(name)))
    .map(([name]) => name);
}

export const hasTriggers = (triggers: Triggers): boolean =>
  changedTriggers({}, triggers).length > 0;
