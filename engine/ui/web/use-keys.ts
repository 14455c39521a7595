import { useEffect } from "react";
import { type Action, actionForKey } from "../view/keymap.ts";
import type { View } from "../view/ui-state.ts";
import type { Route } from "./route.ts";

type PageKey = { readonly key: string; readonly label: string; readonly route: Route };

/** The numbered pages of `nl top` that the dashboard has too. */
export const PAGE_KEYS: readonly PageKey[] = [
  { key: "1", label: "overview", route: { view: "overview" } },
  { key: "2", label: "jobs", route: { view: "jobs", filter: "" } },
  { key: "3", label: "schedules", route: { view: "schedules" } },
  { key: "4", label: "flows", route: { view: "flows", filter: "" } },
];

const SWITCH = "nl-keys";

/** Single-key shortcuts can be disabled, because they interfere with speech input. */
export const areKeysOn = (): boolean => localStorage.getItem(SWITCH) !== "off";
export const switchKeys = (on: boolean): void => localStorage.setItem(SWITCH, on ? "on" : "off");

const NAMES: Readonly<Record<string, string>> = {
  Enter: "return",
  Escape: "escape",
  ArrowUp: "up",
  ArrowDown: "down",
};

/** Whether the key belongs to the browser: typing, an open dialog, or activating a control. */
function isTheBrowsers({ ctrlKey, metaKey, altKey, target, key }: KeyboardEvent): boolean {
  if (ctrlKey || metaKey || altKey) return true;
  const isElement = target instanceof Element;
  if (isElement && target.closest("input, textarea, select, dialog") !== null) return true;
  return key === "Enter" && target !== document.body;
}

/** Binds the shortcuts of `nl top` from the same keymap, except in inputs and dialogs. */
export function useKeys(view: View, act: (action: Action, key: string) => boolean): void {
  useEffect(() => {
    const onKey = (event: KeyboardEvent): void => {
      if (isTheBrowsers(event) || !areKeysOn()) return;
      const action = actionForKey(NAMES[event.key] ?? event.key, view);
      if (action !== null && act(action, event.key)) event.preventDefault();
    };
    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  }, [view, act]);
}
