import type { JobSpec } from "../../engine/model/job-spec.ts";

/** For the confirmation of a new schedule, whose first run may be a night away. */
export function whereItRuns({ here, machine, upload, image, driver, volumes }: JobSpec): string {
  if (here !== "") return `the command will run in ${here}${machine && ` on ${machine}`}`;
  if (driver === "plain") return "the command will run without a sandbox, in a temporary directory";
  const sandbox = `the command will run in ${image === "" ? "a sandbox" : `a container of ${image}`}`;
  if (upload !== "") return `${sandbox}, with a copy of the uploaded files as they are now`;
  if (volumes.length > 0) return `${sandbox}, with its volumes but none of your other files`;
  return `${sandbox}, without your files`;
}
