import { expect, spyOn, test } from "bun:test";
import type { Job } from "../../client/client.ts";
import { cancelFlow, rerun } from "./actions.ts";
import { toasts } from "./toasts.ts";

test("cancelling a flow continues past a job that has just finished", async () => {
  const over = { code: "already_over", detail: "job b is already completed", hint: "" };
  const cancelled: string[] = [];
  const { fetch } = globalThis;
  // Other tests in this process fetch other URLs concurrently.
  const answer = async (input: string | URL | Request, init?: RequestInit): Promise<Response> => {
    const path = String(input);
    if (!path.startsWith("/v1/jobs/")) return fetch(input, init);
    cancelled.push(path);
    return path.includes("/b/") ? Response.json(over, { status: 409 }) : Response.json({});
  };
  const fetching = spyOn(globalThis, "fetch").mockImplementation(answer as typeof fetch);
  const showToast = spyOn(toasts, "show");
  const displayed = new Promise<unknown[]>((resolve) => {
    showToast.mockImplementation((...words) => words[1] !== undefined && resolve(words));
  });

  cancelFlow({ id: "f", name: "nightly", jobs: ["a", "b", "c"].map((id) => ({ id })) }).onYes();
  const words = await displayed;
  fetching.mockRestore();
  showToast.mockRestore();

  expect(words).toEqual(["Cancelling 2 jobs; 1 had already finished", "ok"]);
  expect(cancelled).toEqual(["c", "b", "a"].map((id) => `/v1/jobs/${id}/cancel`));
});

test("a double click on Rerun submits the failed elements of an array, once", async () => {
  const job = { id: "a", state: "failed", elements: { completed: 3 } } as Job;
  const bodies: unknown[] = [];
  const { fetch } = globalThis;
  const answer = async (input: string | URL | Request, init?: RequestInit): Promise<Response> => {
    const path = String(input);
    if (!path.startsWith("/v1/jobs/")) return fetch(input, init);
    if (!path.endsWith("/rerun")) return Response.json({ job });
    bodies.push(JSON.parse(String(init?.body)));
    // A success would open the page of the rerun, which needs a browser.
    return Response.json({ code: "refused", detail: "", hint: "" }, { status: 409 });
  };
  const fetching = spyOn(globalThis, "fetch").mockImplementation(answer as typeof fetch);
  const showToast = spyOn(toasts, "show").mockImplementation(() => {});

  await Promise.all([rerun(job), rerun(job)]);
  const afterDoubleClick = [...bodies];
  await rerun(job);
  fetching.mockRestore();
  showToast.mockRestore();

  expect(afterDoubleClick).toMatchObject([{ onlyFailed: true }]);
  expect(bodies).toHaveLength(2);
});
