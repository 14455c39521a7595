import { useEffect, useState } from "react";
import { type Problem, request } from "./request.ts";

export type Requested<T> = { readonly value: T | null; readonly problem: Problem | null };

/** Fetches a REST resource whenever `change` changes, and keeps the old value while loading. */
export function useRequest<T>(path: string, change: string): Requested<T> {
  const [asked, setAsked] = useState<Requested<T> & { readonly path: string }>();
  // biome-ignore lint/correctness/useExhaustiveDependencies: the change is what asks again
  useEffect(() => {
    let isWanted = true;
    void request<T>("GET", path).then((answer) => {
      if (!isWanted) return;
      setAsked((before) =>
        answer.ok
          ? { path, value: answer.value, problem: null }
          : { path, value: before?.path === path ? before.value : null, problem: answer.error },
      );
    });
    return () => {
      isWanted = false;
    };
  }, [path, change]);
  return asked?.path === path ? asked : { value: null, problem: null };
}
