import type { Client } from "../engine/client/client.ts";
import { flowMark } from "../engine/ui/view/flow-steps.ts";
import type { TopStore } from "./store.ts";

/** Loads the open flow into the store, and reloads it when one of its jobs changes. */
export class FlowFollower {
  readonly #client: Client;
  readonly #store: TopStore;
  /** Identifies the state of the flow at the last request. */
  #mark = "";
  #isFetching = false;

  constructor(client: Client, store: TopStore) {
    this.#client = client;
    this.#store = store;
  }

  /** Called after every change of the store. */
  sync(): void {
    const { ui, model } = this.#store;
    if (ui.flowId === "" || this.#isFetching) return;
    const steps = ui.flow?.info.id === ui.flowId ? ui.flow.steps : [];
    const mark = `${ui.flowId} ${steps.length} ${flowMark(steps, model.jobs)}`;
    if (mark === this.#mark) return;
    this.#mark = mark;
    this.#isFetching = true;
    void this.#read(ui.flowId);
  }

  close(): void {
    this.#isFetching = true;
  }

  async #read(flowId: string): Promise<void> {
    const answer = await this.#client.getFlow(flowId);
    this.#isFetching = false;
    if (!answer.ok) {
      this.#mark = "";
      this.#store.showMessage({ text: answer.error.message, tone: "error" });
    } else if (answer.value.flow !== undefined) {
      const { flow: info, steps } = answer.value;
      this.#store.setFetched({ flow: { info, steps } });
    }
  }
}
