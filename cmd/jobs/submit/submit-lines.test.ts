import { expect, test } from "bun:test";
import type { Client, Submission } from "../../../engine/client/client.ts";
import { err, ok } from "../../../engine/lib/result.ts";
import { nlError } from "../../../engine/model/error-code.ts";
import type { JobSpec } from "../../../engine/model/job-spec.ts";
import { EXIT_INTERRUPTED, EXIT_PARTLY_FAILED } from "../../cli/report-error.ts";
import type { World } from "../../cli/world.ts";
import { typesOfLines } from "../../templates/typed-jobs.ts";
import { submitLines } from "./submit-lines.ts";

test("fails if its output pipe closes before all ids are printed", async () => {
  const interruption = new AbortController();
  const world = {
    err: () => {},
    // A closed pipe acts as an interrupt for a command that handles interrupts.
    out: () => interruption.abort(),
    interrupted: interruption.signal,
  } as unknown as World;
  const submitJobs = async (jobs: readonly Submission[]) =>
    ok(jobs.map(({ jobId }) => ({ jobId, failure: undefined })));
  const source = {
    fraction: () => null,
    async *lines() {
      for (let number = 1; number <= 2_000; number++)
        yield { number, text: '{"command": ["true"]}' };
    },
  };

  const client = { submitJobs } as unknown as Pick<Client, "submitJobs">;
  const code = await submitLines(client, { source, flags: (spec) => spec, world, format: null });

  expect(code).toBe(EXIT_INTERRUPTED);
});

test("exits with the cluster's error code if no job was submitted", async () => {
  const world = { err: () => {}, interrupted: new AbortController().signal } as unknown as World;
  const source = {
    fraction: () => null,
    async *lines() {
      yield { number: 1, text: '{"command": ["true"]}' };
    },
  };
  const client: Pick<Client, "submitJobs"> = {
    submitJobs: async () => err(nlError("overloaded", "too much at once")),
  };

  const code = await submitLines(client, { source, flags: (spec) => spec, world, format: null });

  expect(code).toBe(7);
});

test("lines may use a template, which is fetched once", async () => {
  const [reported, sent, requested]: [string[], (readonly string[])[], string[]] = [[], [], []];
  const world = {
    err: (text: string) => void reported.push(text),
    out: () => {},
    interrupted: new AbortController().signal,
  } as unknown as World;
  const client = {
    submitJobs: async (jobs: readonly Submission[]) => {
      sent.push(...jobs.map(({ spec }) => spec.command));
      return ok(jobs.map(({ jobId }) => ({ jobId, failure: undefined })));
    },
    getTemplate: async (name: string) => {
      requested.push(name);
      if (name !== "greet") return err(nlError("unreachable", "no node answers"));
      const job = { parameters: [{ name: "who" }], command: ["echo", "${who}"] };
      return ok({ definition: JSON.stringify(job), version: 1 });
    },
  } as unknown as Pick<Client, "submitJobs" | "getTemplate">;
  const source = {
    fraction: () => null,
    async *lines() {
      yield { number: 1, text: '{"type": "greet", "parameters": {"who": "a"}}' };
      yield { number: 2, text: '{"type": "greet", "parameters": {"who": "b"}}' };
      yield { number: 3, text: '{"type": "other"}' };
      yield { number: 4, text: '{"command": ["true"]}' };
    },
  };
  const complete = { document: typesOfLines(client), validated: async () => {} };

  const options = { source, flags: (spec: JobSpec) => spec, complete, world, format: null };
  const code = await submitLines(client, options);

  expect([sent, requested]).toEqual([
    [
      ["echo", "a"],
      ["echo", "b"],
    ],
    ["greet", "other"],
  ]);
  expect(reported.join("")).toContain("line 3 and later: no node answers");
  expect(code).toBe(EXIT_PARTLY_FAILED);
});
