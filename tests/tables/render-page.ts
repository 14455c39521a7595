import { spyOn } from "bun:test";
import { join } from "node:path";
import { createElement } from "react";
import { renderToStaticMarkup } from "react-dom/server";
import type { Viewer } from "../../engine/model/users/may-offer.ts";
import type { User } from "./still-cluster.ts";

/** The dashboard has the types of a browser, so the compiler must not follow these imports. */
export const loadDashboard = (file: string) =>
  import(join(import.meta.dir, "../../engine/ui/web", file));

/** Renders components of the dashboard without a browser, with the data that `reader` gets. */
export async function pageRenderer(reader: User) {
  const responses = new Map<string, unknown>();
  const missing = new Set<string>();
  const respond = (path: string | null) => {
    if (path !== null && !responses.has(path)) missing.add(path);
    return { value: responses.get(path ?? "") ?? null, problem: null };
  };
  const { CurrentUser } = await loadDashboard("allowed.tsx");
  const requests = await loadDashboard("use-request.ts");
  const spies = [
    spyOn(requests, "useRequest").mockImplementation(respond),
    spyOn(requests, "every").mockReturnValue(""),
    spyOn(await loadDashboard("parts/use-media.ts"), "useMedia").mockReturnValue(false),
  ];
  return {
    /** `component` is a file and its export, such as `pages/job-page.tsx JobPage`. */
    async render(component: string, props: object, viewer: Viewer): Promise<string> {
      const [file = "", name = ""] = component.split(" ");
      const page = createElement((await loadDashboard(file))[name], props);
      for (;;) {
        const html = renderToStaticMarkup(createElement(CurrentUser, { value: viewer }, page));
        if (missing.size === 0) return html;
        for (const path of missing) responses.set(path, await reader.json(`GET ${path}`));
        missing.clear();
      }
    },
    [Symbol.dispose](): void {
      for (const spy of spies) spy.mockRestore();
    },
  };
}

/** The text of each button, checkbox and link to the form for a new job. */
export const controlsIn = (html: string): readonly string[] =>
  [
    ...html.matchAll(
      /<button.*?<\/button>|<a [^>]*href="\/submit".*?<\/a>|<input type="checkbox"[^>]*>[^<]*/gs,
    ),
  ].map(([control]) => control.replace(/<[^>]*>/g, "").trim() || "checkbox");
