import { previewedJob } from "../engine/ui/view/screens/side-pane.ts";
import type { TopStore } from "./store.ts";

/** How long the cursor must rest on a job, so that scrolling opens no streams. */
const SETTLE_MILLIS = 150;

/** Chooses the job whose details and output are loaded for the side pane. */
export class SelectionFollower {
  readonly #store: TopStore;
  #jobId = "";
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(store: TopStore) {
    this.#store = store;
  }

  /** Called after every change of the store. */
  sync(): void {
    const jobId = previewedJob(this.#store.ui, this.#store.model);
    if (jobId === this.#jobId) return;
    this.close();
    this.#jobId = jobId;
    this.#timer = setTimeout(() => this.#store.setPreview(jobId), SETTLE_MILLIS);
  }

  close(): void {
    clearTimeout(this.#timer);
  }
}
