import { expect, test } from "bun:test";
import type { FlowInfo, FlowStep, Job } from "../../engine/client/client.ts";
import { err, ok } from "../../engine/lib/result.ts";
import { nlError } from "../../engine/model/error-code.ts";
import { WaitElementsResponse } from "../../proto/gen/nl/v1/calls.ts";
import { waitLimit } from "../cli/input/wait-timeout.ts";
import { Invocation } from "../cli/invocation.ts";
import { NlFailure } from "../cli/nl-failure.ts";
import { EXIT_NOT_MET, EXIT_PARTLY_FAILED } from "../cli/report-error.ts";
import type { World } from "../cli/world.ts";
import { waitForJobs } from "./wait.ts";

const silence = () => new Promise<never>(() => {});
const interrupted = new AbortController().signal;
const end = (id: string, exitCode: number) =>
  ({
    id,
    state: exitCode === 0 ? "completed" : "failed",
    reason: "exit-code",
    exitCode,
    signal: "",
    detail: "",
    nodeId: "",
    attempts: [] as Job["attempts"],
  }) as Job;
const [ONE, TWO, THREE] = ["01j9xk5aaaaa", "01j9xk5bbbbb", "01j9xk5ccccc"];

type Flags = Readonly<Record<string, string | boolean | string[]>>;
type Waiter = Parameters<typeof waitForJobs>[0];

/** Jobs finish one at a time, in reverse order. */
const client: Waiter = {
  waitJob: silence,
  waitElements: silence,
  getJob: async () => err(nlError("not_found", "no job")),
  listJobs: silence,
  getFlow: silence,
  listNodes: silence,
  async *waitJobs(ids) {
    for (const id of ids.toReversed()) {
      yield id.startsWith("z")
        ? err(nlError("not_found", "no job"))
        : ok([end(id, id === TWO ? 7 : 0)]);
    }
  },
};

async function wait(
  positionals: readonly string[],
  flags: Flags,
  { outIsTerminal = false, ...overrides }: Partial<Waiter & Pick<World, "outIsTerminal">> = {},
) {
  let [out, stderr] = ["", ""];
  const world = {
    err(text: string) {
      stderr += text;
    },
    env: {},
    outIsTerminal,
    out(text: string) {
      out += text;
    },
    interrupted,
    async *inputLines() {
      yield ONE;
      await silence();
    },
  } as unknown as World;
  const invocation = new Invocation({
    flags: new Map(Object.entries(flags)),
    positionals,
    command: [],
  });
  const limit = waitLimit(invocation, world);
  const code = await waitForJobs({ ...client, ...overrides }, { invocation, world, limit });
  return { code, out, stderr };
}

test("a missing job is reported immediately, without waiting for the others", async () => {
  await expect(wait([ONE, "zzzzzzzzzzzz"], {})).rejects.toBeInstanceOf(NlFailure);
});

/** A flow with the array step `part`, in which no filter but the array matches a job. */
const FAN_OUT: Partial<Waiter> = {
  getFlow: async () => {
    const steps = [{ name: "part", job: { id: ONE } } as FlowStep];
    return ok({ flow: { id: TWO } as FlowInfo, steps, index: 1 });
  },
  listJobs: async ({ array }) => {
    const jobs = array === ONE ? [{ id: `${ONE}/1`, arrayIndex: 1 } as Job] : [];
    return ok({ jobs, nextCursor: "", total: 0, index: 1, ageMillis: 0, filtered: true });
  },
};

test.each([
  ["prat", "flow etl has no step prat"],
  ["part/7", "has no element 7"],
  ["part/1", `its id is ${ONE}/1`],
])("--name %s is rejected, because the flow has no such step", async (name, message) => {
  await expect(wait([], { flow: "etl", name }, FAN_OUT)).rejects.toThrow(message);
});

test.each<Flags>([
  { flow: "etl", name: "x*" },
  { name: "prat" },
  { name: "a", state: ["running"] },
])("the filter %j, which matches no job in any state, is rejected", async (flags: Flags) => {
  await expect(wait([], flags, FAN_OUT)).rejects.toThrow("no jobs match");
});

test.each<Flags>([{ name: "a", state: ["running"] }, { state: ["running"] }, { all: true }])(
  "%j succeeds if nothing is left to wait for",
  async (flags: Flags) => {
    const listJobs: Waiter["listJobs"] = async ({ states = [], name = "" }) => {
      const jobs = states.length === 0 && name !== "" ? [end(ONE, 0)] : [];
      return ok({ jobs, nextCursor: "", total: 0, index: 1, ageMillis: 0, filtered: true });
    };

    expect(await wait([], flags, { listJobs })).toEqual({ code: 0, out: "", stderr: "" });
  },
);

test("--timeout also applies while ids are still being read", async () => {
  expect(await wait(["-"], { timeout: "10ms" })).toMatchObject({ code: EXIT_NOT_MET });
});

test("each finished job is printed as a record in the requested format", async () => {
  const json = await wait([ONE, TWO], { output: "json" });

  expect(json.code).toBe(EXIT_PARTLY_FAILED);
  expect(
    json.out
      .trimEnd()
      .split("\n")
      .map((line) => JSON.parse(line)),
  ).toMatchObject([
    { api: "v1", id: TWO, state: "failed", exitCode: 7 },
    { api: "v1", id: ONE, state: "completed", exitCode: 0 },
  ]);
  const out = `${THREE} completed 0\n${ONE} completed 0\n`;
  expect(await wait([ONE, THREE], {})).toEqual({ code: 0, out, stderr: "" });
});

test.each([
  ["such on a terminal", true, "skipped"],
  ["cancelled to a script", false, "cancelled"],
])("a skipped step is reported as %s", async (_, outIsTerminal, word) => {
  const { out } = await wait(
    [ONE, TWO],
    {},
    {
      outIsTerminal,
      async *waitJobs(ids) {
        yield ok(ids.map((id) => ({ ...end(id, 1), state: "cancelled", reason: "skipped" })));
      },
    },
  );

  expect(out).toStartWith(`${ONE} ${word} `);
});

test("--any waits for the first job to finish, names it and returns its exit code", async () => {
  expect(await wait([ONE, TWO], { any: true })).toMatchObject({
    code: 7,
    out: `${TWO} failed 7\n`,
  });
});

test("prints the notes of completed jobs, and of every page of an array's elements", async () => {
  const noted = { ...end(ONE, 0), detail: "a child was killed" };
  const array = { ...end(TWO, 0), elements: { total: 2 } } as Job;
  const waiter: Partial<Waiter> = {
    async *waitJobs() {
      yield ok([noted, array]);
    },
    async waitElements({ next = 0 }) {
      const job = { ...noted, id: THREE, array: TWO, arrayIndex: next };
      const page = { elements: [{ job }], next: next + 1, done: next === 1 };
      return ok(WaitElementsResponse.fromPartial(page));
    },
  };

  const { code, stderr } = await wait([ONE, TWO], { quiet: true }, waiter);

  const lines = [ONE, `${TWO}/0`, `${TWO}/1`].map((id) => `nl: ${id} completed: ${noted.detail}\n`);
  expect([code, stderr]).toEqual([0, lines.join("")]);
});
