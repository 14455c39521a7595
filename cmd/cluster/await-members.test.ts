import { expect, test } from "bun:test";
import { waitLimit } from "../cli/input/wait-timeout.ts";
import { Interrupted } from "../cli/interrupted.ts";
import { NlFailure } from "../cli/nl-failure.ts";
import type { World } from "../cli/world.ts";
import { awaitMembers } from "./await-members.ts";

test("a timeout or interrupt stops the wait even if the cluster does not respond", async () => {
  const client = { listMembers: () => new Promise<never>(() => {}) };
  const interruption = new AbortController();
  const world = { errIsTerminal: false, interrupted: interruption.signal } as unknown as World;
  const wait = (flags: Record<string, string>) => {
    const limit = waitLimit(flags, world);
    return awaitMembers({ client, world, limit }, () => null).catch((error) => error);
  };

  expect(await wait({ timeout: "10ms" })).toBeInstanceOf(NlFailure);
  const waiting = wait({});
  interruption.abort();
  expect(await waiting).toBeInstanceOf(Interrupted);
});
