import { expect, test } from "bun:test";
import { CONFINEMENT_LEVEL, FEATURE_LEVEL } from "../../engine/model/feature-level.ts";
import { driverFallback } from "../../engine/task-host/drivers/driver-fallback.ts";
import { exitReason, mergedWarnings, printNodes } from "./start-report.ts";

test("a node that failed to start is reported with its own error and hint", () => {
  const printed = [
    '{"message":"serving"}',
    "error: the log is gone",
    "hint: keep it",
    "code: refused",
  ];

  expect(exitReason(printed)).toBe("the log is gone (keep it)");
});

test("a node that exited without an error is reported with its last log lines", () => {
  const printed = Array.from({ length: 12 }, (_, at) => `line ${at}`);

  expect(exitReason(printed)).toStartWith("last log lines:\n    line 2\n");
  expect(exitReason([])).toBe("it logged nothing");
});

test("control characters in a node's log are escaped", () => {
  expect(exitReason(["error: \u001b[2J gone"])).not.toContain("\u001b");
});

test("a warning of all nodes is printed once, others with their node names", () => {
  const merged = mergedWarnings([
    { nodeId: "n1", warnings: ["no Docker", "damaged"] },
    { nodeId: "n2", warnings: ["no Docker"] },
  ]);

  expect(merged).toEqual(["no Docker", "n1: damaged"]);
});

const LIMITS = ["memory"];

test.each([
  [{ docker: LIMITS, unshare: LIMITS }, ["✓ jobs run in Docker containers"]],
  [
    { docker: [] },
    ["✓ jobs run in Docker containers", "no limits on CPU and memory; for details, run nl doctor"],
  ],
  [
    { unshare: [] },
    [
      "✓ jobs run in a sandbox, with this machine's programs",
      "no container images, no limits on CPU and memory; for details, run nl doctor",
    ],
  ],
  [
    { plain: [] },
    [
      "WARNING: no sandbox: jobs run as plain processes, without isolation",
      "for the reason and the fix, run nl doctor",
    ],
  ],
  [
    {},
    [
      "WARNING: no sandbox: jobs without an image cannot run here",
      "for the reason and the fix, run nl doctor",
    ],
  ],
])(
  "the drivers %j are described without reasons",
  (working: Record<string, string[]>, expected) => {
    const drivers = (["docker", "unshare", "plain"] as const).map((name) => {
      const usable = name in working;
      return { name, usable, detail: usable ? "" : "a (long) reason", limits: working[name] ?? [] };
    });
    const warnings = [driverFallback(drivers, "auto", false), "low disk"].filter(Boolean);
    const lines: string[] = [];
    const print = (line: string): void => void lines.push(line.trim());
    const steps = { line: print, note: print, warn: print };

    const nodes = [{ nodeId: "n1", warnings, featureLevel: FEATURE_LEVEL }];
    printNodes(nodes, Object.keys(working), { steps, world: { env: {} } });

    expect(lines).toEqual([...expected, "low disk"]);
  },
);

test.each([
  [CONFINEMENT_LEVEL, "✓ jobs run in their own directories, confined by Landlock"],
  [CONFINEMENT_LEVEL - 1, "WARNING: no sandbox: jobs run as plain processes until"],
])("at feature level %d, a node with Landlock reports: %s", (featureLevel, expected) => {
  const drivers = (["unshare", "landlock", "plain"] as const).map((name) => {
    return { name, usable: name !== "unshare", detail: "", limits: LIMITS };
  });
  const nodes = [{ nodeId: "n1", warnings: [driverFallback(drivers, "auto")], featureLevel }];
  const lines: string[] = [];
  const print = (line: string): void => void lines.push(line.trim());
  const steps = { line: print, note: print, warn: print };

  printNodes(nodes, ["landlock", "plain"], { steps, world: { env: {} } });

  expect(lines[0]).toStartWith(expected);
});
