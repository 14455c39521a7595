import { expect, test } from "bun:test";
import { err, ok } from "../../engine/lib/result.ts";
import { nlError } from "../../engine/model/error-code.ts";
import { SPEC_DEFAULTS } from "../../engine/model/job-fields/spec-defaults.ts";
import { specToMessage } from "../../engine/model/wire/spec-message.ts";
import { WaitElementsResponse } from "../../proto/gen/nl/v1/calls.ts";
import { GetJobResponse } from "../../proto/gen/nl/v1/jobs.ts";
import { type FlagValue, Invocation } from "../cli/invocation.ts";
import type { World } from "../cli/world.ts";
import { followArray } from "./follow-array.ts";

type Options = {
  readonly count?: number;
  readonly startMillis?: (index: number) => number;
  readonly runMillis?: (index: number) => number;
  readonly driver?: string;
  readonly image?: string;
  readonly once?: boolean;
  readonly flags?: Readonly<Record<string, FlagValue>>;
  readonly isRemoved?: boolean;
};

/** Elements start in waves of four, a second apart. */
const startedAt = (index: number): number => 100_000 + 1_000 * Math.floor(index / 4);

/** Standard error of a map whose elements are returned one at a time. */
async function follow(options: Options = {}): Promise<string> {
  const { count = 60, startMillis = () => 400, runMillis = () => 50, flags = {} } = options;
  const { driver = "docker", image = "", once = true } = options;
  const open = Array.from({ length: count }, (_, index) => index);
  const finishedAt = (index: number): number => startedAt(index) + runMillis(index);
  const inFinishOrder = open.toSorted((a, b) => finishedAt(a) - finishedAt(b));
  const responses = inFinishOrder.map((index, at) => {
    const times = { startedAt: startedAt(index), finishedAt: finishedAt(index) };
    const unfinished = inFinishOrder.slice(at + 1);
    return WaitElementsResponse.fromPartial({
      array: { id: "array", state: "completed", finishedAt: 1 },
      elements: [{ job: { id: `${index}`, state: "completed", ...times } }],
      next: count,
      open: open.filter((one) => unfinished.includes(one)),
      done: unfinished.length === 0,
    });
  });
  const element = (index: number): GetJobResponse => {
    const times = {
      assignedAt: startedAt(index) - startMillis(index),
      startedAt: startedAt(index),
    };
    const given = { name: "", command: ["true"], env: {}, labels: {}, image, once };
    const spec = specToMessage({ ...SPEC_DEFAULTS, ...given });
    return GetJobResponse.fromPartial({ job: { spec, attempts: [{ driver, ...times }] } });
  };
  const lines: string[] = [];
  const world = {
    env: {},
    target: () => ({}),
    err: (text: string) => lines.push(text),
    interrupted: new AbortController().signal,
  } as unknown as World;
  const client = {
    waitElements: async () => ok(responses.shift()),
    getJob: async (id: string) =>
      options.isRemoved ? err(nlError("not_found", "no job")) : ok(element(Number(id))),
  } as unknown as Parameters<typeof followArray>[0]["client"];
  const parsed = { flags: new Map(Object.entries(flags)), positionals: [], command: [] };
  const following = { client, world, invocation: new Invocation(parsed), jobId: "array" };

  const code = await followArray({ ...following, inOrder: false, isTagged: false, cancels: false });

  expect(code).toBe(0);
  return lines.join("");
}

test("prints once what is faster when containers start longer than they run", async () => {
  expect(await follow()).toBe(
    "hint: starting containers takes most of this map's time; use the nodes' own programs with " +
      "--driver process, or give each run more work, for example several items with -n N\n",
  );
});

test("does not suggest a sandbox for a map that needs its image", async () => {
  const printed = await follow({ image: "python:3" });

  expect(printed).toContain("-n N");
  expect(printed).not.toContain("--driver");
});

test.each<[string, Options]>([
  ["runs that are longer than their starts", { runMillis: () => 500 }],
  ["a slow image pull", { startMillis: (at) => (at < 4 ? 60_000 : 10) }],
  ["elements that wait on their node", { startMillis: (at) => (at < 4 ? 10 : 900) }],
  ["long runs that finish after the short ones", { runMillis: (at) => (at % 2 ? 50 : 90_000) }],
  ["containers that can be reused", { once: false }],
  ["a sandbox", { driver: "bubblewrap" }],
  ["a few items", { count: 10 }],
  ["a removed element", { isRemoved: true }],
  ["--quiet", { flags: { quiet: true } }],
  ["JSON output", { flags: { output: "json" } }],
])("prints no hint for %s", async (_, options) => {
  expect(await follow(options)).toBe("");
});
