/** What a user has defined, and what happens to the cluster. All times are real times, in UTC. */

export const MINUTE = 60_000;
export const HOUR = 60 * MINUTE;
export const DAY = 24 * HOUR;
/** A Monday, three days before the first of a month. */
export const START = Date.UTC(2027, 2, 29);

/** The fields of a cron expression. An absent one is `*`. */
export type Calendar = {
  readonly minutes: readonly number[];
  readonly hours?: readonly number[];
  readonly dates?: readonly number[];
  readonly weekdays?: readonly number[];
};

export type Work = { readonly millis: number; readonly exitCode?: number };

export type Plan = {
  readonly name: string;
  readonly calendar: Calendar;
  readonly work: (at: number) => Work;
  readonly overlap?: string;
  readonly catchUp?: string;
  readonly need?: string;
  readonly except?: readonly string[];
  readonly concurrency?: string;
  readonly noSuccessHours?: number;
  /** Besides the five properties: it sends nothing, or exactly one alert by each of these times. */
  readonly expects?: "silence" | number | readonly number[];
};

export const DISTURBANCES = [
  /** Every server is off. Running tasks start again. */
  "outage",
  /** The machine is suspended. Running tasks continue afterwards. */
  "sleep",
  "drain",
  "lost",
  /** The node has no free slot. */
  "full",
  /** No majority of the servers' clocks agrees. */
  "split",
  /** Another server leads, from a snapshot. */
  "election",
  "pause",
  /** All clocks are ahead by `millis`, and are then corrected. */
  "ahead",
] as const;

export type Disturbance = {
  readonly kind: (typeof DISTURBANCES)[number];
  readonly from: number;
  readonly until: number;
  readonly schedule?: string;
  readonly millis?: number;
};

export type Scenario = {
  readonly plans: readonly Plan[];
  /** They do not overlap. */
  readonly disturbances: readonly Disturbance[];
  readonly end: number;
};

export const dateOf = (at: number): string => new Date(at).toISOString().slice(0, 10);

export const timeText = (at: number): string => new Date(at).toISOString().slice(5, 19);

/** The times of a calendar between two days, computed without nl. */
export function timesOf(calendar: Calendar, from: number, until: number): readonly number[] {
  const { minutes, hours = [...Array(24).keys()], dates, weekdays } = calendar;
  const times: number[] = [];
  for (let day = from - (from % DAY); day < until; day += DAY) {
    const date = new Date(day);
    if (dates?.includes(date.getUTCDate()) === false) continue;
    if (weekdays?.includes(date.getUTCDay()) === false) continue;
    times.push(...hours.flatMap((hour) => minutes.map((one) => day + hour * HOUR + one * MINUTE)));
  }
  return times.filter((at) => from < at && at < until);
}

export function documentOf(plan: Plan): object {
  const { minutes, hours = "*", dates = "*", weekdays = "*" } = plan.calendar;
  const { overlap, catchUp, need, except, concurrency, noSuccessHours } = plan;
  const fields = {
    cron: `${minutes} ${hours} ${dates} * ${weekdays}`,
    run: "./work",
    notify: "command",
    overlap,
    catch_up: catchUp,
    needs: need && [need],
    except,
    concurrency,
    alert: noSuccessHours && { no_success_for: `${noSuccessHours}h` },
  };
  return JSON.parse(JSON.stringify(fields));
}
