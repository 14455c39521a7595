import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Node } from "../../engine/client/client.ts";
import { err, ok } from "../../engine/lib/result.ts";
import { nlError } from "../../engine/model/error-code.ts";
import { type OwnNode, untilShutdown } from "./drain-on-exit.ts";

const tempDirectory = mkdtempSync(join(tmpdir(), "nl-exit-"));
afterAll(() => rmSync(tempDirectory, { recursive: true, force: true }));

const HOUR = 3_600_000;
const MINUTE = 60_000;

/** A fake single-node cluster that only tracks its drain. */
function createNode(name: string) {
  const printed: string[] = [];
  const drains: { readonly deadlineMillis: number; readonly message: string }[] = [];
  const state = { drain: undefined as Node["drain"], drainDeadlineAt: 0, running: 1 };
  const listed = (): Node => {
    const eligibility =
      state.drain === undefined ? "ready" : state.running > 0 ? "draining" : "drained";
    return { id: "n1", assigned: 0, eligibility, ...state } as Node;
  };
  const drain = (message: string, deadlineMillis: number): void => {
    state.drain = { startedAt: 0, principal: "", message };
    state.drainDeadlineAt = Date.now() + deadlineMillis;
  };
  const client: Awaited<ReturnType<OwnNode["connect"]>> = {
    listNodes: async () => ok({ nodes: [listed()], index: 1 }),
    drainNode: async ({ message, deadlineMillis }) => {
      drains.push({ deadlineMillis, message });
      drain(message, deadlineMillis);
      // The node's jobs finish after the first poll.
      state.running = 0;
      return ok({ index: 1 });
    },
    undrainNode: async () => {
      state.drain = undefined;
      return ok({ index: 1 });
    },
    close: () => {},
  };
  const directory = mkdtempSync(join(tempDirectory, name));
  const logger: OwnNode["logger"] = { log: (_level, message) => void printed.push(message) };
  const own: OwnNode = { nodeId: "n1", directory, connect: async () => client, logger };
  return { own, client, state, drain, drains, printed };
}

/** Runs a node from startup to shutdown, calling `running` in between. */
async function live(own: OwnNode, drainOnExitMillis: number | null, running = async () => {}) {
  const stopping = new AbortController();
  const ended = untilShutdown(own, { config: { drainOnExitMillis }, stopping: stopping.signal });
  await running();
  stopping.abort();
  await ended;
}

async function until(holds: () => boolean): Promise<void> {
  while (!holds()) await Bun.sleep(1);
}

test("drains on exit and undrains at the next start, whatever the setting is then", async () => {
  const { own, state, drains, printed } = createNode("own");

  await live(own, 2 * MINUTE);
  const left = state.drain?.message;
  await live(own, null, () => until(() => state.drain === undefined));

  expect(drains).toEqual([{ deadlineMillis: 105_000, message: left ?? "" }]);
  expect(left).toContain("--drain-on-exit");
  expect(printed).toEqual(["drained", "undrained: the node was drained by --drain-on-exit"]);
});

test("without the setting no request is made, on exit or at startup", async () => {
  const { own } = createNode("off");
  let requestCount = 0;
  const connect: OwnNode["connect"] = (timeout) => {
    requestCount += 1;
    return own.connect(timeout);
  };

  await live({ ...own, connect }, null);
  await live({ ...own, connect }, null);

  expect(requestCount).toBe(0);
});

test("another user's drain keeps its message and only gets an earlier deadline", async () => {
  const { own, state, drain, drains } = createNode("other");
  drain("new kernel", HOUR);

  await live(own, 2 * MINUTE);
  await live(own, 2 * MINUTE);

  expect(drains).toEqual([{ deadlineMillis: 105_000, message: "new kernel" }]);
  expect(state.drain?.message).toBe("new kernel");
});

test("a drain whose message changed while the node was down is not undone", async () => {
  const { own, state, drain } = createNode("renamed");
  await live(own, MINUTE);

  drain("new kernel", HOUR);
  await live(own, MINUTE);

  expect(state.drain?.message).toBe("new kernel");
});

test("shutdown respects the drain timeout even if the cluster does not respond", async () => {
  const { own, client, printed } = createNode("silent");
  const silence = () => new Promise<never>(() => {});

  await live({ ...own, connect: async () => ({ ...client, listNodes: silence }) }, 20);

  expect(printed).toEqual(["drain timed out with jobs or uncopied data still on the node"]);
});

test("jobs can finish during a leader change", async () => {
  const { own, client, printed } = createNode("election");
  let requestCount = 0;
  const listNodes: typeof client.listNodes = async () => {
    requestCount += 1;
    return requestCount === 2 ? err(nlError("no_leader", "an election")) : client.listNodes();
  };

  await live({ ...own, connect: async () => ({ ...client, listNodes }) }, HOUR);

  expect([requestCount, printed]).toEqual([3, ["drained"]]);
});

test("a node that cannot be drained logs the reason and exits", async () => {
  const { own, client, printed } = createNode("leaderless");
  const listNodes = async () => err(nlError("no_leader", "the cluster has no leader"));

  await live({ ...own, connect: async () => ({ ...client, listNodes }) }, HOUR);

  expect(printed).toEqual(["drain or undrain failed: the cluster has no leader"]);
});
