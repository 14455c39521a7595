import type { ReactNode } from "react";
import { withBasePath } from "../base-path.ts";
import { go, type Route, routePath } from "../route.ts";

type LinkProps = {
  readonly to: Route;
  readonly current?: boolean;
  /** Replaces the history entry and keeps the scroll position. */
  readonly replace?: boolean;
  readonly className?: string;
  readonly children: ReactNode;
};

/** A real `<a>`, so that it can be copied or opened in a new tab. */
export function Link({ to, current = false, replace = false, className, children }: LinkProps) {
  return (
    <a
      href={withBasePath(routePath(to))}
      className={className}
      aria-current={current ? "page" : undefined}
      onClick={(event) => {
        if (event.metaKey || event.ctrlKey || event.shiftKey || event.button !== 0) return;
        event.preventDefault();
        go(to, replace);
      }}
    >
      {children}
    </a>
  );
}
