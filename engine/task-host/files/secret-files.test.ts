import { afterEach, describe, expect, test } from "bun:test";
import { existsSync, readFileSync, statSync } from "node:fs";
import { dirname } from "node:path";
import type { AttemptId } from "../../model/ids.ts";
import { SPEC_DEFAULTS } from "../../model/job-fields/spec-defaults.ts";
import type { JobSpec, SpecSecret } from "../../model/job-spec.ts";
import type { TaskSecret } from "../../platform/task-host.ts";
import { MEMORY_DIRECTORY } from "./memory-directory.ts";
import { SecretFiles } from "./secret-files.ts";

const ATTEMPT = "testtesttest.1" as AttemptId;
const files = new SecretFiles(`/nowhere/${process.pid}`);
afterEach(() => files.remove(ATTEMPT));

const open = (name: string, value: string | Uint8Array): TaskSecret => ({
  kind: "open",
  name,
  value: Buffer.from(value),
});

function give(secrets: readonly SpecSecret[], given: readonly TaskSecret[]) {
  const spec: JobSpec = {
    ...SPEC_DEFAULTS,
    name: "",
    command: ["x"],
    image: "",
    env: {},
    labels: {},
    secrets,
  };
  files.keep(ATTEMPT, given);
  return files.give(ATTEMPT, spec);
}

function given(secrets: readonly SpecSecret[], values: readonly TaskSecret[]) {
  const answer = give(secrets, values);
  if (!answer.ok) throw new Error(answer.error.detail);
  return answer.value;
}

function rejection(secrets: readonly SpecSecret[], values: readonly TaskSecret[]): string {
  const answer = give(secrets, values);
  return answer.ok ? "" : answer.error.detail;
}

const asFile = { name: "db", variable: "" };
const asVariable = { name: "db", variable: "PGPASSWORD" };

describe("the secrets of a task", () => {
  test("are exact files in memory, in private directories", () => {
    const { mounts, variables } = given([asFile], [open("db", "hunter2\n")]);

    const [mount] = mounts;
    const source = mount?.source ?? "";
    expect(mount).toMatchObject({ target: "/run/secrets/db", readOnly: true });
    expect(source.startsWith(`${MEMORY_DIRECTORY}/`)).toBe(true);
    expect(readFileSync(source, "utf8")).toBe("hunter2\n");
    expect(statSync(source).mode & 0o777).toBe(0o444);
    expect(statSync(dirname(source)).mode & 0o777).toBe(0o700);
    expect(statSync(files.directory).mode & 0o777).toBe(0o700);
    expect(variables).toEqual({});
  });

  test("are variables on request, with the value that a shell would read from a file", () => {
    const { mounts, variables } = given([asVariable], [open("db", "hunter2\n")]);

    expect(mounts).toEqual([]);
    expect(variables).toEqual({ PGPASSWORD: "hunter2" });
    expect(rejection([asVariable], [open("db", Uint8Array.of(1, 0, 2))])).toContain("not text");
    expect(rejection([asVariable], [open("db", Uint8Array.of(0xff))])).toContain("as a file");
  });

  test("keep the task from starting when one is missing, with the reason", () => {
    const removed = { kind: "refused", name: "db", why: "secret db was removed" } as const;

    expect(rejection([asFile], [removed])).toBe("secrets: secret db was removed");
    expect(rejection([asFile], [])).toContain("was not received");
  });

  test("are removed with the task, or swept if a host left them behind", () => {
    given([asFile], [open("db", "hunter2")]);
    files.remove(ATTEMPT);
    expect(existsSync(files.directory)).toBe(false);

    const [kept] = given([asFile], [open("db", "hunter2")]).mounts;
    files.sweep(() => true);
    expect(existsSync(kept?.source ?? "")).toBe(true);
    files.sweep(() => false);
    expect(existsSync(files.directory)).toBe(false);
  });
});
