import { expect, test } from "bun:test";
import { encodeSpec } from "../jobs/spec-codec.ts";
import { START, specWith, TestCluster } from "../testing/test-cluster.ts";
import { neededUploads, pinnedUploads } from "./pinned-uploads.ts";

const [SCHEDULED, TEMPLATED] = ["a".repeat(64), "b".repeat(64)];

test("an upload is pinned while a schedule or template references it", () => {
  const cluster = new TestCluster({ nodes: 1 });
  const spec = encodeSpec(specWith({ upload: SCHEDULED, volumes: [] }));
  const timing = { when: { kind: "every", everyMillis: 60_000 }, timezone: "UTC" } as const;
  const rules = { startsAt: START, overlap: "skip", catchUpMax: 1, jitterMillis: 0 } as const;
  const jobs = [{ name: "build", spec, secrets: [] }];
  cluster.change({
    kind: "put-schedule",
    name: "nightly",
    paused: null,
    nextAt: START,
    mayUseAll: false,
    order: { ...timing, ...rules, jobs },
  });
  const definition = JSON.stringify({ run: "make", upload: TEMPLATED });
  cluster.change({ kind: "put-template", name: "make", definition });

  const both = [...pinnedUploads(cluster.state)];
  cluster.change({ kind: "remove-schedule", name: "nightly", mayChangeAny: true });
  cluster.change({ kind: "remove-template", name: "make" });

  expect(both).toEqual([SCHEDULED, TEMPLATED]);
  // An undo can bring the schedule back.
  expect([...pinnedUploads(cluster.state)]).toEqual([SCHEDULED]);
});

test("the upload of a job is needed until the job has finished", () => {
  const cluster = new TestCluster({ nodes: 1 });
  cluster.submit(1, { upload: SCHEDULED });
  const waiting = [...neededUploads(cluster.state)];

  cluster.start(1);
  cluster.finish(1, 0);

  expect([waiting, [...neededUploads(cluster.state)]]).toEqual([[SCHEDULED], []]);
});
