import type { Schedule } from "../../../engine/client/client.ts";
import { CRONTAB_PROJECT } from "../../apply/crontab-check.ts";

/** Where a schedule is defined. Null if nl cannot know, because a file has no project and one job. */
export function originNote({ definition, parameters }: Schedule): string | null {
  const { name, project, jobs = [] } = definition ?? {};
  if (project !== undefined && CRONTAB_PROJECT.test(project)) {
    return `schedule ${name} comes from a crontab; change its times and command with crontab -e, and keep entrypoint and empty_on_exit`;
  }
  if (project === undefined && jobs.length <= 1 && parameters.length === 0) return null;
  const source = project === undefined ? "a file" : `a file of the project ${project}`;
  return `schedule ${name} comes from ${source}; change that too, or the next nl apply reverts this edit`;
}
