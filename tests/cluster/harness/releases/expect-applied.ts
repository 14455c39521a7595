import { expect } from "bun:test";
import { z } from "zod";
import type { LocalCluster } from "../local-cluster.ts";
import { output } from "./old-pipelines.ts";

const steps = z.array(z.object({ change: z.string(), fields: z.array(z.string()) }));

/** An apply of the file would only remove the `kill_mode` that the upgrade adds. */
export async function expectApplied(
  program: LocalCluster,
  file: string,
  flags: readonly string[] = [],
): Promise<void> {
  const printed = await output(program, ["apply", ...flags, "-f", file, "--dry-run", "-o", "json"]);
  const planned = steps.parse(JSON.parse(printed));
  const fields = planned.flatMap((step) => step.fields);
  expect(planned.map(({ change }) => change)).not.toContain("created");
  expect(fields.filter((field) => !field.endsWith(".kill_mode"))).toEqual([]);
}
