import { expect, spyOn, test } from "bun:test";
import { byItself } from "../../client/bulk/read-actions.ts";
import type { Job } from "../../client/client.ts";
import { rerun } from "./actions.ts";
import { toasts } from "./toasts.ts";

test("a double click on Rerun submits the failed elements of an array, once", async () => {
  const job = { id: "a" } as Job;
  const bodies: { readonly id: string }[] = [];
  const codes = ["refused", "indefinite", "refused"];
  const { fetch } = globalThis;
  const answer = async (input: string | URL | Request, init?: RequestInit): Promise<Response> => {
    const path = String(input);
    if (path.startsWith("/v1/selection/"))
      return Response.json({ jobs: [{ ...byItself(job.id), keepsElements: true }] });
    if (!path.startsWith("/v1/jobs/")) return fetch(input, init);
    if (!path.endsWith("/rerun")) return Response.json({ job });
    bodies.push(JSON.parse(String(init?.body)));
    // A success would open the page of the rerun, which needs a browser.
    return Response.json({ code: codes.shift(), detail: "", hint: "" }, { status: 409 });
  };
  const fetching = spyOn(globalThis, "fetch").mockImplementation(answer as typeof fetch);
  const showToast = spyOn(toasts, "show").mockImplementation(() => {});

  await Promise.all([rerun(job), rerun(job)]);
  const afterDoubleClick = [...bodies];
  await rerun(job);
  await rerun(job);
  fetching.mockRestore();
  showToast.mockRestore();

  expect(afterDoubleClick).toMatchObject([{ onlyFailed: true }]);
  // Only the try after an unknown outcome has the same id.
  expect(bodies.map(({ id }) => bodies.findIndex((one) => one.id === id))).toEqual([0, 1, 1]);
});
