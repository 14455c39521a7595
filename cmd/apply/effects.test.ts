import { afterAll, beforeAll, expect, test } from "bun:test";
import { Repository } from "./testing/repository.ts";

let repository: Repository;

beforeAll(async () => {
  repository = await Repository.start();
});

afterAll(() => repository.stop());

const file = (fields: string): string => `schedules: {a: {cron: '@yearly', run: x, ${fields}}}`;

/** Applies the text. Returns its warnings, which must be those of both kinds of preview. */
async function warnings(stdin: string): Promise<readonly string[]> {
  const nl = (...flags: string[]) => repository.nl(["apply", "--prune", "-", ...flags], { stdin });
  const rows: { effects?: { message: string }[] }[] = JSON.parse(
    (await nl("--dry-run", "-o", "json")).out,
  );
  const messages = rows.flatMap(({ effects = [] }) => effects.map(({ message }) => message));
  for (const text of [(await nl("--dry-run")).out, (await nl()).err]) {
    expect([...(text.match(/(?<=^warning: ).*/gm) ?? [])]).toEqual(messages);
  }
  return messages;
}

test("a schedule that stays paused is named, unless the file pauses it", async () => {
  expect(await warnings(file("paused: true"))).toEqual([]);
  expect(await warnings(file(""))).toEqual([expect.stringContaining("nl schedule resume a")]);
  expect(await warnings(file("paused: false"))).toEqual([]);
});

test.each([
  ["volumes: ['cahce:/c']", "cahce"],
  ["resources: {memory: 900Gi}", "too small"],
  ["require: {zone: moon}", "zone=moon"],
  ["reserve: {db: 1}", "has no db"],
])("no node can run %s", async (fields, reason) => {
  expect(await warnings(file(fields))).toEqual([
    expect.stringMatching(new RegExp(`^no node can run schedule a.*${reason}`)),
  ]);
});

test("a resource counts with the amount that the same files give it", async () => {
  expect(await warnings(`${file("reserve: {db: 2}")}\nresources: {db: 2}`)).toEqual([]);
  expect(await warnings(`${file("reserve: {db: 9}")}\nresources: {db: 3}`)).toHaveLength(1);
});

test("a removal names the run that continues", async () => {
  await warnings(file("require: {zone: moon}"));
  await repository.nl(["schedule", "run", "a"]);

  expect(await warnings("schedules: {}")).toEqual([
    expect.stringMatching(/^the run of a for \S+ will keep running/),
  ]);
});

test("schedules that move together stay in step", async () => {
  const both = (minute: number) =>
    `schedules: {a: {cron: ${minute} 0 1 1 *, run: x}, b: {cron: ${minute + 1} 0 1 1 *, needs: a, run: x}}`;
  await warnings(both(0));

  expect(await warnings(both(5))).toEqual([]);
});
