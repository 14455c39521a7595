import { describe, expect, test } from "bun:test";
import * as fc from "fast-check";
import type { Index, PeerId, UnixMillis } from "../model/ids.ts";
import { attemptId } from "../model/ids.ts";
import { NETWORKS, OVERLAPS, PLACEMENTS, PULLS, WHENS } from "../model/job-spec.ts";
import type { When } from "../schedules/model/schedule.ts";
import type { CommandBody } from "./command.ts";
import { decodeCommand, encodeCommand } from "./command-codec.ts";
import { describeCommand } from "./describe-command.ts";
import { decodeSpec, encodeSpec } from "./jobs/spec-codec.ts";
import { numberIn } from "./jobs/spec-wire-fields.ts";
import { job, node, nodeInfo, START, specWith } from "./testing/test-cluster.ts";

const count = fc.nat({ max: 2 ** 40 });
const words = fc.dictionary(
  fc.string({ minLength: 1 }).filter((key) => key !== "__proto__"),
  fc.string(),
  { noNullPrototype: true },
);

const spec = fc.record({
  name: fc.string(),
  command: fc.array(fc.string(), { minLength: 1 }),
  image: fc.string(),
  driver: fc.constantFrom("auto" as const, "docker" as const, "process" as const, "plain" as const),
  env: words,
  resources: fc.record({
    cpuMillis: fc.nat(),
    memoryBytes: count,
    memoryMaxBytes: count,
    pids: fc.nat(),
  }),
  timeoutMillis: count,
  startTimeoutMillis: count,
  killGraceMillis: count,
  retries: fc.record({
    count: fc.nat(),
    backoffMillis: count,
    maxBackoffMillis: count,
    onExit: fc.array(fc.nat({ max: 255 })),
    notOnExit: fc.array(fc.nat({ max: 255 })),
  }),
  onLost: fc.constantFrom("rerun" as const, "fail" as const, "wait" as const),
  once: fc.boolean(),
  priority: fc.nat({ max: 100 }),
  labels: words,
  outputKeepBytes: count,
  entrypoint: fc.array(fc.string()),
  workdir: fc.string(),
  user: fc.string(),
  network: fc.constantFrom(...NETWORKS),
  tmpBytes: count,
  shmBytes: count,
  pull: fc.constantFrom(...PULLS),
  stdin: fc.string(),
  interactive: fc.boolean(),
  held: fc.boolean(),
  files: fc.array(fc.record({ path: fc.string(), content: fc.string(), executable: fc.boolean() })),
  upload: fc.string(),
  volumes: fc.array(
    fc.record({ source: fc.string(), target: fc.string(), readOnly: fc.boolean() }),
  ),
  secrets: fc.array(fc.record({ name: fc.string(), variable: fc.string() })),
  artifacts: fc.array(fc.string()),
  devices: fc.array(fc.string()),
  gpus: fc.string(),
  reserve: fc.array(fc.string()),
  result: fc.string(),
  notify: fc.array(
    fc.record({
      to: fc.string(),
      when: fc.constantFrom(...WHENS),
      secret: fc.string(),
      format: fc.option(fc.string(), { nil: undefined }),
      stderr: fc.option(fc.nat(), { nil: undefined }),
    }),
  ),
  require: fc.array(fc.string()),
  prefer: fc.array(fc.string()),
  placement: fc.constantFrom("", ...PLACEMENTS),
  after: fc.array(fc.record({ job: fc.string(), when: fc.constantFrom(...WHENS) })),
  array: fc.option(
    fc.record({
      count: fc.nat(),
      maxParallel: fc.nat(),
      items: fc.array(fc.string()),
      only: fc.array(fc.nat()),
    }),
  ),
  concurrency: fc.option(fc.record({ key: fc.string(), overlap: fc.constantFrom(...OVERLAPS) })),
});

describe("spec-codec", () => {
  test("every spec round-trips, and its priority can be read without decoding", async () => {
    await fc.assert(
      fc.property(spec.map(specWith), (one) => {
        const bytes = encodeSpec(one);

        expect(decodeSpec(bytes)).toEqual({ ok: true, value: one });
        expect(numberIn(bytes, "priority")).toBe(one.priority);
      }),
    );
  });

  test("S2: the bytes do not depend on the order of map keys", () => {
    const one = encodeSpec(specWith({ env: { A: "1", B: "2" }, labels: { x: "1", "9": "2" } }));
    const other = encodeSpec(specWith({ env: { B: "2", A: "1" }, labels: { "9": "2", x: "1" } }));

    expect(one).toEqual(other);
  });

  test("invalid bytes give an error, never an exception", async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 64 }), (bytes) => {
        expect(typeof decodeSpec(bytes).ok).toBe("boolean");
        expect(numberIn(bytes, "priority")).toBeGreaterThanOrEqual(0);
      }),
    );
  });
});

const report = {
  attemptId: attemptId(job(1), 2),
  nodeId: node(1),
  fence: 12 as Index,
  phase: "exited",
  startedAt: 5 as UnixMillis,
  finishedAt: null,
  end: "exited",
  exitCode: 0,
  signal: "SIGTERM",
  detail: "gone",
  stdoutBytes: 2 ** 40,
  stderrBytes: 1,
  outputAtLeast: true,
  driver: "docker",
  peakMemoryBytes: 7,
  cpuTimeMillis: 0,
  throttledMillis: null,
} as const;

const EXAMPLES: readonly (readonly [CommandBody, string])[] = [
  [
    { kind: "submit-jobs", jobs: [{ jobId: job(1), spec: encodeSpec(specWith()) }] },
    "submit 000000000001",
  ],
  [
    {
      kind: "submit-jobs",
      jobs: [{ jobId: job(1), spec: encodeSpec(specWith()), secrets: ["db"] }],
      mayUseAll: true,
    },
    "submit 000000000001",
  ],
  [{ kind: "cancel-job", jobId: job(1) }, "cancel 000000000001"],
  [
    {
      kind: "assign-attempts",
      assignments: [{ jobId: job(1), number: 2, nodeId: node(1), cause: "node-lost" }],
    },
    "assign 000000000001.2 to n1",
  ],
  [{ kind: "report-attempts", reports: [report] }, "report 000000000001.2 exited 0"],
  [
    { kind: "report-attempts", reports: [{ ...report, exitCode: null, end: "no-image" }] },
    "report 000000000001.2 no-image",
  ],
  [
    { kind: "report-attempts", reports: [{ ...report, phase: "running", end: null }] },
    "report 000000000001.2 running",
  ],
  [
    { kind: "register-node", node: nodeInfo(1, { labels: { disk: "ssd" } }) },
    "register n1 at 127.0.0.1:7171",
  ],
  [{ kind: "mark-node", nodeId: node(1), liveness: "lost" }, "mark n1 lost"],
  [
    { kind: "drain-node", nodeId: node(1), deadlineMillis: 3_600_000, message: "disk" },
    "drain n1 within 3600 s: disk",
  ],
  [{ kind: "undrain-node", nodeId: node(1) }, "undrain n1"],
  [{ kind: "raise-feature-level", featureLevel: 2 }, "raise the feature level to 2"],
  [
    {
      kind: "create-join-token",
      tokenId: "t1",
      secretHash: "ab12",
      role: "server",
      lifetimeMillis: 3_600_000,
      uses: 1,
    },
    "create join token t1 for a server",
  ],
  [{ kind: "revoke-join-token", tokenId: "t1" }, "revoke join token t1"],
  [
    {
      kind: "redeem-join-token",
      tokenId: "t1",
      secretHash: "ab12",
      node: {
        name: "",
        storeId: "store-4",
        rpcAddress: "10.0.0.4:7171",
        httpAddress: "10.0.0.4:7181",
        seat: "learner",
        featureLevel: 1,
        version: "0.1.0",
      },
    },
    "join a node at 10.0.0.4:7171 by token t1",
  ],
  [{ kind: "set-seat", nodeId: node(1), seat: "voter" }, "make n1 a voter"],
  [{ kind: "leave-node", nodeId: node(1), deadlineMillis: 60_000 }, "decommission n1"],
  [{ kind: "forget-node", nodeId: node(1) }, "forget n1"],
  [
    { kind: "note-members", voters: [1, 2] as PeerId[], learners: [4] as PeerId[] },
    "members are now: voters 1 2, learners 4",
  ],
  [
    {
      kind: "set-secret",
      name: "db",
      sealed: "c2VhbGVk",
      sealedBy: "ca",
      users: ["alice", "bob"],
      mayChangeAny: true,
    },
    "set secret db",
  ],
  [{ kind: "remove-secret", name: "db", mayChangeAny: false }, "remove secret db"],
  [{ kind: "reserve-slurm-ids", count: 4 }, "reserve Slurm ids: 4"],
  [{ kind: "put-template", name: "x", definition: "{}" }, "put template x"],
  [{ kind: "remove-template", name: "x" }, "remove template x"],
  [
    { kind: "reseal-secret", name: "db", sealed: "bmV3", sealedBy: "new", was: "b2xk" },
    "re-encrypt secret db",
  ],
  [
    { kind: "retire-key", id: "old", sealed: "bmV3", sealedBy: "new" },
    "re-encrypt the key of an earlier CA",
  ],
  [{ kind: "set-user", name: "bob", role: "viewer", disabled: null }, "set user bob viewer"],
  [{ kind: "set-user", name: "bob", role: "", disabled: true }, "set user bob disabled"],
  [{ kind: "remove-user", name: "bob" }, "remove user bob"],
  [
    {
      kind: "add-credential",
      credentialId: "token/t1",
      user: "bob",
      role: "viewer",
      note: "ci",
      expiresAt: START,
    },
    "issue token/t1 to bob (viewer)",
  ],
  [{ kind: "revoke-credential", credentialId: "token/t1", expiresAt: START }, "revoke token/t1"],
  [putWith({ kind: "cron", cron: "@daily" }), "set schedule nightly"],
  [putWith({ kind: "every", everyMillis: 90_000 }), "set schedule nightly"],
  [putWith({ kind: "at", at: START }), "set schedule nightly"],
  [{ kind: "remove-schedule", name: "nightly", mayChangeAny: true }, "remove schedule nightly"],
  [
    { kind: "pause-schedule", name: "nightly", paused: true, mayChangeAny: false },
    "pause schedule nightly",
  ],
  [
    {
      kind: "fire-schedule",
      name: "nightly",
      revision: 7 as Index,
      cause: "due",
      instant: START,
      nextAt: null,
      missedAt: START,
      jobIds: [job(1)],
      mayChangeAny: false,
      flowId: "f1",
    },
    "fire schedule nightly: 000000000001",
  ],
];

function putWith(when: When): CommandBody {
  const order = { when, timezone: "Europe/Paris", startsAt: START, overlap: "queue" } as const;
  const jobs = [{ name: "build", spec: new Uint8Array([1]), secrets: ["db"] }];
  return {
    kind: "put-schedule",
    name: "nightly",
    paused: false,
    nextAt: START,
    mayUseAll: true,
    order: { ...order, catchUpMax: 3, jitterMillis: 5, jobs },
  };
}

describe("command-codec", () => {
  test.each(EXAMPLES)("%j round-trips and is described as: %s", (body, line) => {
    const command = { level: 1, at: START, principal: "user/alice", body };

    const decoded = decodeCommand(encodeCommand(command));

    const described = decoded.ok ? describeCommand(decoded.value) : null;
    // The generated code decodes bytes as a Buffer, so compare contents and ignore the class.
    expect(plain(decoded)).toEqual(plain({ ok: true, value: command }));
    expect(described).toEqual({ kind: body.kind, line });
  });

  test("any bytes are a command or an error, never an exception", async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
        expect(typeof decodeCommand(bytes).ok).toBe("boolean");
      }),
    );
  });

  test("a long list is shortened", () => {
    const jobs = [1, 2, 3, 4, 5].map((number) => ({ jobId: job(number), spec: new Uint8Array() }));
    const command = {
      level: 1,
      at: START,
      principal: "",
      body: { kind: "submit-jobs", jobs },
    } as const;

    expect(describeCommand(command).line).toBe(
      "submit 000000000001, 000000000002, 000000000003 and 2 more",
    );
  });
});

const plain = (value: unknown): unknown =>
  JSON.parse(
    JSON.stringify(value, (_, inner: unknown) =>
      inner instanceof Uint8Array || isBufferJson(inner) ? bytesOf(inner) : inner,
    ),
  );

const isBufferJson = (value: unknown): value is { readonly data: number[] } =>
  typeof value === "object" && value !== null && "type" in value && value.type === "Buffer";

const bytesOf = (value: Uint8Array | { readonly data: number[] }): readonly number[] =>
  value instanceof Uint8Array ? [...value] : value.data;
