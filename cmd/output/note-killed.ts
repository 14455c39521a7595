import type { Client } from "../../engine/client/client.ts";
import { killedInNote } from "../../engine/model/notes/background-note.ts";
import type { World } from "../cli/world.ts";
import { NotePrinter } from "../jobs/notes/note-printer.ts";
import type { Selected } from "../jobs/select/selection.ts";

/** The output of a script that has started a service does not show that the service was killed. */
export async function noteKilled(
  client: Pick<Client, "getJob">,
  jobs: readonly Selected[],
  { world, follow }: { readonly world: World; readonly follow: boolean },
): Promise<void> {
  using notes = new NotePrinter(world);
  for (const { id, job: before } of jobs) {
    const found = follow && before?.finishedAt === 0 ? await client.getJob(id) : null;
    const job = found?.ok ? found.value.job : before;
    if (job?.finishedAt && killedInNote(job.detail)) notes.add(job, { except: "restart" });
  }
}
