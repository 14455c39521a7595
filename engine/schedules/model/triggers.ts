export const WEBHOOK_SCHEMES = ["github", "standard", "bearer"] as const;

/** `verify` is one of `WEBHOOK_SCHEMES`, and `secret` the name of the secret that it uses. */
export type Webhook = { readonly verify: string; readonly secret: string };

/** What starts or holds back the runs of a schedule, apart from its times. */
export type Triggers = {
  /** The schedules whose runs must succeed first. */
  readonly needs?: readonly string[] | undefined;
  /** Dates without a run, such as 2026-12-25, in the schedule's time zone. */
  readonly except?: readonly string[] | undefined;
  readonly webhook?: Webhook | undefined;
};

/** Has every key, so that it replaces earlier triggers when it is spread. */
export const pickTriggers = ({ needs, except, webhook }: Triggers = {}): Triggers => ({
  needs: needs?.length ? needs : undefined,
  except: except?.length ? except : undefined,
  webhook: webhook && { verify: webhook.verify, secret: webhook.secret },
});

/** The form in messages and in JSON. */
export const triggersToWire = ({ needs = [], except = [], webhook }: Triggers = {}) => ({
  needs: [...needs],
  except: [...except],
  ...(webhook && { webhook }),
});

/** The names of the triggers that differ. */
export function changedTriggers(one: Triggers, other: Triggers): readonly string[] {
  if (!hasTriggers(one) && !hasTriggers(other)) return [];
  const before = new Map(Object.entries(pickTriggers(one)));
  return Object.entries(pickTriggers(other))
    .filter(([name, value]) => JSON.stringify(value) !== JSON.stringify(before.get(name)))
    .map(([name]) => name);
}

export const hasTriggers = ({ needs, except, webhook }: Triggers): boolean =>
  Boolean(needs?.length || except?.length || webhook);
