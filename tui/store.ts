import type { WatchEvent } from "../engine/client/client.ts";
import type { Size } from "../engine/ui/view/line.ts";
import { toList } from "../engine/ui/view/lists/list-filters.ts";
import { search, withoutSearch } from "../engine/ui/view/logs/log-search.ts";
import { createModel, type Model, type Polled, reduce } from "../engine/ui/view/model.ts";
import { paste, press } from "../engine/ui/view/press.ts";
import type { Attention } from "../engine/ui/view/problems.ts";
import { withValidList } from "../engine/ui/view/selection.ts";
import {
  type Dialog,
  type Effect,
  INITIAL_UI,
  type LogState,
  type Message,
  type UiState,
  withLog,
} from "../engine/ui/view/ui-state.ts";

/** Minimum interval between redraws for new data. Keys redraw immediately. */
const DATA_FRAME_MILLIS = 250;
/** Redraw interval that keeps ages and durations current. */
const CLOCK_MILLIS = 1_000;
/** How long a message stays. An error may need to be read twice. */
const [MESSAGE_MILLIS, ERROR_MILLIS] = [8_000, 30_000];

/** Holds the model, which watch events update in place, and the UI state. Notifies on changes. */
export class TopStore {
  readonly model: Model;
  ui: UiState = INITIAL_UI;
  readonly #perform: (effect: Effect) => void;
  readonly #listeners = new Set<() => void>();
  /** Neither a key nor the first list of problems has arrived. */
  #isUntouched = true;
  #messageTimer: ReturnType<typeof setTimeout> | undefined;
  #dataTimer: ReturnType<typeof setTimeout> | undefined;
  #clock: ReturnType<typeof setInterval> | undefined;

  constructor(perform: (effect: Effect) => void) {
    this.model = createModel(Date.now());
    this.#perform = perform;
  }

  start(): void {
    this.#clock = setInterval(() => this.#notify(), CLOCK_MILLIS);
  }

  stop(): void {
    clearInterval(this.#clock);
    clearTimeout(this.#messageTimer);
    clearTimeout(this.#dataTimer);
  }

  readonly subscribe = (listener: () => void): (() => void) => {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  };

  onWatch(event: WatchEvent): void {
    reduce(this.model, event, Date.now());
    // Connection changes are shown immediately; data can wait for the next frame.
    if (event.kind === "snapshot" || event.kind === "delta" || event.kind === "alive")
      this.#notifySoon();
    else this.#notify();
  }

  press(key: string): void {
    this.#isUntouched = false;
    const { ui, effects } = press(this.ui, key, this.model);
    this.#change(ui);
    for (const effect of effects) this.#perform(effect);
  }

  paste(text: string): void {
    this.#change(paste(this.ui, text, this.model));
  }

  resize(size: Size): void {
    this.#change({ ...this.ui, size });
  }

  showMessage(message: Message): void {
    this.#change({ ...this.ui, message });
  }

  showDialog(dialog: Dialog): void {
    this.#change({ ...this.ui, dialog });
  }

  /** Replaces the open dialog with its final form, unless the user has closed it meanwhile. */
  async completeDialog(reading: Promise<Dialog | Message>): Promise<void> {
    const facts = this.ui.dialog?.facts;
    const read = await reading;
    // A key that moves the focus copies the dialog, but not its facts.
    if (this.ui.dialog?.facts !== facts) return;
    const change = "tone" in read ? { dialog: null, message: read } : { dialog: read };
    this.#change({ ...this.ui, ...change });
  }

  setLog(log: LogState): void {
    this.ui = withLog(this.ui, log);
    this.#notifySoon();
  }

  /** Shows the result of a search of the whole output, at its newest match. */
  showExcerpts(log: LogState): void {
    this.#change(search({ ...this.ui, log, logScroll: 0 }, log.excerptsOf ?? ""));
  }

  endSearch(message: Message): void {
    this.#change({ ...withoutSearch(this.ui), message });
  }

  /** `nl top` opens with the cursor on the first problem. Later problems do not move it. */
  setAttention(attention: Attention | null): void {
    this.setPolled({ attention });
    const isFirst =
      this.#isUntouched && attention && attention.schedulesTotal + attention.jobsTotal > 0;
    this.#isUntouched = false;
    this.#change(isFirst ? toList(this.ui, "problems") : this.ui);
  }

  /** Stores what was read from the cluster. It can wait for the next frame. */
  setFetched(fetched: Partial<UiState>): void {
    this.ui = { ...this.ui, ...fetched };
    this.#notifySoon();
  }

  setPolled(change: Partial<Polled>): void {
    this.model.polled = { ...this.model.polled, ...change };
    this.model.version += 1;
    this.#notifySoon();
  }

  setPreview(previewId: string): void {
    this.#change({ ...this.ui, previewId });
  }

  /** Null when no array is open. */
  setElements(elements: Model | null): void {
    this.model.elements = elements;
    this.#notifySoon();
  }

  #change(next: UiState): void {
    const ui = withValidList(next, this.model);
    if (ui === this.ui) return;
    if (ui.message !== this.ui.message) this.#expire(ui.message);
    this.ui = ui;
    this.#notify();
  }

  /** An outstanding change keeps its "…", and an invalid filter keeps its explanation. */
  #expire(message: Message | null): void {
    clearTimeout(this.#messageTimer);
    if (message === null || message.text.endsWith("…")) return;
    this.#messageTimer = setTimeout(
      () => this.ui.draft === null && this.#change({ ...this.ui, message: null }),
      message.tone === "error" ? ERROR_MILLIS : MESSAGE_MILLIS,
    ).unref();
  }

  #notifySoon(): void {
    this.#dataTimer ??= setTimeout(() => this.#notify(), DATA_FRAME_MILLIS);
  }

  #notify(): void {
    clearTimeout(this.#dataTimer);
    this.#dataTimer = undefined;
    for (const listener of this.#listeners) listener();
  }
}
