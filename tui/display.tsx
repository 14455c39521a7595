import { render, useApp, useInput, usePaste } from "ink";
import { useLayoutEffect } from "react";
import { frame } from "../engine/ui/view/frame.ts";
import type { Line } from "../engine/ui/view/line.ts";
import { keyNames } from "./keys.ts";
import { mouseSwitch } from "./mouse.ts";
import { Screen } from "./screen.tsx";
import type { TopStore } from "./store.ts";

type Suspend = (work: () => Promise<void>) => Promise<void>;

export type Display = {
  /** Hands the terminal to `work`, and redraws when it has finished. */
  readonly suspend: Suspend;
  /** Restores the terminal. */
  readonly close: () => void;
  readonly closed: Promise<unknown>;
};

type Options = {
  readonly stdin: NodeJS.ReadStream;
  readonly stdout: NodeJS.WriteStream;
  readonly useColor: boolean;
};

const INK_OPTIONS = {
  alternateScreen: true,
  incrementalRendering: true,
  // Ctrl-C is in the keymap.
  exitOnCtrlC: false,
  // By default Ink draws only the last frame when the variable CI is set, even on a terminal.
  interactive: true,
  // The store limits the frame rate. Ink's default of 30 would delay a key by up to 34 ms.
  maxFps: 1_000,
} as const;

/** Shows the store on the alternate screen and sends it the keys, until it is closed. */
export function openDisplay(store: TopStore, { stdin, stdout, useColor }: Options): Display {
  let suspend: Suspend = (work) => work();
  let isScheduled = false;
  let isClosed = false;
  let isSuspended = false;
  const setMouse = mouseSwitch({ stdin, stdout }, (key) => store.press(key));
  const syncMouse = (): void => setMouse(store.ui.hasMouse && !isSuspended && !isClosed);
  const releaseMouse = (): void => setMouse(false);
  const view = (lines: readonly Line[]) => (
    <>
      <Input store={store} onUnmount={releaseMouse} onSuspend={(given) => (suspend = given)} />
      <Screen lines={lines} useColor={useColor} />
    </>
  );
  const draw = (): void => {
    isScheduled = false;
    // A slow terminal skips frames, and gets the newest one on "drain".
    if (isClosed || stdout.writableNeedDrain) return;
    syncMouse();
    const { model, ui } = store;
    ink.rerender(view(frame({ model, ui, size: ui.size, now: Date.now() })));
  };
  // Keys that arrive together produce one frame.
  const schedule = (): void => {
    if (!isScheduled) queueMicrotask(draw);
    isScheduled = true;
  };
  const resize = (): void => {
    // The terminal may have moved or cut the rows that Ink would compare the next frame with.
    ink.clear();
    store.resize({ columns: stdout.columns, rows: stdout.rows });
  };
  const ink = render(view([]), { ...INK_OPTIONS, stdin, stdout });
  const unsubscribe = store.subscribe(schedule);
  stdout.on("resize", resize).on("drain", schedule);
  resize();
  const handOver: Suspend = async (work) => {
    isSuspended = true;
    syncMouse();
    // Without a listener, the signal stops this process.
    process.off("SIGTSTP", stopProcess);
    try {
      await suspend(work);
    } finally {
      if (!isClosed) process.on("SIGTSTP", stopProcess);
      isSuspended = false;
      syncMouse();
    }
  };
  /** The kill returns when the process is continued. */
  const stopProcess = (): void =>
    void handOver(async () => void process.kill(process.pid, "SIGTSTP"));
  process.on("SIGTSTP", stopProcess);
  return {
    suspend: handOver,
    close() {
      isClosed = true;
      syncMouse();
      unsubscribe();
      process.off("SIGTSTP", stopProcess);
      stdout.off("resize", resize).off("drain", schedule);
      ink.unmount();
    },
    closed: ink.waitUntilExit(),
  };
}

type InputProps = {
  readonly store: TopStore;
  /** Also called when a signal ends the process, which Ink handles by itself. */
  readonly onUnmount: () => void;
  /** Receives Ink's `suspendTerminal`, which is only available inside a component. */
  readonly onSuspend: (suspend: Suspend) => void;
};

function Input({ store, onUnmount, onSuspend }: InputProps) {
  useLayoutEffect(() => onUnmount, [onUnmount]);
  onSuspend(useApp().suspendTerminal);
  useInput((input, key) => {
    for (const name of keyNames(input, key)) {
      // A raw terminal sends no signal itself. A read-only screen must not lead to a shell.
      if (name === "ctrl-z" && !store.ui.isReadOnly) process.kill(0, "SIGTSTP");
      else store.press(name);
    }
  });
  usePaste((text) => store.paste(text));
  return null;
}
