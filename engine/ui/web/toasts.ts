import type { Tone } from "../view/format.ts";

export type Toast = { readonly text: string; readonly tone: Tone };

const VISIBLE_MILLIS = 8_000;

/** The toast: a one-sentence result of the user's last action, dismissed automatically. */
export class Toasts {
  #current: Toast | null = null;
  #timer = 0;
  readonly #listeners = new Set<() => void>();

  readonly subscribe = (listener: () => void): (() => void) => {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  };

  readonly now = (): Toast | null => this.#current;

  show(text: string, tone: Tone = "plain"): void {
    this.#set({ text, tone });
    clearTimeout(this.#timer);
    this.#timer = window.setTimeout(() => this.#set(null), VISIBLE_MILLIS);
  }

  #set(toast: Toast | null): void {
    this.#current = toast;
    for (const listener of this.#listeners) listener();
  }
}

export const toasts = new Toasts();
