import { expect, test } from "bun:test";
import type { Job } from "../../engine/client/client.ts";
import { err, ok } from "../../engine/lib/result.ts";
import { nlError } from "../../engine/model/error-code.ts";
import { WaitElementsResponse } from "../../proto/gen/nl/v1/calls.ts";
import { SelectJobsResponse } from "../../proto/gen/nl/v1/selection.ts";
import { waitLimit } from "../cli/input/wait-timeout.ts";
import { NlFailure } from "../cli/nl-failure.ts";
import { EXIT_PARTLY_FAILED } from "../cli/report-error.ts";
import type { World } from "../cli/world.ts";
import { selectJobs } from "./select/select-jobs.ts";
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
  selectJobs: async ({ words = [] }) =>
    ok(SelectJobsResponse.fromPartial({ targets: words.map((id) => ({ id, kind: "job" })) })),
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
  } as unknown as World;
  const args = { ...flags, positionals, jobCommand: [] };
  const limit = waitLimit(flags, world);
  const selections = await selectJobs(client, { args, world }, { states: [] });
  const code = await waitForJobs({ ...client, ...overrides }, selections, {
    args,
    world,
    limit,
  });
  return { code, out, stderr };
}

test("a missing job is reported immediately, without waiting for the others", async () => {
  await expect(wait([ONE, "zzzzzzzzzzzz"], {})).rejects.toBeInstanceOf(NlFailure);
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
