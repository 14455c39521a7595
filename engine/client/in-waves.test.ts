import { expect, test } from "bun:test";
import { ok } from "../lib/result.ts";
import type { Client, Job } from "./client.ts";
import { inWaves } from "./in-waves.ts";

type Known = Readonly<
  Record<string, { readonly after?: readonly string[]; readonly array?: string }>
>;

/** The names of the given jobs, grouped into the waves in which they are rerun. */
async function wavesOf(jobs: Known): Promise<readonly (readonly string[])[]> {
  const jobOf = (id: string): Job => {
    const { after = [], array = "" } = jobs[id] ?? {};
    const links = after.map((job) => ({ job, when: "success" }));
    return { id, array, spec: { after: links } } as unknown as Job;
  };
  const getJob = async (id: string) => ok({ job: jobOf(id) });
  const selected = Object.keys(jobs).map((id, i) => ({ id, job: i % 2 === 0 ? null : jobOf(id) }));
  const waves = await inWaves({ getJob } as unknown as Pick<Client, "getJob">, selected);
  return waves.map((wave) => wave.map(({ id }) => id));
}

test("orders a job after its dependencies", async () => {
  expect(
    await wavesOf({
      alarm: { after: ["merge"] },
      merge: { after: ["shards", "elsewhere"] },
      other: {},
      shards: {},
    }),
  ).toEqual([["other", "shards"], ["merge"], ["alarm"]]);
});

test("orders a job after the elements of an array that it depends on", async () => {
  expect(await wavesOf({ merge: { after: ["shards"] }, seventh: { array: "shards" } })).toEqual([
    ["seventh"],
    ["merge"],
  ]);
});
