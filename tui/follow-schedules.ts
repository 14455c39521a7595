import type { Answer, Client } from "../engine/client/client.ts";
import type { TopStore } from "./store.ts";

/** Reloads the schedules before returning the result, so that the row and the message agree. */
export async function changeSchedule(
  client: Pick<Client, "listSchedules">,
  store: TopStore,
  change: Answer<unknown>,
): Answer<unknown> {
  const changed = await change;
  if (!changed.ok) return changed;
  const read = await client.listSchedules();
  if (read.ok) store.setSchedules(read.value.schedules);
  return changed;
}

/** Polling interval. */
const PAUSE_MILLIS = 2_000;

/** Polls the schedules into the store while they are on screen. */
export class SchedulesFollower {
  readonly #client: Client;
  readonly #store: TopStore;
  #askedAt = 0;
  #isAsking = false;

  constructor(client: Client, store: TopStore) {
    this.#client = client;
    this.#store = store;
  }

  /** Called after every change of the store, and with its clock. */
  sync(): void {
    const isOpen = this.#store.ui.view === "schedules";
    if (!isOpen) this.#askedAt = 0;
    if (!isOpen || this.#isAsking || Date.now() - this.#askedAt < PAUSE_MILLIS) return;
    this.#askedAt = Date.now();
    this.#isAsking = true;
    void this.#read();
  }

  close(): void {
    this.#isAsking = true;
  }

  async #read(): Promise<void> {
    const answer = await this.#client.listSchedules();
    this.#isAsking = false;
    if (answer.ok) this.#store.setSchedules(answer.value.schedules);
    else this.#store.say({ text: answer.error.message, tone: "error" });
  }
}
