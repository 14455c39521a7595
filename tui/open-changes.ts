import type { Message } from "../engine/ui/view/ui-state.ts";
import type { TopStore } from "./store.ts";

/** Where `nl top` reports once it has left the screen. */
export type ExitReport = {
  /** Replaces the previous progress line. */
  readonly progress: (text: string) => void;
  readonly line: (text: string) => void;
};

const EXIT_PARTLY_FAILED = 8;

/** The changes that the user has confirmed, and that the cluster has not answered yet. */
export class OpenChanges {
  readonly #store: TopStore;
  readonly #open = new Set<Promise<Message>>();

  constructor(store: TopStore) {
    this.#store = store;
  }

  /** Shows the outcome when it arrives. */
  add(change: Promise<Message>): void {
    this.#open.add(change);
    void change.then((message) => {
      this.#open.delete(change);
      this.#store.showMessage(message);
    });
  }

  /** Waits for all of them, and returns the exit code. */
  async finish(report: ExitReport): Promise<number> {
    if (this.#open.size === 0) return 0;
    report.line("nl top: finishing your changes; Ctrl-C abandons the rest");
    const store = this.#store;
    const unsubscribe = store.subscribe(() => report.progress(store.ui.message?.text ?? ""));
    const outcomes = await Promise.all(this.#open);
    unsubscribe();
    for (const { text } of outcomes) report.line(`nl top: ${text}`);
    return outcomes.some(({ tone }) => tone === "error") ? EXIT_PARTLY_FAILED : 0;
  }
}
