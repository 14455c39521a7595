import { expect, test } from "bun:test";
import { parseJobSpec } from "../documents/jobs/parse-job-spec.ts";
import { validateSpec } from "../documents/jobs/spec-rules.ts";
import { FEATURE_LEVEL } from "../model/feature-level.ts";
import type { NodeId } from "../model/ids.ts";
import type { JobSpec } from "../model/job-spec.ts";
import { restricted } from "../model/jobs/restricted.ts";
import { defaultNodeConfig } from "../model/node/default-node-config.ts";
import { nodeLabels } from "../model/node/node-labels.ts";
import { NO_PERMISSIONS } from "../model/node/permissions.ts";
import type { RegisterNode } from "../state/command.ts";
import { encodeSpec } from "../state/jobs/spec-codec.ts";
import { job, node, nodeInfo, TestCluster } from "../state/testing/test-cluster.ts";
import { PLAN_LIMITS, type PlanInput, plan } from "./plan.ts";
import { type Waiting, WhyWaiting } from "./why-waiting.ts";

/** A node, by its flags of `nl agent`. */
type Agent = {
  readonly host: string;
  readonly account?: string | undefined;
  readonly shared?: string | undefined;
  readonly label?: string | undefined;
  readonly roles?: string | undefined;
  readonly isDraining?: boolean | undefined;
  readonly cpuMillis?: number;
  readonly directories?: typeof NO_PERMISSIONS.folders;
};

const CONFIG = defaultNodeConfig({ cores: 2, profile: "development" });

function register(cluster: TestCluster, number: number, agent: Agent): void {
  const { host, account, shared, label, roles = "worker", cpuMillis = 64_000 } = agent;
  const unix = { principal: "user/bob", name: "bob", uid: 1, gid: 1, home: "/" };
  const permissions = {
    ...NO_PERMISSIONS,
    machine: host,
    folders: agent.directories ?? [],
    accounts: account === undefined ? [] : [{ ...unix, needsAdmin: account === "bob=root" }],
    shared: shared === undefined ? [] : [shared],
  };
  const own = label === undefined ? {} : Object.fromEntries([label.split("=")]);
  const labels = nodeLabels({ ...CONFIG, permissions, labels: own });
  const change = {
    labels,
    cpuMillis,
    slots: 64,
    memoryBytes: 2 ** 36,
    featureLevel: FEATURE_LEVEL,
    roles: roles.split(",") as RegisterNode["roles"],
  };
  const nodeId = node(number);
  cluster.run({ kind: "register-node", node: nodeInfo(number, change) });
  if (agent.isDraining) cluster.run({ kind: "drain-node", nodeId, deadlineMillis: 1, message: "" });
}

function specFrom(fields: object): JobSpec {
  const parsed = parseJobSpec({ run: "true", ...fields });
  if (!parsed.ok) throw new Error(parsed.error.message);
  return parsed.value;
}

type Outcome = Partial<Waiting> & { readonly isPlaced: boolean };

/** Submits bob's jobs to a cluster of these nodes. */
function submit(agents: readonly Agent[], ...specs: readonly Uint8Array[]): readonly Outcome[] {
  const cluster = new TestCluster({ nodes: agents.length });
  for (const [i, agent] of agents.entries()) register(cluster, i + 1, agent);
  const jobs = specs.map((spec, i) => ({ jobId: job(i + 1), spec }));
  cluster.change({ kind: "submit-jobs", jobs }, { principal: "user/bob" });
  const none = new Set<NodeId>();
  const input: PlanInput = {
    view: cluster.state,
    now: cluster.now,
    policy: "least-loaded",
    limits: PLAN_LIMITS,
    suspects: none,
    unanswering: none,
    lowOnDisk: none,
    inFlight: [],
  };
  const placed = plan(input).assignments.map(({ jobId }) => jobId);
  const why = new WhyWaiting(input);
  return jobs.map(({ jobId }) => ({ isPlaced: placed.includes(jobId), ...why.of(jobId) }));
}

type Change = (agent: Agent) => Agent;

/** What the commands of a remedy do to a node. */
const changesIn = (remedy: string): readonly Change[] => [
  ...(remedy.includes("nl undrain") ? [(agent: Agent) => ({ ...agent, isDraining: false })] : []),
  ...[...remedy.matchAll(/ --(\w+) (\S+)/g)].map(([, flag = "", value]) => (agent: Agent) => ({
    ...agent,
    [flag]: value,
  })),
];

const combinations = (choices: Readonly<Record<string, readonly unknown[]>>): readonly object[] =>
  Object.entries(choices).reduce<readonly object[]>(
    (rows, [name, values]) => rows.flatMap((row) => values.map((one) => ({ ...row, [name]: one }))),
    [{}],
  );

const SETTINGS = {
  account: [undefined, "bob=ACCOUNT", "bob=root"],
  shared: [undefined, "/data/x"],
  label: [undefined, "gpu=a100"],
};
const DESKS = combinations({ host: ["desk"], ...SETTINGS, isDraining: [false, true] });
const BOXES = combinations({ host: ["box"], ...SETTINGS });
const CLUSTERS = DESKS.flatMap((desk) => BOXES.map((box) => [desk, box] as readonly Agent[]));

/** The CLI adds its host name as `machine`. A REST client sends only what its user wrote. */
const DIRECTORIES = [
  {},
  { here: "/data/x", machine: "desk" },
  { here: "/data/x", machine: "laptop" },
  { here: "/data/x" },
];
const JOBS = DIRECTORIES.flatMap((directory) =>
  [{}, { gpu: "a100" }, { node: "n2" }].flatMap((require) =>
    ["admin", "submitter"].map((role) => ({ fields: { ...directory, require }, role })),
  ),
);
const SPECS = JOBS.map(({ fields, role }) =>
  encodeSpec(role === "admin" ? specFrom(fields) : restricted(specFrom(fields))),
);

/** A remedy leads to another cluster of the table, so each is planned once, with all jobs. */
const outcomes = new Map<string, readonly Outcome[]>();

function outcomeIn(agents: readonly Agent[], jobIndex: number): Outcome {
  const key = JSON.stringify(agents);
  const all = outcomes.get(key) ?? submit(agents, ...SPECS);
  outcomes.set(key, all);
  return all[jobIndex] ?? { isPlaced: false };
}

test.each(JOBS.map((one, i) => [one, i] as const))(
  "%j runs after all steps of its remedy, and needs each of them",
  (_, jobIndex) => {
    const wrong = CLUSTERS.flatMap((agents) => {
      const { isPlaced, words = "", remedy = "" } = outcomeIn(agents, jobIndex);
      if (isPlaced) return remedy === "" ? [] : [{ words, agents }];
      const [, named = "2"] = /(?:restart|undrain) n(\d)/.exec(remedy) ?? [];
      const isPlacedAfter = (changes: readonly Change[]): boolean => {
        const changed = agents.map((agent, i) =>
          `${i + 1}` === named ? changes.reduce((one, change) => change(one), agent) : agent,
        );
        return outcomeIn(changed, jobIndex).isPlaced;
      };
      const changes = changesIn(remedy);
      const isMinimal = changes.every((_, i) => !isPlacedAfter(changes.toSpliced(i, 1)));
      return words.endsWith(remedy) && isPlacedAfter(changes) && isMinimal
        ? []
        : [{ words, agents }];
    });

    expect(wrong.slice(0, 3)).toEqual([]);
  },
);

const reason = (agents: readonly Agent[], spec: JobSpec): string | undefined =>
  submit(agents, encodeSpec(spec))[0]?.words;

const BOB = { account: "bob=bob" };
const AT_DESK = { here: "/data/x", machine: "desk" };

test.each<[string, readonly Agent[], object, string]>([
  [
    "the account on its own machine",
    [{ host: "box", ...BOB }, { host: "desk" }],
    AT_DESK,
    "offers a Unix account for bob: run nl worker up on desk; or, as an administrator: restart n2 with nl agent --account bob=ACCOUNT",
  ],
  [
    "the field machine",
    [{ host: "desk", ...BOB }],
    { here: "/my data" },
    "set the job's field machine to a host name from nl node ls, or if the directory is on " +
      "shared storage, nl agent --shared '/my data'",
  ],
  [
    "a machine without a node",
    [{ host: "box", ...BOB }],
    AT_DESK,
    "/data/x of desk: run nl worker up on desk; or, as an administrator: if desk was renamed, submit the job or its schedule again; otherwise add desk with nl cluster add, or if the directory is on shared storage",
  ],
  [
    "its drained machine",
    [
      { host: "box", ...BOB },
      { host: "desk", ...BOB, isDraining: true },
    ],
    AT_DESK,
    "waits for n2, which is draining: nl undrain n2",
  ],
  [
    "what the labelled node lacks",
    [
      { host: "desk", ...BOB },
      { host: "box", label: "gpu=a100" },
    ],
    { ...AT_DESK, require: { gpu: "a100" } },
    "restart n2 with nl agent --account bob=ACCOUNT --shared /data/x",
  ],
  [
    "the role of its machine",
    [{ host: "desk", ...BOB, roles: "server" }],
    AT_DESK,
    "offers the worker role: nl agent --roles server,worker",
  ],
  [
    "the size of its machine",
    [
      { host: "box", ...BOB },
      { host: "desk", ...BOB, cpuMillis: 1 },
    ],
    AT_DESK,
    "too large for every node that meets its requirements",
  ],
  [
    "an unknown node",
    [{ host: "desk" }],
    { ...AT_DESK, require: { node: "n9" } },
    "check the node's name: nl node ls",
  ],
])("a waiting job names %s", (_, agents, fields, words) => {
  expect(reason(agents, specFrom(fields))).toContain(words);
});

test("two values of one label are rejected, and explained in a job that is already stored", () => {
  const require = ["gpu=a", "gpu", "gpu=a", "gpu=b"];
  const message = "no node can have both gpu=a and gpu=b";

  expect(validateSpec({ ...specFrom({}), require })).toMatchObject({ error: { message } });
  expect(validateSpec({ ...specFrom({}), require: require.slice(0, 3) }).ok).toBe(true);
  expect(reason([{ host: "desk" }], { ...specFrom({}), require })).toStartWith(message);
});

test.each([
  ["/data/in/a", true, "/data/in"],
  ["/data/in/a", false, "/data"],
  ["/database", true, undefined],
])(
  "the hint for %s (read-only: %p) names the offered directory %p",
  (source, readOnly, offered) => {
    const directories = [
      { path: "/data", readOnly: false },
      { path: "/data/in", readOnly: true },
    ];
    const spec = { ...specFrom({}), volumes: [{ source, target: "/in", readOnly }] };

    const [outcome] = submit([{ host: "desk", directories }], encodeSpec(spec));

    expect(/mount the offered directory (\S+)/.exec(outcome?.remedy ?? "")?.[1]).toBe(offered);
  },
);
