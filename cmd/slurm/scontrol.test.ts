import { expect, test } from "bun:test";
import { scontrol } from "./scontrol.ts";

test.each([
  ["1", [], "localhost\n"],
  ["2", [], "localhost\nlocalhost\n"],
  ["2", ["localhost"], "localhost\nlocalhost\n"],
  ["2", ["a[1-3]"], "a1\na2\na3\n"],
])("in a job that counts %s nodes, show hostnames %j prints %j", async (nodes, list, expected) => {
  const printed: string[] = [];
  const env = { SLURM_JOB_NODELIST: "localhost", SLURM_JOB_NUM_NODES: nodes };
  const context = { world: { env, out: (text: string) => printed.push(text) } };

  await scontrol(
    ["show", "hostnames", ...list],
    context as unknown as Parameters<typeof scontrol>[1],
  );

  expect(printed.join("")).toBe(expected);
});
