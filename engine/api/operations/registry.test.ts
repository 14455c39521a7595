import { describe, expect, test } from "bun:test";
import { join } from "node:path";
import type { ServiceDefinition } from "@grpc/grpc-js";
import { ForwardService } from "../../../proto/gen/nl/v1/forward.ts";
import { POLICIES } from "../../model/operations.ts";
import { DECLARED_POLICIES, OPERATIONS } from "./registry.ts";

describe("the declared operations", () => {
  test("cover each RPC in proto/nl/v1 exactly once", async () => {
    const generated = (await generatedRpcs()).map(({ path }) => path);

    expect(OPERATIONS.map(({ path }) => path).sort()).toEqual(generated.sort());
  });

  test("match proto/operations.ts (bun run generate rewrites it)", () => {
    expect(DECLARED_POLICIES).toEqual(POLICIES);
  });

  test("have a handler unless they stream, run in the task host or wrap another call", () => {
    const withoutHandler = OPERATIONS.filter(
      ({ method, policy }) =>
        method === null && policy.runsOn !== "task-host" && policy.stream === undefined,
    );

    expect(withoutHandler.map(({ path }) => path)).toEqual([ForwardService.call.path]);
  });
});

async function generatedRpcs() {
  const directory = join(import.meta.dir, "../../../proto/gen/nl/v1");
  const modules: Record<string, ServiceDefinition>[] = await Promise.all(
    [...new Bun.Glob("*.ts").scanSync(directory)].map((name) => import(join(directory, name))),
  );
  return modules
    .flatMap((exports) => Object.entries(exports))
    .filter(([name]) => name.endsWith("Service"))
    .flatMap(([, service]) => Object.values(service));
}
