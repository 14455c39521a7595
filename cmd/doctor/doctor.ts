import { cleanLine } from "../../engine/lib/clean-text.ts";
import { tryDrivers } from "../../engine/task-host/server/run-task-host.ts";
import { command, valueFlag } from "../cli/command.ts";
import { asTyped } from "../cli/program-name.ts";
import { EXIT_FAILED } from "../cli/report-error.ts";
import type { CommandContext } from "../cli/world.ts";
import { readClusterFile } from "../data-root/cluster-file.ts";
import { dataRoot, nearestExisting } from "../data-root/data-root.ts";
import { localNodeIds } from "../dev-cluster/restart-hint.ts";
import { isForPeople, outputFormat, printRecord } from "../print/print.ts";
import { findBoot, findCluster, queryCluster } from "./check-cluster.ts";
import { findDrivers, hasSandbox } from "./check-drivers.ts";
import { findMachine, findNetwork } from "./check-machine.ts";
import { type Finding, failure } from "./finding.ts";
import { realDrivers } from "./real-drivers.ts";
import { writeBundle } from "./write-bundle.ts";

export const doctor = command({
  name: "doctor",
  summary: "Check this machine's setup and suggest fixes",
  operation: "local",
  examples: ["nl doctor", "nl doctor -o json", "nl doctor --bundle nl-report.txt"],
  args: {
    bundle: valueFlag("FILE", "Also write a support bundle, without secrets, to this file"),
  },
  async run(invocation, world) {
    const root = dataRoot(invocation.text("data"), world.env);
    const answer = await queryCluster(invocation, world);
    const cluster = readClusterFile(root);
    const findings = [
      ...(await findHere(root, cluster.ok && cluster.value !== null)),
      ...findCluster(answer, localNodeIds(invocation, world)),
      ...findBoot({ invocation, world }),
    ];
    const canRunJobs = findings.every(({ state }) => state !== "failure");
    print({ canRunJobs, findings }, { invocation, world });
    const file = invocation.text("bundle");
    if (file !== null) {
      writeBundle(file, {
        root,
        findings,
        status: answer.ok ? answer.value : null,
        env: world.env,
      });
      world.err(`wrote ${file}: review it before sharing, it contains host names and paths\n`);
    }
    return canRunJobs ? 0 : EXIT_FAILED;
  },
});

async function findHere(root: string, hasCluster: boolean): Promise<readonly Finding[]> {
  if (process.platform !== "linux") {
    return [
      failure("jobs", "run on Linux only: on this system nl works as a client of remote clusters"),
    ];
  }
  const probed = await tryDrivers(nearestExisting(root));
  const drivers = findDrivers(probed, await realDrivers(root));
  return [...drivers, findNetwork(hasSandbox(probed)), ...(await findMachine(root, hasCluster))];
}

type Report = { readonly canRunJobs: boolean; readonly findings: readonly Finding[] };

const MARKS = { ok: "✓", warning: "!", failure: "✗" } as const;

function print(report: Report, { invocation, world }: CommandContext): void {
  if (!isForPeople(outputFormat(invocation))) {
    const name = report.canRunJobs ? "ready" : "not-ready";
    printRecord({ fields: [], data: report, name }, { invocation, world });
    return;
  }
  const width = Math.max(...report.findings.map(({ check }) => check.length));
  for (const { state, check, detail, fix } of report.findings) {
    world.out(`${MARKS[state]} ${check.padEnd(width)}  ${cleanLine(detail)}\n`);
    if (fix !== "") world.out(`${" ".repeat(width + 4)}→ ${asTyped(fix, world.env)}\n`);
  }
}
