import { existsSync } from "node:fs";
import { join } from "node:path";
import { until } from "../../cluster/harness/until.ts";
import type { Day } from "../calendar.ts";
import { awaitSuccess, createFile, newJobId } from "../jobs.ts";
import { Timetable } from "../timetable.ts";
import { type Appointment, check, type Workload, type Year } from "../year.ts";
import { must } from "../year-cluster.ts";

const POLLS = ["04:00", "05:00", "06:00"];
const DEADLINE = "07:00";
/** After the polls, so Dan loads the file with a manual run. */
const LATE = "09:45";
/** When the day's file arrives, in turn. Null is a day without one. */
const ARRIVALS = ["03:50", "05:50", LATE, null, "04:50", "03:50"];

const POLL = `test -e "/world/prices-$NL_SCHEDULED_DATE" || exit 99
mv "/world/prices-$NL_SCHEDULED_DATE" "/world/loaded-$NL_SCHEDULED_DATE"`;

/** Dan polls for a file on weekdays. `done_by` alerts exactly while a file is overdue. */
export function prices(year: Year): Workload {
  const timetable = new Timetable(year, "prices", "dan");
  const has = (name: string): boolean => existsSync(join(year.cluster.world, name));
  /** The states of the messages that Dan must have received. */
  const expected: string[] = [];
  let [polls, empty] = [0, 0];

  const create = (): Promise<void> =>
    timetable.apply({
      cron: "0 4-6 * * 1-5",
      alert: { done_by: DEADLINE },
      driver: "process",
      volumes: ["world:/world"],
      run: POLL,
      empty_on_exit: 99,
    });
  const expectAlert = async (state: "firing" | "resolved" | "unchanged"): Promise<void> => {
    if (state !== "unchanged" && state !== (expected.at(-1) ?? "resolved")) expected.push(state);
    const received = () => year.inbox.alertsOf("dan", "prices", "done_by");
    try {
      await until(`done_by is ${expected.at(-1)}`, () => received().length >= expected.length);
      const wrong = received().find((alert, at) => alert.state !== expected[at]);
      check(wrong === undefined, `a false message, ${wrong?.state}: ${wrong?.detail}`);
    } finally {
      // One wrong message is reported once.
      expected.splice(0, Infinity, ...received().map((alert) => alert.state));
    }
  };
  const poll = ({ at, date }: Day, time: string): Promise<void> => {
    const wasLoaded = has(`loaded-${date}`);
    return timetable.expectRun(at(time), async (jobId, run) => {
      if (run.outcome !== "started") return;
      const hasLoaded = !wasLoaded && has(`loaded-${date}`);
      check(jobId !== null && !has(`prices-${date}`), `the poll of ${time} has failed`);
      check(Boolean(run.empty) !== hasLoaded, `the poll of ${time} has empty: ${run.empty}`);
      polls += 1;
      if (hasLoaded) await expectAlert("resolved");
      else empty += 1;
    });
  };
  const loadManually = async (): Promise<void> => {
    const { jobIds } = must(await year.cluster.client("dan").runSchedule("prices", newJobId()));
    await awaitSuccess(year, jobIds[0] ?? "");
    await expectAlert("resolved");
  };

  const planWeekday = (day: Day): readonly Appointment[] => {
    const arrival = ARRIVALS[day.number % ARRIVALS.length] ?? null;
    const arrive = (): void => void createFile(year, `prices-${day.date}`, 0);
    return [
      ...(arrival === null ? [] : [[arrival, arrive] as const]),
      ...POLLS.map((time): Appointment => [time, () => poll(day, time)]),
      [DEADLINE, () => expectAlert(has(`loaded-${day.date}`) ? "unchanged" : "firing")],
      ...(arrival === LATE ? [[LATE, loadManually] as const] : []),
    ];
  };
  const plan = (day: Day): readonly Appointment[] => [
    ...(day.number === 0 ? [["00:10", create] as const] : []),
    ...(day.isWeekday ? planWeekday(day) : []),
    ["23:30", () => expectAlert("unchanged")],
  ];
  return {
    name: "prices",
    plan,
    finish: () => `${polls} polls, ${empty} empty, ${expected.length} messages of done_by`,
  };
}
