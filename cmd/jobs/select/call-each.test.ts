import { expect, test } from "bun:test";
import { err, ok } from "../../../engine/lib/result.ts";
import { nlError } from "../../../engine/model/error-code.ts";
import type { World } from "../../cli/world.ts";
import { callEach, listLine } from "./call-each.ts";

test("results form one YAML list, in which a numeric id stays a string", () => {
  const ids = ["202612171110", "01j9xk5aaaaa"];

  const text = ids.map((id) => listLine({ id, state: "cancelled" }, id, "yaml")).join("");

  expect(Bun.YAML.parse(text)).toEqual(ids.map((id) => ({ api: "v1", id, state: "cancelled" })));
});

test("repeated errors are counted, and a job that changed state is not a failure", async () => {
  const printed = { out: [] as string[], err: [] as string[] };
  const world = {
    out: (text: string) => printed.out.push(text),
    err: (text: string) => printed.err.push(text),
    env: {},
  } as unknown as World;
  const reject = (id: string) =>
    err(id < "c" ? nlError("already_over", "over", "") : nlError("unreachable", `no ${id}`, ""));

  const code = await callEach({
    waves: [["a", "b", "c1", "c2", "c3", "c4", "d"].map((id) => ({ id }))],
    call: async (id) => (id === "d" ? ok(id) : reject(id)),
    line: (id) => `${id}\n`,
    movedOn: "already_over",
    format: "table",
    world,
  });

  expect(code).toBe(8);
  expect(printed.out.join("")).toBe("d\n");
  const reported = printed.err
    .join("")
    .split("\n")
    .filter((line) => !line.startsWith("code: "));
  expect(reported).toEqual([
    ...["error: no c1", "error: no c2", "error: no c3"],
    ...["2 jobs skipped: state changed after selection", "4 jobs in total: unreachable", ""],
  ]);
});
