import { afterAll, afterEach, beforeAll, expect, test } from "bun:test";
import { value } from "../../engine/api/testing/live-cluster.ts";
import { Repository } from "../apply/testing/repository.ts";

const SCHEDULES = `schedules:
  load: {cron: "@yearly", timezone: Europe/Berlin, driver: auto, run: ./load}
  report: {needs: [load], driver: auto, run: ./report}
  mail: {needs: [report], driver: auto, run: ./mail}
`;

let repository: Repository;

beforeAll(async () => {
  repository = await Repository.start();
  const directory = repository.write("chain", { "s.yaml": SCHEDULES });
  await nl(`apply -f ${directory}/s.yaml --yes`);
});

afterEach(() => nl("schedule resume --all --no-catch-up"));
afterAll(() => repository.stop());

async function nl(line: string, expectedCode = 0): Promise<string> {
  const { code, out, err } = await repository.nl(line.split(" "));
  expect([code, err]).toEqual([expectedCode, err]);
  return out + err;
}

const pauses = async (): Promise<readonly string[]> =>
  JSON.parse(await nl("schedule ls -o json")).flatMap(
    (one: { name: string; paused: boolean; pausedUntil?: string }) =>
      one.paused ? `${one.name} ${one.pausedUntil ?? "without an end"}` : [],
  );

test("a pause ends in the schedule's zone, and names the dependents", async () => {
  expect(await nl("schedule pause load --until 2099-01-05")).toBe(
    "schedule load paused until 2099-01-05 00:00 UTC+1; running jobs continue\n" +
      "warning: report, mail need a paused schedule, and will wait and raise the alert stuck; " +
      "to pause them too: nl schedule pause report mail --until 2099-01-05\n",
  );
  expect(await pauses()).toEqual(["load 2099-01-04T23:00:00.000Z"]);
  expect(await nl("schedule get load")).toContain("paused until 2099-01-05 00:00 UTC+1");
});

test("a backfill and a pause both name the command that stops the backfill", async () => {
  const cancel = "nl schedule backfill load --cancel";

  const started = await nl("schedule backfill load --from 2020-01-01 --to 2021-01-01");
  const paused = await nl("schedule pause load");
  await nl("schedule backfill load --cancel");

  expect([started, paused]).toEqual([
    expect.stringContaining(cancel),
    expect.stringContaining(cancel),
  ]);
});

test("the name of today's weekday means next week", async () => {
  const today = new Date().toLocaleString("en", { weekday: "long", timeZone: "Europe/Berlin" });

  expect(await nl(`schedule pause load --until ${today}`)).toMatch(/paused until \S+ 00:00 UTC/);
});

test("dependents pause first and resume last", async () => {
  const order = async (line: string) => (await nl(line)).match(/(?<=^schedule )\w+|^warning/gm);

  expect(await order("schedule pause report load mail")).toEqual(["mail", "report", "load"]);
  expect(await order("schedule resume mail load report")).toEqual(["load", "report", "mail"]);
});

test("--all shortens no pause", async () => {
  await nl("schedule pause mail");
  await nl("schedule pause report --until 1h");

  await nl("schedule pause --all --until 2099-01-05T00:00Z");

  const end = "2099-01-05T00:00:00.000Z";
  expect(await pauses()).toEqual([`load ${end}`, "mail without an end", `report ${end}`]);
});

test.each([
  ["load lod", 3, "lod"],
  ["load --all", 2, "--all cannot be combined with names"],
  ["load --until soon", 2, "is not a date or a time"],
  ["load --until today", 2, "which has passed"],
])("pause %s changes nothing", async (words, code, message) => {
  expect(await nl(`schedule pause ${words}`, code)).toContain(message);
  expect(await pauses()).toEqual([]);
});

test("a terminal is asked about a paused time, unless catch_up or a flag has answered", async () => {
  const fields = "every: 1s, paused: true, driver: auto, run: x";
  const stdin = `schedules: {c: {${fields}, catch_up: 2}, yes: {${fields}}, flag: {${fields}}, script: {${fields}}, no: {${fields}}}`;
  await repository.nl(["apply", "-"], { stdin });
  await repository.call(async (client) => {
    for (const name of ["yes", "flag", "script", "no"])
      while (!value(await client.getSchedule(name)).startsOnResume) await Bun.sleep(50);
  });
  const resume = async (words: string, answer: string | null): Promise<string> => {
    const inputLines = async function* () {
      yield answer ?? "";
    };
    const world = { inIsTerminal: answer !== null, inputLines };
    return (await repository.nl(["schedule", "resume", ...words.split(" ")], world)).err;
  };

  expect(await resume("no -y", "")).toMatch(/start that run now\?.*nothing was resumed/s);
  expect(await resume("no", "n")).toMatch(/resumed\n.*will stay missed \(no catch-up\)\n$/);
  expect(await resume("yes", "y")).toMatch(/now\?.*will start late/s);
  expect(await resume("flag --catch-up", "n")).toMatch(/^schedule flag resumed.*start late/s);
  expect(await resume("script", null)).toMatch(/^schedule script resumed.*start late/s);
  expect(await resume("c", "n")).toStartWith("schedule c resumed");
  for (const name of ["c", "yes", "flag", "script", "no"]) await nl(`schedule rm ${name}`);
});
