import type { Client, Watching } from "../engine/client/client.ts";
import { createModel, reduce } from "../engine/ui/view/model.ts";
import type { TopStore } from "./store.ts";

/** For larger arrays, failed and unfinished elements are loaded first. */
const ELEMENTS_MAX = 10_000;

/** Keeps the elements of the open array up to date in the store. */
export class ElementsFollower {
  readonly #client: Client;
  readonly #store: TopStore;
  #arrayId = "";
  #watching: Watching | null = null;

  constructor(client: Client, store: TopStore) {
    this.#client = client;
    this.#store = store;
  }

  /** Called after every change of the store: opens, switches or closes the watch. */
  sync(): void {
    const { arrayId } = this.#store.ui;
    if (arrayId === this.#arrayId) return;
    this.close();
    this.#arrayId = arrayId;
    if (arrayId === "") return;
    const elements = createModel(Date.now(), ELEMENTS_MAX);
    const rows = { jobs: true, nodes: false, status: false, jobId: "", array: arrayId };
    this.#watching = this.#client.watch({ ...rows, finishedLimit: ELEMENTS_MAX }, (event) => {
      reduce(elements, event, Date.now());
      if (arrayId === this.#arrayId) this.#store.setElements(elements);
    });
  }

  close(): void {
    this.#watching?.stop();
    this.#watching = null;
    this.#arrayId = "";
    this.#store.setElements(null);
  }
}
