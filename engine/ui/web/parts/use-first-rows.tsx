import { type ReactNode, useState } from "react";
import { formatCount } from "../../view/format.ts";

type FirstRows<T> = { readonly rows: readonly T[]; readonly toggle: ReactNode };

/** The start of a long list, and a button that shows all of it. */
export function useFirstRows<T>(all: readonly T[], max: number, noun: string): FirstRows<T> {
  const [isWhole, setWhole] = useState(false);
  const toggle = all.length > max && (
    <p>
      <button type="button" aria-expanded={isWhole} onClick={() => setWhole(!isWhole)}>
        {isWhole ? `Show only ${max} ${noun}` : `Show all ${formatCount(all.length)} ${noun}`}
      </button>
    </p>
  );
  return { rows: isWhole ? all : all.slice(0, max), toggle };
}
