import { expect, test } from "bun:test";
import { FakeTaskHost } from "../api/testing/fake-task-host.ts";
import { err, ok } from "../lib/result.ts";
import { type NlError, nlError } from "../model/error-code.ts";
import { attemptId } from "../model/ids.ts";
import type { JobSpec } from "../model/job-spec.ts";
import { job, specWith } from "../state/testing/test-cluster.ts";
import { withUploads } from "./with-uploads.ts";

/** Whether the task host gets the start when every server answers with this error. */
function reachesHost(code: NlError["code"], after: JobSpec["after"]): Promise<boolean> {
  const { promise, resolve } = Promise.withResolvers<boolean>();
  const host = Object.assign(new FakeTaskHost(), { startTask: () => resolve(true) });
  const uploads = { read: async () => null, put: async () => ok({ offset: 0, complete: false }) };
  const spec = specWith({ upload: "a".repeat(64), after });
  const request = { attemptId: attemptId(job(2), 1), fence: 1, clusterId: "", principal: "", spec };
  withUploads(host, async () => err(nlError(code, "no")), uploads).startTask(request, () =>
    resolve(false),
  );
  return promise;
}

test("a step is not started without the inputs that a former leader staged", async () => {
  const after = [{ job: job(1), when: "success" } as const];

  expect(await reachesHost("unreachable", after)).toBe(false);
  expect(await reachesHost("forbidden", after)).toBe(false);
  expect(await reachesHost("not_found", after)).toBe(false);
});

test("an upload is waited for unless the servers report that it does not exist", async () => {
  expect(await reachesHost("unreachable", [])).toBe(false);
  expect(await reachesHost("not_found", [])).toBe(true);
});
