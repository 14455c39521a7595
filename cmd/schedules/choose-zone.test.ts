import { afterAll, afterEach, beforeAll, expect, test } from "bun:test";
import { Repository } from "../apply/testing/repository.ts";

let repository: Repository;
beforeAll(async () => {
  repository = await Repository.start();
});
afterEach(async () => {
  for (const { name } of await stored()) await repository.nl(["schedule", "rm", name]);
});
afterAll(() => repository.stop());

const TOKYO = { TZ: "Asia/Tokyo" };

const stored = async (): Promise<{ name: string; timezone: string; at: string | null }[]> =>
  JSON.parse((await repository.nl(["schedule", "ls", "-o", "json"])).out);

const zones = async (): Promise<string[]> => (await stored()).map(({ timezone }) => timezone);

const file = (...times: readonly string[]): string =>
  `schedules: {${times.map((fields, at) => `s${at}: {${fields}, driver: auto, run: x}`).join(", ")}}`;

const apply = (stdin: string, env = TOKYO) => repository.nl(["apply", "-", "-y"], { stdin, env });

const add = (flags: string, world: Parameters<Repository["nl"]>[1] = {}) =>
  repository.nl(`schedule add s0 ${flags} --driver auto -- x`.split(" "), { env: TOKYO, ...world });

test.each([
  ["cron: '@yearly'", "Asia/Tokyo"],
  ["cron: '@yearly'", "Europe/London"],
  ["cron: '@yearly'", "JST-9"],
  ["cron: '@hourly'", "Asia/Kolkata"],
  ["at: 2099-01-01 09:00", "Asia/Tokyo"],
  ["every: 99d, except: [2099-01-01]", "Asia/Tokyo"],
  ["every: 1d, alert: {done_by: '09:00'}", "Asia/Tokyo"],
])("%s needs a zone in %s", async (fields, TZ) => {
  const { code, err } = await apply(file(fields), { TZ });

  expect(err).toContain("schedule s0: its times need a time zone");
  expect([code === 0, await zones()]).toEqual([false, []]);
});

test.each([
  ["cron: '@yearly'", "Etc/UTC"],
  ["cron: '@yearly', timezone: UTC", "Asia/Tokyo"],
  ["cron: '@hourly'", "Asia/Tokyo"],
  ["cron: '*/15 * * * *'", "Asia/Kolkata"],
  ["at: 2099-01-01T09:00:00Z", "Asia/Tokyo"],
  ["every: 99d", "Asia/Tokyo"],
])("%s needs no zone in %s", async (fields, TZ) => {
  await apply(file(fields, "needs: s0"), { TZ });

  expect(await zones()).toEqual(["UTC", "UTC"]);
});

test("the first time of day of a stored interval needs a zone", async () => {
  await add("--every 99d");

  expect((await add("--cron @yearly --replace")).err).toContain("add --timezone Asia/Tokyo");
  expect(await add("--at 2h --replace")).toMatchObject({ code: 0 });
});

test.each([
  ["1", ["Asia/Tokyo"]],
  ["Europe/Paris", ["Europe/Paris"]],
  ["y", []],
  ["", []],
])("on a terminal, the answer %p gives %j", async (answer, expected) => {
  const inputLines = async function* () {
    yield answer;
  };

  await add("--cron @yearly -y", { inIsTerminal: true, inputLines });

  expect(await zones()).toEqual(expected);
});

test("a stored schedule keeps its zone, and its file cannot give a neighbour another", async () => {
  const yearly = "cron: '@yearly'";
  await apply(file(`${yearly}, timezone: Europe/Paris`));

  expect((await apply(file(yearly))).err).toContain("nothing to change");
  expect((await apply(file(yearly, yearly), { TZ: "UTC" })).err).toContain(
    "schedule s1: would get the time zone UTC, but s0 in the same file Europe/Paris",
  );
});

test("the cluster's default is for new schedules, but not for an export", async () => {
  const defaults = (...words: string[]) => repository.nl(["defaults", ...words], { user: "admin" });
  await apply(file("cron: '@yearly'"), { TZ: "UTC" });
  const exported = (await repository.nl(["schedule", "export", "s0"])).out;
  const record = (await repository.nl(["schedule", "get", "s0", "-o", "json"])).out;
  expect((await defaults("set", "timezone=Paris")).code).not.toBe(0);
  await defaults("set", "timezone=Europe/Paris");

  for (const text of [file("cron: '@yearly'"), exported, record]) {
    await apply(text);
    expect(await zones()).toEqual(["UTC"]);
    await repository.nl(["schedule", "rm", "s0"]);
  }
  await apply(file("at: 2099-01-01 09:00"));

  expect(await stored()).toMatchObject([{ at: "2099-01-01T08:00:00.000Z" }]);
  await defaults("rm", "timezone");
});
