import { describe, expect, test } from "bun:test";
import type { Index, PeerId, Term } from "../../../engine/model/ids.ts";
import { bootstrapSnapshot } from "../bootstrap.ts";
import { createWorld } from "../layers.ts";
import { runBatch, seedsFrom, total } from "../run.ts";
import { mustAgree } from "../world/disk-backing.ts";
import { LogImage } from "../world/log-image.ts";

const SEEDS = 3;

describe("the core on the real log store", () => {
  test(`keeps its properties in ${SEEDS} bad worlds`, () => {
    const { reports, failures } = runBatch(
      (seed) => createWorld("sqlite", seed),
      seedsFrom(1, SEEDS),
    );

    expect(failures).toEqual([]);
    expect(total(reports, "crashes")).toBeGreaterThan(SEEDS);
    expect(total(reports, "snapshots")).toBeGreaterThan(0);
    expect(total(reports, "truncations")).toBeGreaterThan(0);
  });

  test("detects a store that has lost a vote, an entry or a snapshot", () => {
    const bootstrap = bootstrapSnapshot(3, { bytes: 0, sha256: "" });
    const image = new LogImage(bootstrap, new Map([[bootstrap.id, 1]]));
    const hardState = { term: 2 as Term, votedFor: 1 as PeerId, commit: 1 as Index };
    const boot = { ...image.boot(0, false), hardState };

    mustAgree({ ...boot, hardState: { ...hardState, commit: 0 as Index } }, boot);

    const forgetful = { ...hardState, votedFor: 0 as PeerId };
    expect(() => mustAgree({ ...boot, hardState: forgetful }, boot)).toThrow("it finds");
    expect(() => mustAgree({ ...boot, lastIndex: 0 as Index }, boot)).toThrow("it finds");
    expect(() => mustAgree({ ...boot, snapshot: null }, boot)).toThrow("it finds");

    const change = { term: 2 as Term, kind: "conf", data: new Uint8Array() } as const;
    const confEntries = [2, 3].map((index) => ({ ...change, index: index as Index }));
    const changed = { ...boot, confEntries, hardState: { ...hardState, commit: 2 as Index } };
    mustAgree(changed, changed);
    expect(() => mustAgree({ ...changed, hardState }, changed)).toThrow("the changes 2,3");
  });
});
