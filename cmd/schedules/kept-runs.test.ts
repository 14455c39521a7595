import { afterAll, beforeAll, expect, test } from "bun:test";
import { Repository } from "../apply/testing/repository.ts";

/** The commands other than `nl apply` that make a schedule lose the runs that it keeps. */

let repository: Repository;

beforeAll(async () => {
  repository = await Repository.start();
  await nl("schedule add invoices --cron @yearly --keep 400d -- true");
  await nl("schedule add tidy --cron @yearly -- true");
});

afterAll(() => repository.stop());

async function nl(line: string): Promise<string> {
  const { code, out, err } = await repository.nl(line.split(" "));
  expect([code, err]).toEqual([0, err]);
  return out + err;
}

test("a quota warns only if it lowers the limit of an owner with keep", async () => {
  const changes = [
    ["set ann --jobs 5", false],
    ["set * --jobs 50", true],
    ["set * --running 2", false],
    ["set ci --jobs 90", false],
    ["set * --jobs 40", false],
    ["set ci --jobs 80", true],
    ["rm ci", true],
    ["rm *", false],
  ] as const;

  for (const [change, warns] of changes) {
    const output = await nl(`quota ${change}`);
    expect([change, /warning: .*: invoices\n/.test(output)]).toEqual([change, warns]);
  }
});

test("on a terminal, such a quota needs confirmation", async () => {
  const inputLines = async function* () {
    yield "n";
  };
  const words = ["quota", "set", "ci", "--jobs", "77"];

  const { code } = await repository.nl(words, { inIsTerminal: true, inputLines });

  expect(code).toBe(1);
  expect(await nl("quota ls")).not.toContain("77");
});

test("a removal names the runs that keep retained", async () => {
  await nl("cluster pause");
  await nl("schedule run invoices");
  await nl("cancel --name invoices --yes");

  expect(await nl("schedule rm invoices")).toContain("unless the schedule is applied again");
  expect(await nl("schedule rm tidy")).toBe("schedule tidy removed\n");
});
