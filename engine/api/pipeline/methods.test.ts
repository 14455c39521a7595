import { describe, expect, test } from "bun:test";
import { join } from "node:path";
import type { ServiceDefinition } from "@grpc/grpc-js";
import { ForwardService } from "../../../proto/gen/nl/v1/forward.ts";
import { OPERATIONS_BY_PATH } from "../../model/operations.ts";
import { METHODS } from "./methods.ts";

describe("the table of operations", () => {
  test("has one row for each RPC in proto/nl/v1, with the same kind of stream", async () => {
    const generated = (await generatedRpcs()).map(({ path, requestStream, responseStream }) => [
      path,
      { requestStream, responseStream },
    ]);
    const declared = [...OPERATIONS_BY_PATH].map(([path, { stream }]) => [
      path,
      { requestStream: stream === "bidi", responseStream: stream !== undefined },
    ]);

    expect(Object.fromEntries(declared)).toEqual(Object.fromEntries(generated));
  });

  test("has a handler for each unary operation, and for nothing else", () => {
    const unary = [...OPERATIONS_BY_PATH]
      .filter(([, { runsOn, stream }]) => runsOn !== "task-host" && stream === undefined)
      .map(([path]) => path);
    // A forwarded call wraps another call, so the pipeline handles it itself.
    const handled = [...METHODS.keys(), ForwardService.call.path];

    expect(handled.sort()).toEqual(unary.sort());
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
