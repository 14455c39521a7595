import { driverKind } from "../../model/node/driver-capabilities.ts";
import type { Note } from "../../model/notes/job-notes.ts";
import { earlyAttempts } from "../../state/arrays/array-driver.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";

/** Reports an element that had another kind of driver, and so other programs, than its array. */
export function driverNotes(job: Job, view: ClusterView): readonly Note[] {
  const own = view.attemptsOf(job.id).at(-1)?.driver;
  if (!job.links?.array || !own) return [];
  const first = earlyAttempts(view, job.links.array).find(({ driver }) => driver !== "");
  const [kind, usual] = [driverKind(own), driverKind(first?.driver ?? own)];
  if (kind === usual) return [];
  const text =
    `ran with the ${kind} driver, but its array began with the ${usual} driver, ` +
    "which may have other programs: use --driver to allow only one";
  return [{ kind: "driver", text, localFile: "" }];
}
