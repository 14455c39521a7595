import { expect, test } from "bun:test";
import { commandWarnings, valueWarnings } from "./value-warnings.ts";
import { acceptAt } from "./warnings.ts";

type Job = Readonly<Record<string, unknown>>;

const warningsOf = (job: Job, outer: Job = {}) => [
  ...valueWarnings(job, new Set(["day"])),
  ...commandWarnings(job, outer),
];
const namesOf = (job: Job, outer?: Job): readonly string[] =>
  warningsOf(job, outer).map(({ name, field }) => `${name} ${field.join(".")}`);

const HOOK = { webhook: {}, overlap: "queue" };
const LIMITED = { timeout: "1m" };

/** Each row is a job that gets the warning, and the nearest correct jobs, which get none. */
test.each<[string, Job, readonly Job[]]>([
  ["empty-notify notify", { notify: null }, [{ notify: ["mailto:a@b.c"] }, { notify: "none" }]],
  [
    "approval-result result",
    { approve: "Go?", result: "r" },
    [{ approve: "Go?" }, { result: "r" }, { approve: "Go?", result: "r", command: ["ask"] }],
  ],
  [
    "ignored-overlap overlap",
    HOOK,
    [{ overlap: "queue" }, { ...HOOK, needs: ["a"] }, { ...HOOK, overlap: "allow" }],
  ],
  ["unexpanded-text approve", { approve: "Load $DAY?" }, [{ approve: `Load \${day}?` }]],
  ["unexpanded-text artifacts", { artifacts: ["$DAY.csv"] }, [{ artifacts: ["*.csv"] }]],
  ["unexpanded-text command", { command: ["ls", "~/a"] }, [{ command: ["ls", "a~", "~a"] }]],
  ["unexpanded-text env.A", { env: { A: "$B" } }, [{ env: { A: "pa$word", NL_A: "$B" } }]],
  [
    "docker-timeout command",
    { ...LIMITED, command: ["podman", "run", "app"] },
    [
      { command: ["podman", "run", "app"] },
      { ...LIMITED, run: "docker ps" },
      { ...LIMITED, run: "npm run build" },
      { ...LIMITED, run: "docker exec app timeout 60 clean" },
    ],
  ],
  ["detached-command run", { run: "setsid -f work" }, [{ run: "setsid -w work" }]],
])("%s is reported for a mistake, and not for its neighbours", (name, wrong, correct) => {
  expect(namesOf(wrong)).toEqual([name]);
  expect(correct.flatMap((job) => namesOf(job))).toEqual([]);
});

test("the timeout of a flow also stops only Docker's client", () => {
  expect(namesOf({ run: "docker exec app clean" }, LIMITED)).toEqual(["docker-timeout run"]);
});

test("a name in lower case is not quoted, because it may be part of a password", () => {
  const sentences = warningsOf({ env: { A: "$HOME", B: "$ecret" } }).map((one) => one.sentence);

  expect(sentences[0]).toStartWith("$HOME stays text");
  expect(sentences[1]).toStartWith("a name after $ stays text");
});

test("a warning follows the accept of its own schedule", () => {
  const document = { accept: ["outer"], schedules: { a: { accept: ["own"] }, b: {} } };

  const paths = [
    ["schedules", "a"],
    ["schedules", "b"],
    ["jobs", "a"],
  ];

  expect(paths.map((path) => acceptAt(document, path))).toEqual([["own"], undefined, ["outer"]]);
});
