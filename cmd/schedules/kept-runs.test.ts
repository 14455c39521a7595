import { afterAll, beforeAll, expect, test } from "bun:test";
import { Repository } from "../apply/testing/repository.ts";

/** The commands other than `nl apply` that make a schedule lose the runs that it keeps. */

let repository: Repository;

beforeAll(async () => {
  repository = await Repository.start();
  await nl("schedule add invoices --cron @yearly --keep 400d --driver auto -- true");
  await nl("schedule add tidy --cron @yearly --driver auto -- true");
});

afterAll(() => repository.stop());

async function nl(line: string): Promise<string> {
  const { code, out, err } = await repository.nl(line.split(" "));
  expect([code, err]).toEqual([0, err]);
  return out + err;
}

test("a lower quota costs no kept runs, so it neither warns nor prompts", async () => {
  const words = ["quota", "set", "*", "--jobs", "5"];

  const { code, err } = await repository.nl(words, { inIsTerminal: true });

  expect([code, err]).toEqual([0, "quota of *: running -, jobs 5, share -\n"]);
});

test("a removal names the runs that keep retained", async () => {
  await nl("cluster pause");
  await nl("schedule run invoices");
  await nl("cancel --name invoices --yes");

  expect(await nl("schedule rm invoices")).toContain("unless the schedule is applied again");
  expect(await nl("schedule rm tidy")).toBe(
    "schedule tidy removed; to undo: nl schedule undo tidy\n",
  );
});
