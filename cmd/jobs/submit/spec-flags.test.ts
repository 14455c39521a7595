import { describe, expect, test } from "bun:test";
import { parseJobSpec } from "../../../engine/documents/jobs/parse-job-spec.ts";
import { plainSpec } from "../../../engine/documents/jobs/plain-spec.ts";
import type { JobSpec } from "../../../engine/model/job-spec.ts";
import type { Args } from "../../cli/args.ts";
import { NlFailure } from "../../cli/nl-failure.ts";
import { SPEC_ARGS, specFlags } from "./spec-flags.ts";

type Flags = Readonly<Record<string, string | boolean | readonly string[]>>;

const callerWith = (env: Readonly<Record<string, string>>) => ({ env, err: () => {} });

const given = (flags: Flags): Args => ({ ...flags, positionals: [], jobCommand: [] });

function fromDocument(document: unknown): JobSpec {
  const parsed = parseJobSpec(document);
  if (!parsed.ok) throw new Error(parsed.error.message);
  return parsed.value;
}

describe("specFlags", () => {
  test("rejects --network none for the plain driver, which cannot enforce it", () => {
    const [auto, plain] = [plainSpec(["true"]), fromDocument({ run: "true", driver: "plain" })];

    expect(() =>
      specFlags(given({ network: "none", driver: "plain" }), callerWith({}))(auto),
    ).toThrow("plain");
    expect(() => specFlags(given({ network: "none" }), callerWith({}))(plain)).toThrow("plain");
    expect(specFlags(given({ network: "none" }), callerWith({}))(auto).network).toBe("none");
  });

  test("a command without flags equals a job file with only that command", () => {
    const command = ["/usr/bin/env", "true"];

    expect(specFlags(given({}), callerWith({}))(plainSpec(command))).toEqual(
      fromDocument({ command }),
    );
  });

  test("--array and --concurrency keep the file's other settings for them", () => {
    const file = fromDocument({
      run: "true",
      array: { count: 5, max_parallel: 2 },
      concurrency: { key: "a", overlap: "refuse" },
    });

    expect(specFlags(given({ array: "9", concurrency: "b" }), callerWith({}))(file)).toMatchObject({
      array: { count: 9, maxParallel: 2 },
      concurrency: { key: "b", overlap: "refuse" },
    });
  });

  test("the defaults in the help are the actual defaults", () => {
    const defaults = Object.entries(SPEC_ARGS).flatMap(([flag, { description }]) => {
      const [, value] = /\(default ([^)]+)\)/.exec(description ?? "") ?? [];
      return value === undefined ? [] : [[flag, value] as const];
    });
    const job = plainSpec(["true"]);

    expect(defaults.map(([flag]) => flag)).toContain("timeout");
    expect(specFlags(given(Object.fromEntries(defaults)), callerWith({}))(job)).toEqual({
      ...job,
      explicit: ["memory", "timeout"],
    });
  });

  test("flags set the same values as the fields of a job file", () => {
    const command = ["make", "test"];
    const flags = given({
      image: "alpine:3.20",
      name: "nightly",
      driver: "docker",
      timeout: "1h30m",
      grace: "3s",
      cpu: "0.25",
      memory: "64Mi",
      retries: "3",
      priority: "60",
      "on-lost": "wait",
      "output-keep": "1Mi",
      env: ["A=1", "B=x=y"],
      label: ["team=finance"],
    });
    const document = {
      command,
      image: "alpine:3.20",
      name: "nightly",
      driver: "docker",
      timeout: "1h30m",
      kill_grace: "3s",
      resources: { cpu: "250m", memory: "64Mi" },
      retries: 3,
      priority: 60,
      on_lost: "wait",
      output_keep: "1Mi",
      env: { A: "1", B: "x=y" },
      labels: { team: "finance" },
    };

    expect(specFlags(flags, callerWith({}))(plainSpec(command))).toEqual(fromDocument(document));
  });

  test("fields without a flag keep the job file's values", () => {
    const resources = { cpu: 2, memory: "1Gi" };
    const document = { run: "x", env: { A: "1", B: "2" }, resources, retries: { backoff: "9s" } };

    const spec = specFlags(
      given({ env: ["B=3"], cpu: "1", retries: "1" }),
      callerWith({}),
    )(fromDocument(document));

    expect(spec.env).toEqual({ A: "1", B: "3" });
    expect(spec.resources).toMatchObject({ cpuMillis: 1_000, memoryBytes: 1024 ** 3 });
    expect(spec.retries).toMatchObject({ count: 1, backoffMillis: 9_000 });
  });

  test("a bare variable name and a relative volume resolve on the client", () => {
    const typed = given({ env: ["STAGE"], volume: [".:/data:ro"] });

    const spec = specFlags(typed, callerWith({ STAGE: "test" }))(plainSpec(["true"]));

    expect(spec.env).toEqual({ STAGE: "test" });
    expect(spec.volumes).toEqual([{ source: process.cwd(), target: "/data", readOnly: true }]);
    expect(() => specFlags(typed, callerWith({}))).toThrow("STAGE is not set here");
  });

  test.each([
    ["64m", 64 * 1024 ** 2],
    ["1.5gb", 1.5 * 1024 ** 3],
    ["64M", 64_000_000],
  ])("--memory %s is %d bytes", (memory, bytes) => {
    const spec = specFlags(given({ memory }), callerWith({}))(plainSpec(["true"]));

    expect(spec.resources.memoryBytes).toBe(bytes);
  });

  test.each<[Flags, string]>([
    [{ timeout: "30" }, "timeout: needs a unit"],
    [{ memory: "much" }, "resources.memory: must be a size"],
    [{ driver: "dokcer" }, "driver: must be one of auto, docker"],
    [{ "on-lost": "cry" }, "on_lost: must be one of rerun, fail, wait"],
    [{ env: ["__proto__=x"] }, "env.__proto__: is reserved"],
    [{ once: true, retries: "1" }, "retries: "],
  ])("%j is rejected with its field", (flags, message) => {
    const read = () => specFlags(given(flags), callerWith({}))(plainSpec(["true"]));

    expect(read).toThrow(NlFailure);
    expect(read).toThrow(message);
  });
});

test.each([
  ["command", "secret:chat", ["command", "secret:chat"]],
  ["command", "command", ["command"]],
  ["command", "none", ["none"]],
  ["none", "command", ["command"]],
])("notify: %s with --notify %s gives %j", (written, flag, expected) => {
  const file = fromDocument({ run: "true", notify: written });

  const { notify } = specFlags(given({ notify: [flag] }), callerWith({}))(file);

  expect(notify.map(({ to }) => to)).toEqual(expected);
});

describe("--notify-when", () => {
  const [ANN, BEA] = ["mailto:ann@example.com", "mailto:bea@example.com"];
  const receivers = (flags: Flags, notify: unknown = []): readonly string[] => {
    const spec = specFlags(given(flags), callerWith({}))(fromDocument({ run: "true", notify }));
    return spec.notify.map(({ to, when }) => `${to} ${when}`);
  };

  test.each(["failure", "success", "any"])("%s applies only to the flag's receivers", (when) => {
    const found = receivers({ notify: [ANN], "notify-when": when }, BEA);

    expect(found).toEqual([`${BEA} failure`, `${ANN} ${when}`]);
  });

  test.each([
    ["failure", "any", ["failure", "success"]],
    ["success", "any", ["success", "failure"]],
    ["success", "success", ["success"]],
    ["any", "success", ["any"]],
  ])("%s in the file and %s in the flag report each outcome once", (when, flag, expected) => {
    const found = receivers({ notify: [ANN], "notify-when": flag }, { to: ANN, when });

    expect(found).toEqual(expected.map((one) => `${ANN} ${one}`));
  });

  test("is rejected without a receiver, and with an unknown value", () => {
    expect(() => receivers({ "notify-when": "any" }, ANN)).toThrow("needs a receiver");
    expect(() => receivers({ "notify-when": "any", notify: ["none"] })).toThrow("needs a receiver");
    expect(() => receivers({ "notify-when": "end", notify: [ANN] })).toThrow("notify-when");
  });
});
