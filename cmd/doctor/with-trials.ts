import type { TriedDrivers } from "../../engine/task-host/server/run-task-host.ts";
import { type Finding, warning } from "./finding.ts";

const UNTRIED = "not tested, because no process driver works";
/** pasta adds this to each of its messages on a machine without syslog. */
const SYSLOG_ERROR = /Failed to send \d+ bytes to syslog\s*/g;

/** A check that has found its prerequisites passes only if a job could use them. */
export function withTrials(
  findings: readonly Finding[],
  errors: TriedDrivers["features"],
): readonly Finding[] {
  const problems: Readonly<Record<string, string | undefined>> =
    errors === null
      ? { pasta: UNTRIED, starter: UNTRIED }
      : {
          jobs: errors.limits && `a job with limits fails outside Docker: ${errors.limits}`,
          pasta:
            errors.bridge &&
            `\`--network bridge\` fails in a process sandbox: ${errors.bridge.replace(SYSLOG_ERROR, "")}`,
          starter:
            errors.reuse && `arrays and nl map start each element more slowly: ${errors.reuse}`,
        };
  return findings.map((finding) => {
    const problem = finding.state === "ok" && problems[finding.check];
    return problem ? warning(finding.check, problem) : finding;
  });
}
