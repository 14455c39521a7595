import { useEffect, useRef, useState } from "react";
import { forDisplay } from "./for-display.ts";
import { type Problem, problemMessage, request } from "./request.ts";

export type Requested<T> = { readonly value: T | null; readonly problem: Problem | null };

/** The interval for reports, for which the server scans all stored jobs. */
export const REPORT_MILLIS = 10_000;

/** A `change` that polls at an interval, except while the tab is hidden. */
export const every = (millis: number, now: number): string =>
  document.hidden ? "" : String(Math.floor(now / millis));

/** What to show instead of a value that has not arrived. */
export const placeholderOf = (problem: Problem | null): string =>
  problem === null ? "Loading …" : problemMessage(problem);

/** After any other problem, the resource has been removed, or the user may no longer read it. */
const isTransient = ({ status }: Problem): boolean => ![403, 404, 410].includes(status);

/**
 * Fetches a REST resource whenever `change` changes, and keeps the old value while loading. Changes
 * during a request cause one more, so requests to a slow server do not pile up. A null path fetches
 * nothing.
 */
export function useRequest<T>(path: string | null, change: string): Requested<T> {
  const [requested, setRequested] = useState<Requested<T> & { readonly path: string }>();
  const reload = useRef<(() => Promise<void>) | null>(null);
  useEffect(() => {
    if (path === null) return;
    let [isWanted, isLoading, isOutdated] = [true, false, false];
    reload.current = async () => {
      isOutdated = true;
      if (isLoading) return;
      isLoading = true;
      while (isOutdated) {
        isOutdated = false;
        const answer = await request<T>("GET", path);
        if (!isWanted) return;
        setRequested((before) =>
          answer.ok
            ? { path, value: forDisplay(answer.value), problem: null }
            : {
                path,
                value: before?.path === path && isTransient(answer.error) ? before.value : null,
                problem: answer.error,
              },
        );
      }
      isLoading = false;
    };
    return () => {
      isWanted = false;
      reload.current = null;
    };
  }, [path]);
  // biome-ignore lint/correctness/useExhaustiveDependencies: these are what triggers a request
  useEffect(() => void reload.current?.(), [path, change]);
  return requested?.path === path ? requested : { value: null, problem: null };
}
