import { expect, test } from "bun:test";
import type { UnixMillis } from "../model/ids.ts";
import type { Raft } from "../raft/types.ts";
import type { CommandBody } from "../state/command.ts";
import { proposeBatch } from "./propose-batch.ts";
import { Waiters } from "./waiters.ts";

const FORCE = { kind: "force-feature-level", featureLevel: 14, trustedSince: 0 } as const;

test.each<[CommandBody, number, string]>([
  [{ kind: "maintain-runs" }, 8, "dropped"],
  [{ kind: "maintain-runs" }, 9, "appended"],
  [FORCE, 13, "appended"],
  [FORCE, 14, "dropped"],
])("%j at feature level %d is %s", (body, featureLevel, expected) => {
  const results: string[] = [];
  const propose = () => {
    results.push("appended");
    return { ok: true, term: 1, first: 1 };
  };

  proposeBatch({
    raft: { propose } as unknown as Raft,
    proposals: [
      { principal: "node/n1", body, done: (one) => one.ok || results.push(one.error.kind) },
    ],
    waiters: new Waiters(),
    featureLevel,
    at: 1 as UnixMillis,
    expiresAtMillis: 1,
  });

  expect(results).toEqual([expected]);
});
