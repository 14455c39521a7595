import { expect, test } from "bun:test";
import type { Index } from "../model/ids.ts";
import type { PersistJob } from "../raft/types.ts";
import { packJobs, unpackJobs } from "./job-pack.ts";
import { BOOTSTRAP, entry, hardState, job } from "./testing/scratch-log.ts";

test("jobs survive a round trip through packing", () => {
  const jobs: readonly PersistJob[] = [
    job({ entries: [entry(2, 1, "a"), { ...entry(3, 2 ** 40, ""), kind: "conf" }], fsync: false }),
    job({ snapshot: { ...BOOTSTRAP, index: 9 as Index }, hardState: hardState(2 ** 52, 1, 9) }),
    job({ entries: [entry(3, 5, "replaced"), entry(4, 5, "ü")] }),
    job({ entries: [entry(4, 6, "replaced again")], isRepair: true }),
  ];

  expect(unpackJobs(packJobs(jobs))).toEqual([...jobs]);
  for (const one of jobs) expect(unpackJobs(packJobs([one]))).toEqual([one]);
});

test("append-only jobs are merged, and synced if any of them required it", () => {
  const jobs = [
    job({ entries: [entry(2, 1, "a")], hardState: hardState(1, 1, 1) }),
    job({ hardState: hardState(1, 1, 2), isRepair: true }),
    job({ entries: [entry(3, 1, "b"), entry(4, 1, "c")], fsync: false }),
  ];

  expect(unpackJobs(packJobs(jobs))).toEqual([
    {
      seq: jobs[2]?.seq ?? 0,
      hardState: hardState(1, 1, 2),
      snapshot: null,
      fsync: true,
      isRepair: true,
      entries: [entry(2, 1, "a"), entry(3, 1, "b"), entry(4, 1, "c")],
    },
  ]);
});
