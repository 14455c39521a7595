import { expect, test } from "bun:test";
import { clusterLeave } from "../../cluster/cluster-leave.ts";
import { clusterPromote } from "../../cluster/cluster-promote.ts";
import { drain, watchDrain } from "../../nodes/drain.ts";
import type { NlCommand } from "../command.ts";
import { Interrupted } from "../interrupted.ts";
import { NlFailure } from "../nl-failure.ts";
import { EXIT_INTERRUPTED, EXIT_NOT_MET } from "../report-error.ts";
import { UsageError } from "../usage-error.ts";
import type { World } from "../world.ts";
import { answered, waitLimit } from "./wait-timeout.ts";

function createWorld() {
  const interruption = new AbortController();
  const world = { err: () => {}, env: {}, interrupted: interruption.signal } as unknown as World;
  return { world, interruption };
}

const silence = () => new Promise<never>(() => {});

test("an invalid --timeout is rejected before any change is requested", async () => {
  const { world } = createWorld();
  // There is no certificate here, so creating a client first would fail with another error.
  const flags = { timeout: "soon", addr: "127.0.0.1:1", "ca-cert": "/none" };
  const args = { ...flags, positionals: ["n3"], jobCommand: [] };
  const start = (command: NlCommand) => command.start(args, world).catch((error) => error);

  for (const command of [clusterLeave, clusterPromote, drain]) {
    expect(await start(command)).toBeInstanceOf(UsageError);
  }
});

test("an unanswered write ends on --timeout and on an interrupt", async () => {
  const { world, interruption } = createWorld();
  const callWithFlags = (flags: Readonly<Record<string, string>>) =>
    answered(silence(), { limit: waitLimit(flags, world), world }).catch((error) => error);

  expect(await callWithFlags({ timeout: "10ms" })).toBeInstanceOf(NlFailure);
  const pending = callWithFlags({});
  interruption.abort();
  expect(await pending).toBeInstanceOf(Interrupted);
});

test("watching a drain ends on time even if the cluster does not respond", async () => {
  const { world, interruption } = createWorld();
  const watch = (flags: Readonly<Record<string, string>>) =>
    watchDrain({ listNodes: silence }, { nodeId: "n3", world, limit: waitLimit(flags, world) });

  expect(await watch({ timeout: "10ms" })).toBe(EXIT_NOT_MET);
  const watching = watch({});
  interruption.abort();
  expect(await watching).toBe(EXIT_INTERRUPTED);
});
