import { expect, test } from "bun:test";
import { sampleAttempt, sampleJob } from "../../../engine/ui/view/testing/sample-model.ts";
import { notFoundHint } from "./not-found-hint.ts";

type Ran = { readonly image?: string; readonly driver?: string; readonly exitCode?: number };

function hintFor(command: readonly string[], ran: Ran = {}): string {
  const { image = "", driver = "docker", exitCode = 127 } = ran;
  const { spec } = sampleJob("aaaaaaaaaaaa");
  if (spec === undefined) throw new Error("the sample has a spec");
  const attempts = [sampleAttempt("aaaaaaaaaaaa.1", { driver })];
  return notFoundHint(
    sampleJob("aaaaaaaaaaaa", {
      exitCode,
      attempts,
      spec: { ...spec, image, command: [...command] },
    }),
  );
}

test("a job whose program is not found gets a hint", () => {
  expect(hintFor(["ls -l | wc"])).toContain("nl run -- sh -c LINE");
  expect(hintFor(["job.yaml"])).toContain("-f FILE");
  expect(hintFor(["job.sbatch"])).toContain("-f FILE");
  expect(hintFor(["LICENSE"])).toContain("./LICENSE");
  expect(hintFor(["./build.sh", "all"])).toContain("--upload .");
  expect(hintFor(["python3", "-V"])).toContain("--image NAME");
});

test("there is no hint if the cause is unknown", () => {
  expect(hintFor(["python3", "-V"], { image: "busybox" })).toBe("");
  expect(hintFor(["python3", "-V"], { driver: "bubblewrap" })).toBe("");
  expect(hintFor(["python3", "-V"], { exitCode: 2 })).toBe("");
});
