import { expect, test } from "bun:test";
import { plainSpec } from "../../../documents/jobs/plain-spec.ts";
import type { TaskLaunch } from "../task-driver.ts";
import { elementRequest } from "./main-program.ts";

test.each(["/work/app/", "/work/./app", "/work//app"])("PWD for %s is as after cd", (workdir) => {
  const launch = { spec: { ...plainSpec(["pwd"]), workdir }, env: {} } as TaskLaunch;

  expect(elementRequest(launch, "/tmp").env["PWD"]).toBe("/work/app");
});
