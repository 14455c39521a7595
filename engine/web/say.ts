import type { Tone } from "../view/format.ts";

export type Said = { readonly text: string; readonly tone: Tone };

const SHOWN_MILLIS = 8_000;

/** The toast: a one-sentence result of the user's last action, dismissed automatically. */
export class Sayings {
  #said: Said | null = null;
  #timer = 0;
  readonly #listeners = new Set<() => void>();

  readonly subscribe = (listener: () => void): (() => void) => {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  };

  readonly now = (): Said | null => this.#said;

  say(text: string, tone: Tone = "plain"): void {
    this.#show({ text, tone });
    clearTimeout(this.#timer);
    this.#timer = window.setTimeout(() => this.#show(null), SHOWN_MILLIS);
  }

  #show(said: Said | null): void {
    this.#said = said;
    for (const listener of this.#listeners) listener();
  }
}

export const sayings = new Sayings();
