import type { CallResult, Client } from "../engine/client/client.ts";
import type { TopStore } from "./store.ts";

/** Reloads the schedules before returning the result, so that the row and the message agree. */
export async function changeSchedule<T>(
  client: Pick<Client, "listSchedules">,
  store: TopStore,
  change: CallResult<T>,
): CallResult<T> {
  const changed = await change;
  if (!changed.ok) return changed;
  const read = await client.listSchedules();
  if (read.ok) store.setFetched({ schedules: read.value.schedules });
  return changed;
}
