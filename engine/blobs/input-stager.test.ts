import { expect, test } from "bun:test";
import { ok } from "../lib/result.ts";
import { packBlob } from "../model/blobs/blob-id.ts";
import { blobsOf, type Input } from "../model/blobs/manifest.ts";
import type { TaskRequest } from "../platform/task-host.ts";
import { specWith } from "../state/testing/test-cluster.ts";
import { InputStager, type InputStagerOptions } from "./input-stager.ts";
import { BLOB_DEFAULTS } from "./settings.ts";

const UNREADABLE = packBlob("a".repeat(64));
const READABLE = packBlob("b".repeat(64));

function input(directory: string, isOptional: boolean): Input {
  const files = { id: directory === "good" ? READABLE : UNREADABLE, sizeBytes: 1, sources: [] };
  const parts = [{ directory, files, isCompleted: !isOptional, result: "" }];
  return { directory, parts, isList: false, isRequired: false, isOptional };
}

/** The outcome of staging, followed by the files that were assembled. */
function stage(...inputs: readonly Input[]): readonly string[] {
  const events: string[] = [];
  const store: Partial<InputStagerOptions["store"]> = {
    assemble: (manifest, _spec, done) => {
      events.push(...blobsOf(manifest).values());
      done(ok({ inputs: READABLE, env: {}, created: [] }));
    },
  };
  const fetcher: Partial<InputStagerOptions["keeper"]["fetcher"]> = {
    fetch: (_blobs, _attemptId, done) => done(new Map([[UNREADABLE, "no copy"]])),
  };
  const control: InputStagerOptions["control"] = {
    getInputs: (_attemptId, done) =>
      done(ok({ status: "ready", manifest: { upload: null, inputs, isLastTry: false } })),
  };
  const keeper = { fetcher, inventory: { pin: () => () => {}, checkLater: () => {} } };
  const timers = { after: (_millis: number, callback: () => void) => callback() };
  const options = { store, keeper, control, timers, settings: BLOB_DEFAULTS };
  new InputStager(options as unknown as InputStagerOptions).stage(
    { spec: specWith() } as TaskRequest,
    ({ kind }) => events.unshift(kind),
  );
  return events;
}

test("an attempt starts without the unreadable files of a job that did not complete", () => {
  expect(stage(input("bad", true), input("good", true))).toEqual(["ready", "the files of good"]);
});

test("an attempt does not start without the files of a completed job", () => {
  expect(stage(input("bad", false), input("good", true))).toEqual(["unavailable"]);
});
