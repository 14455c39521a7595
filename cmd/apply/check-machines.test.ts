import { expect, test } from "bun:test";
import type { Client } from "../../engine/client/client.ts";
import { ok } from "../../engine/lib/result.ts";
import { withMachineChecks } from "./check-machines.ts";
import type { Step } from "./plan.ts";

/** desk has the only server and no free slot, and spare is lost. */
async function check(lists: readonly string[], isPreview: boolean, accept?: string) {
  const calls: string[] = [];
  const nodes = Object.entries({ desk: "alive", spare: "lost" }).map(([id, liveness]) => {
    const labels = { "nl.machine": id, "nl.account/user/ann": "" };
    return { id, liveness, eligibility: "ready", labels };
  });
  const machines = nodes.map(({ id }) => ({ nodes: [id], quorumLost: id === "desk" }));
  const client = {
    whoAmI: async () => ok({ user: "ann" }),
    listNodes: async () => ok({ nodes }),
    getLosses: async () => ok({ machines }),
    getJob: async () => ok({ job: { state: "pending", waitingFor: "first in the queue" } }),
    submitJob: async () => ok(calls.push("submit")),
    cancelJob: async () => ok(calls.push("cancel")),
    removeJob: async () => ok(calls.push("remove")),
  } as unknown as Client;
  const planned = lists.map((machine) => stepWith(machine, accept));
  const steps = await withMachineChecks(client, planned, {
    isPreview,
    interrupted: AbortSignal.abort(),
  });
  return {
    calls,
    warnings: steps.map(({ effects = [] }) => effects.map(({ message }) => message)),
  };
}

const stepWith = (machine: string, accept?: string): Step => ({
  kind: "schedule",
  name: "etl",
  change: "same",
  fields: [],
  note: "",
  values: [],
  loses: [],
  failovers: [{ here: "/srv", machine, accept }],
  take: async () => [],
});

test("a preview runs no job, and warns if the quorum depends on the first machine", async () => {
  const { calls, warnings } = await check(["desk,spare", "spare,desk"], true);

  expect(calls).toEqual([]);
  expect(warnings).toEqual([[expect.stringContaining("cannot fail over if desk is lost")], []]);
});

test("a schedule can accept that it does not fail over", async () => {
  expect((await check(["desk,spare"], true, "no-failover")).warnings).toEqual([[]]);
});

test("a directory is tested once, and a machine that could not be tested is named", async () => {
  const { calls, warnings } = await check(["desk,spare", "spare,desk"], false);

  expect(calls).toEqual(["submit", "cancel", "remove"]);
  expect(warnings[1]).toEqual([
    expect.stringContaining("was not tested on spare (it is down or drained)"),
    expect.stringContaining("was not tested on desk (test job: first in the queue)"),
  ]);
});
