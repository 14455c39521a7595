import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Day } from "../calendar.ts";
import { Timetable } from "../timetable.ts";
import { type Appointment, check, type Workload, type Year } from "../year.ts";

const TIME = "03:15";
/** On these days of a cycle, the load fails after it has written its rows. */
const BROKEN_DAYS = [4, 10, 11, 24];
/** On this day of a cycle, Cy removes the schedule by mistake. */
const UNDO_DAY = 5;

const LOAD = `read -r last status </world/orders
seq $((\${NL_PREVIOUS_RESULT:-0} + 1)) "$last" >>/world/warehouse
test "$status" = ok
echo "$last"`;

/** Cy's incremental load with `carry`. Every row arrives, and only a failure repeats one. */
export function orders(year: Year): Workload {
  const timetable = new Timetable(year, "orders", "cy");
  const path = (name: string): string => join(year.cluster.world, name);
  let [last, cursor, failures] = [0, 0, 0];
  let expected = "";

  const create = (): Promise<void> =>
    timetable.apply({
      cron: "15 3 * * *",
      driver: "process",
      volumes: ["world:/world"],
      run: LOAD,
      result: { from: "stdout" },
      carry: true,
    });
  const removeAndUndo = async (): Promise<void> => {
    for (const verb of ["rm", "undo"]) await year.cluster.nl("cy", "schedule", verb, "orders");
  };
  const load = (day: Day): Promise<void> => {
    const isBroken = BROKEN_DAYS.includes(day.ofCycle);
    last += 1 + (day.number % 5);
    writeFileSync(path("orders"), `${last} ${isBroken ? "broken" : "ok"}\n`);
    return timetable.expectRun(day.at(TIME), (jobId, { detail }) => {
      check((jobId === null) === isBroken, `the load has ${jobId ? "not " : ""}failed: ${detail}`);
      for (let row = cursor + 1; row <= last; row++) expected += `${row}\n`;
      const [found, wanted] = [readFileSync(path("warehouse"), "utf8"), expected];
      if (isBroken) failures += 1;
      else cursor = last;
      expected = found;
      const tail = (rows: string): string => rows.split("\n").slice(-12).join(" ");
      check(found === wanted, `the warehouse ends with ${tail(found)}instead of ${tail(wanted)}`);
    });
  };

  const plan = (day: Day): readonly Appointment[] => [
    ...(day.number === 0 ? [["00:10", create] as const] : []),
    ...(day.ofCycle === UNDO_DAY && year.isUpgraded(day)
      ? [["03:00", removeAndUndo] as const]
      : []),
    [TIME, () => load(day)],
  ];
  return {
    name: "orders",
    plan,
    finish: () => `${cursor} rows were loaded, with ${failures} failed runs`,
  };
}
