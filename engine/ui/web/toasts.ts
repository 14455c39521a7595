import type { Tone } from "../view/format.ts";
import { SharedValue } from "./shared-value.ts";

export type Toast = { readonly text: string; readonly tone: Tone };

const VISIBLE_MILLIS = 8_000;

/** The toast: a one-sentence result of the user's last action, dismissed automatically. */
export class Toasts {
  readonly current = new SharedValue<Toast | null>(null);
  #timer = 0;

  show(text: string, tone: Tone = "plain"): void {
    this.current.set({ text, tone });
    clearTimeout(this.#timer);
    this.#timer = window.setTimeout(() => this.current.set(null), VISIBLE_MILLIS);
  }
}

export const toasts = new Toasts();
