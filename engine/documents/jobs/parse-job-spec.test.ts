import { describe, expect, test } from "bun:test";
import * as fc from "fast-check";
import { SPEC_DEFAULTS } from "../../model/job-fields/spec-defaults.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { parseJobSpec } from "./parse-job-spec.ts";
import { parseSpecDocument } from "./spec-document.ts";
import type { SpecError } from "./spec-error.ts";
import { validateSpec } from "./spec-rules.ts";

const MIB = 1024 * 1024;

function accepted(document: unknown): JobSpec {
  const result = parseJobSpec(document);
  if (!result.ok) throw new Error(`${result.error.field} ${result.error.message}`);
  return result.value;
}

function rejected(document: unknown): SpecError {
  const result = parseJobSpec(document);
  if (result.ok) throw new Error("the document was accepted");
  return result.error;
}

describe("parseJobSpec", () => {
  test("rejects network: none for the plain driver, which cannot enforce it", () => {
    expect(rejected({ run: "true", driver: "plain", network: "none" }).field).toBe("network");
    expect(accepted({ run: "true", driver: "plain" }).driver).toBe("plain");
  });

  test("a shell script is the only required field", () => {
    expect(accepted({ run: "echo hello" })).toEqual({
      ...SPEC_DEFAULTS,
      retries: { ...SPEC_DEFAULTS.retries, onExit: [], notOnExit: [] },
      name: "echo",
      command: ["sh", "-ec", "echo hello"],
      image: "",
      env: {},
      labels: {},
    });
  });

  test("parses a job file with many fields", () => {
    const document = {
      name: "nightly",
      command: ["python3", "-c", "print()"],
      image: "registry.example:5000/team/python:3.12",
      driver: "docker",
      env: { TZ: "Europe/Paris" },
      resources: { cpu: "500m", memory: "256Mi", pids: 64 },
      timeout: "1h30m",
      start_timeout: "5m",
      kill_grace: "3s",
      retries: { count: 3, backoff: "30s", max_backoff: "10m", on_exit: [1, 2], not_on_exit: [3] },
      on_lost: "wait",
      once: false,
      priority: 60,
      labels: { team: "finance" },
      output_keep: "1Mi",
      entrypoint: ["/init"],
      workdir: "/work",
      user: "1000:1000",
      network: "bridge",
      tmp: "1Gi",
      pull: "always",
      stdin: "in\n",
      files: {
        "/work/a.txt": "text",
        "/work/run": { base64: "IyEvYmluL3NoCg==", executable: true },
      },
      upload: "ab".repeat(32),
      volumes: ["/srv/data:/data:ro", "cache:/cache"],
      secrets: ["db-password", "token:API_TOKEN"],
      artifacts: ["out/*.csv"],
      devices: ["/dev/fuse"],
      gpus: "all",
      result: "out/summary.json",
      notify: "command",
      require: { disk: "ssd", gpu: "" },
      prefer: ["node=n3"],
      placement: "binpack",
      after: ["build", { job: "0123456789ab", when: "any" }],
      array: { items: ["a", "b"], max_parallel: 1 },
      concurrency: "deploy",
    };

    expect(accepted(document)).toEqual({
      ...SPEC_DEFAULTS,
      name: "nightly",
      command: ["python3", "-c", "print()"],
      image: "registry.example:5000/team/python:3.12",
      driver: "docker",
      env: { TZ: "Europe/Paris" },
      resources: { cpuMillis: 500, memoryBytes: 256 * MIB, memoryMaxBytes: 0, pids: 64 },
      timeoutMillis: 5_400_000,
      startTimeoutMillis: 300_000,
      killGraceMillis: 3_000,
      retries: {
        count: 3,
        backoffMillis: 30_000,
        maxBackoffMillis: 600_000,
        onExit: [1, 2],
        notOnExit: [3],
      },
      onLost: "wait",
      once: false,
      priority: 60,
      labels: { team: "finance" },
      outputKeepBytes: MIB,
      entrypoint: ["/init"],
      workdir: "/work",
      user: "1000:1000",
      network: "bridge",
      tmpBytes: 1024 * MIB,
      pull: "always",
      stdin: "aW4K",
      interactive: false,
      held: false,
      files: [
        { path: "/work/a.txt", content: "dGV4dA==", executable: false },
        { path: "/work/run", content: "IyEvYmluL3NoCg==", executable: true },
      ],
      upload: "ab".repeat(32),
      volumes: [
        { source: "/srv/data", target: "/data", readOnly: true },
        { source: "cache", target: "/cache", readOnly: false },
      ],
      secrets: [
        { name: "db-password", variable: "" },
        { name: "token", variable: "API_TOKEN" },
      ],
      artifacts: ["out/*.csv"],
      devices: ["/dev/fuse"],
      gpus: "all",
      result: "out/summary.json",
      notify: [{ to: "command", when: "failure", secret: "" }],
      require: ["disk=ssd", "gpu"],
      prefer: ["node=n3"],
      placement: "binpack",
      after: [
        { job: "build", when: "success" },
        { job: "0123456789ab", when: "any" },
      ],
      array: { count: 2, maxParallel: 1, items: ["a", "b"], only: [] },
      concurrency: { key: "deploy", overlap: "queue" },
      explicit: ["memory"],
    });
  });

  test("retries may be a number", () => {
    expect(accepted({ run: "x", retries: 2 }).retries).toMatchObject({
      count: 2,
      backoffMillis: 5_000,
    });
  });

  test.each([
    [{ command: ["/usr/bin/env", "true"] }, "env"],
    [{ run: "  ./build.sh --all" }, "build.sh"],
    [{ run: "$(echo x)" }, "job"],
    [{ name: "mine", run: "x" }, "mine"],
  ])("%j is named %s", (document, name) => {
    expect(accepted(document).name).toBe(name);
  });

  test.each<[unknown, string, string]>([
    [{ run: "x", tiemout: "1h" }, "tiemout", "did you mean timeout?"],
    [{ run: "x", retries: { cuont: 1 } }, "retries.cuont", "did you mean count?"],
    [{ run: "x", resources: { memroy: "1Gi" } }, "resources.memroy", "did you mean memory?"],
    [{ run: "x", memory: "1Gi" }, "memory", "did you mean resources.memory?"],
    [{ cmd: ["x"] }, "cmd", "did you mean command?"],
    [{ run: "x", toString: "y" }, "toString", "known fields: "],
    [{ run: "x", driver: "dokcer" }, "driver", "did you mean docker?"],
    [{ run: "x", here: false }, "here", "leave it out"],
    [{ run: "x", here: true }, "here", "name a directory"],
    [{ run: "x", image: null }, "image", "leave it out"],
    [{ run: "x", env: { DEBUG: false } }, "env.DEBUG", 'quote it: "false"'],
    [{ command: ["sleep", 30] }, "command.1", 'quote it: "30"'],
    [{ run: "x", env: { PORT: 80 } }, "env.PORT", 'quote it: "80"'],
    [{ run: "x", timeout: "30" }, "timeout", ""],
    [{ run: "x", timeout: 3600 }, "timeout", ""],
    [{ run: "x", kill_grace: 30 }, "kill_grace", ""],
    [{ run: "x", retries: { count: 1, backoff: 30 } }, "retries.backoff", ""],
    [{ run: "x", resources: { memory: 2048 } }, "resources.memory", "memory: 2048Mi"],
    [{ run: "x", resources: { cpu: 1500 } }, "resources.cpu", "cpu: 1500m"],
    [{ run: "x", priority: "60" }, "priority", "without quotes: 60"],
    [{ run: "x", once: "yes" }, "once", "write true"],
    [{ run: "x", env: ["A=b"] }, "env", 'write A: "b"'],
    [{ run: "x", files: { "/v": 3 } }, "files./v", 'quote it: "3"'],
    [{}, "command", "run: echo hello"],
    [{ run: "x", command: ["x"] }, "run", "keep one of command and run"],
    [{ run: " " }, "run", "run: echo hello"],
    [{ command: [] }, "command", 'command: ["echo", "hello"]'],
    [{ command: ["", "x"] }, "command", 'command: ["echo", "hello"]'],
    [[], "", "run: echo hello"],
    [null, "", "run: echo hello"],
    ["echo", "", "run: echo hello"],
    [{ run: "x", once: true, retries: 1 }, "retries", "remove retries"],
    [{ run: "x", artifacts: ["/srv/out"] }, "artifacts", "artifacts: [/work/out/*.csv]"],
    [{ run: "x", artifacts: ["../out"] }, "artifacts", "artifacts: [out/*.csv]"],
    [
      { run: "x", artifacts: ["out"], workdir: "/srv" },
      "artifacts",
      "artifacts: [/work/out/*.csv]",
    ],
    [{ run: "x", result: "../n.json" }, "result", "result: /work/summary.json"],
  ])("%j names the field and what to write instead", (document, field, suggestion) => {
    const error = rejected(document);

    expect(error.field).toBe(field);
    expect(error.suggestion).toStartWith(suggestion);
    expect(error.message).not.toBe("");
  });

  test.each(["3.10", "0755", "12e3456", "01234", "0x1F", ".5", "~", "True"])(
    "V: %s is quoted as written in the suggestion",
    async (text) => {
      const document = await parseSpecDocument(`run: x\nenv:\n  V: ${text}\n`);
      const { value, written } = document.ok
        ? document.value
        : { value: null, written: () => null };

      const result = parseJobSpec(value, written);

      expect(result).toMatchObject({ ok: false, error: { suggestion: `quote it: "${text}"` } });
    },
  );

  test("array items keep their spelling", async () => {
    const itemsOf = async (items: string) => {
      const document = await parseSpecDocument(`run: x\narray: {items: ${items}}\n`);
      if (!document.ok) throw new Error("it is YAML");
      const spec = parseJobSpec(document.value.value, document.value.written);
      return spec.ok ? spec.value.array?.items : spec.error.suggestion;
    };

    expect(await itemsOf("[3.9, a.csv, 12]")).toEqual(["3.9", "a.csv", "12"]);
    expect(await itemsOf("[3.9, 3.10]")).toEqual(["3.9", "3.10"]);
    expect(await itemsOf("[007]")).toEqual(["007"]);
  });

  test("__proto__ is rejected at any depth", () => {
    const text = '{"run":"x","env":{"__proto__":{"A":"1"}}}';

    expect(rejected(JSON.parse(text)).field).toBe("env.__proto__");
    expect(rejected(JSON.parse('{"__proto__":{"run":"x"}}')).field).toBe("__proto__");
  });

  test("never throws, whatever the input", async () => {
    await fc.assert(
      fc.property(fc.anything({ withNullPrototype: true, withBigInt: true }), (anything) => {
        expect(typeof parseJobSpec(anything).ok).toBe("boolean");
        expect(typeof parseJobSpec({ run: "x", retries: anything, env: anything }).ok).toBe(
          "boolean",
        );
      }),
    );
  });

  test("rejects excessive nesting", () => {
    let deep: unknown = "x";
    for (let level = 0; level < 100_000; level++) deep = { a: deep };

    expect(rejected({ run: "x", env: deep }).message).toContain("nested deeper");
  });
});

describe("validateSpec", () => {
  const base = accepted({ run: "true" });
  const long = (length: number): string => "x".repeat(length);

  const RETRY = base.retries;
  const RESOURCES = base.resources;

  test.each<[string, Partial<JobSpec>]>([
    ["command", { command: [] }],
    ["command", { command: ["  "] }],
    ["command", { command: ["echo", "a\0b"] }],
    ["command", { command: ["echo", "\ud800"] }],
    ["command", { command: ["echo", long(64 * 1024)] }],
    ["name", { name: long(129) }],
    ["name", { name: "a\nb" }],
    ["name", { name: "bad\uFFFDutf8" }],
    ["name", { name: "nul\0" }],
    ["image", { image: "--privileged" }],
    ["image", { image: "-v/:/h" }],
    ["image", { image: "a b" }],
    ["image", { image: "../x" }],
    ["image", { image: "Alpine" }],
    ["image", { image: "alpine:" }],
    ["image", { image: "alpine@sha256:12" }],
    ["image", { image: "a//b" }],
    ["image", { image: long(256) }],
    ["driver", { image: "alpine", driver: "process" }],
    ["env.A\0", { env: { "A\0": "x" } }],
    ["env.A=B", { env: { "A=B": "x" } }],
    ["env.", { env: { "": "x" } }],
    ["env.NL_JOB_ID", { env: { NL_JOB_ID: "x" } }],
    ["env.A", { env: { A: "a\0" } }],
    ["labels.a b", { labels: { "a b": "x" } }],
    ["labels.a", { labels: { a: "x\u001b[0m" } }],
    ["labels.a", { labels: { a: long(256) } }],
    ["resources.cpu", { resources: { ...RESOURCES, cpuMillis: 0 } }],
    ["resources.cpu", { resources: { ...RESOURCES, cpuMillis: Number.NaN } }],
    ["resources.cpu", { resources: { ...RESOURCES, cpuMillis: 1e9 } }],
    ["resources.memory", { resources: { ...RESOURCES, memoryBytes: 1 } }],
    ["resources.memory", { resources: { ...RESOURCES, memoryBytes: 2 ** 50 } }],
    ["resources.pids", { resources: { ...RESOURCES, pids: 0 } }],
    ["timeout", { timeoutMillis: 0 }],
    ["timeout", { timeoutMillis: -1 }],
    ["timeout", { timeoutMillis: 1e12 }],
    ["start_timeout", { startTimeoutMillis: 0 }],
    ["kill_grace", { killGraceMillis: 3_600_000 }],
    ["retries.count", { retries: { ...RETRY, count: -1 } }],
    ["retries.count", { retries: { ...RETRY, count: 1.5 } }],
    ["retries.backoff", { retries: { ...RETRY, backoffMillis: 1e12 } }],
    ["retries.on_exit", { retries: { ...RETRY, onExit: [0] } }],
    ["retries.on_exit", { retries: { ...RETRY, onExit: [2], notOnExit: [2] } }],
    ["retries.not_on_exit", { retries: { ...RETRY, notOnExit: [256] } }],
    ["priority", { priority: 101 }],
    ["priority", { priority: -1 }],
    ["output_keep", { outputKeepBytes: 1025 * MIB }],
    ["", { env: { A: long(128 * 1024) } }],
  ])("rejects %s in %j", (field, change) => {
    const result = validateSpec({ ...base, ...change });

    expect(result.ok ? "accepted" : result.error.field).toBe(field);
  });

  test("accepts variables that affect only the job", () => {
    const names = ["LD_LIBRARY_PATH", "LD_PRELOAD", "DOCKER_HOST", "BASH_ENV", "PATH", "IFS"];
    const env = Object.fromEntries(names.map((name) => [name, "/x"]));

    expect(validateSpec({ ...base, env })).toMatchObject({ ok: true, value: { env } });
  });

  test.each([
    "alpine",
    "alpine:3.20",
    "library/alpine",
    "ghcr.io/owner/name:tag",
    "localhost/x",
    "localhost:5000/x/y_z/a-b.c",
    "Registry.Example.com/x",
    `alpine@sha256:${"a".repeat(64)}`,
    `alpine:3@sha256:${"0".repeat(64)}`,
    "a__b/c--d",
  ])("the image %s is accepted", (image) => {
    expect(validateSpec({ ...base, image }).ok).toBe(true);
  });

  test("a size error states the range with units", () => {
    const result = validateSpec({ ...base, outputKeepBytes: 1025 * MIB });

    expect(result.ok ? "accepted" : result.error.message).toBe("must be from 1Ki to 1Gi");
  });

  test("rejects a malicious image name without regex backtracking", () => {
    const image = `${"a".repeat(120)}${"-".repeat(120)}!`;

    expect(validateSpec({ ...base, image }).ok).toBe(false);
  });
});

test("a job file cannot request streamed input", () => {
  const spec = parseJobSpec({ run: "cat", interactive: true });

  expect(spec).toMatchObject({
    error: { field: "interactive", message: "cannot be set in a job file" },
  });
});

test("an artifact pattern for a whole artifact directory keeps its contents", () => {
  const artifacts = [".", "./", "/work", "/tmp/", "out"];

  expect(parseJobSpec({ run: "x", artifacts })).toMatchObject({
    value: { artifacts: ["**", "**", "/work/**", "/tmp/**", "out"] },
  });
});
