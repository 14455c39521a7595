import type { Schedule } from "../../../engine/client/client.ts";
import { CRONTAB_PROJECT } from "../../apply/crontab-check.ts";

/** Where a schedule is defined. Null if nl knows of no file. */
export function originNote({ definition, origin }: Schedule): string | null {
  const { name, project } = definition ?? {};
  if (project !== undefined && CRONTAB_PROJECT.test(project)) {
    return `schedule ${name} comes from a crontab; change its times and command with crontab -e, and keep entrypoint and empty_on_exit`;
  }
  if (project === undefined && origin === undefined) return null;
  const source = origin ?? `a file of the project ${project}`;
  return `schedule ${name} comes from ${source}; change that too, or the next nl apply reverts this edit`;
}
