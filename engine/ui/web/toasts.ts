import type { Tone } from "../view/format.ts";

export type Toast = { readonly text: string; readonly tone: Tone };

const SHOWN_MILLIS = 8_000;

/** The toast: a one-sentence result of the user's last action, dismissed automatically. */
export class Toasts {
  #said: Toast | null = null;
  #timer = 0;
  readonly #listeners = new Set<() => void>();

  readonly subscribe = (listener: () => void): (() => void) => {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  };

  readonly now = (): Toast | null => this.#said;

  say(text: string, tone: Tone = "plain"): void {
    this.#show({ text, tone });
    clearTimeout(this.#timer);
    this.#timer = window.setTimeout(() => this.#show(null), SHOWN_MILLIS);
  }

  #show(said: Toast | null): void {
    this.#said = said;
    for (const listener of this.#listeners) listener();
  }
}

export const toasts = new Toasts();
