import { chmodSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { orNull } from "../../../../lib/result.ts";
import type { JobSpec } from "../../../../model/job-spec.ts";
import { needsBackgroundWork } from "../../../../model/jobs/background-work.ts";
import { MACHINE } from "../../launcher/linux.ts";
import { backgroundWaitMillis } from "../../process/background-wait.ts";
import type { TaskLaunch } from "../../task-driver.ts";
import { STARTER_BUILDS } from "../reuse/starter-builds.ts";
import { INIT_BUILDS } from "./init-builds.ts";

/** nl's programs replace Docker's init, so a job finds the same files with each of them. */
export const INIT_TARGET = "/sbin/docker-init";

const BUILDS = { init: INIT_BUILDS, starter: STARTER_BUILDS } as const;

/** How both programs are called (`read_wait` in `background.h`). `key` marks their reports. */
export const initEntrypoint = (key: string, spec: JobSpec): string[] => [
  INIT_TARGET,
  key,
  `${backgroundWaitMillis(spec.killGraceMillis)}${needsBackgroundWork(spec) ? "+" : ""}`,
];

/** With this variable, the init makes the command's standard input unreadable. */
export const initVariables = ({ spec, stdin }: TaskLaunch): JobSpec["env"] =>
  spec.lacksInput && stdin === null ? { NL_LACKS_INPUT: "1" } : {};

/** It is not replaced needlessly, because the runtime cannot mount a file that is being replaced. */
export function writeProgram(name: keyof typeof BUILDS, hostDirectory: string): string {
  const path = join(hostDirectory, name);
  const program = Buffer.from(BUILDS[name][MACHINE], "base64");
  if (orNull(() => readFileSync(path))?.equals(program)) return path;
  writeFileSync(`${path}.new`, program);
  chmodSync(`${path}.new`, 0o755);
  renameSync(`${path}.new`, path);
  return path;
}
