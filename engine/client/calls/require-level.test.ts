import { expect, test } from "bun:test";
import { FlowsService } from "../../../proto/gen/nl/v1/flows.ts";
import { ok } from "../../lib/result.ts";
import type { JobId } from "../../model/ids.ts";
import { SPEC_DEFAULTS } from "../../model/job-fields/spec-defaults.ts";
import type { UnaryCalls } from "../unary-calls.ts";
import { flowCalls } from "./flows.ts";

const SPEC = { ...SPEC_DEFAULTS, name: "", command: ["true"], image: "", env: {}, labels: {} };

test.each([
  [{}, true],
  [{ isFinally: true }, false],
  [{ allowFailure: true }, false],
  [{ flowTimeoutMillis: 1_000 }, false],
])("a flow with %j is sent to a server of level 3: %p", async (change, isSent) => {
  const called: unknown[] = [];
  const call = async (method: unknown) => {
    called.push(method);
    return ok({ featureLevel: 3 });
  };
  const jobs = [{ name: "work", spec: { ...SPEC, ...change } }];

  const answer = await flowCalls({ call } as unknown as UnaryCalls).submitFlow({
    flowId: "000000000001" as JobId,
    name: "test",
    jobs,
  });

  expect([answer.ok, called.includes(FlowsService.submitFlow)]).toEqual([isSent, isSent]);
});
