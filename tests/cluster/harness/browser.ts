import { readFileSync } from "node:fs";
import { type Browser, chromium, type Page } from "playwright-core";
import { until } from "./until.ts";

/** Phones of up to 640 pixels share one layout, so the narrowest common one stands for all. */
const PHONE = 360;
const AXE = readFileSync(require.resolve("axe-core/axe.min.js"), "utf8");

export const BROWSER_ARGUMENTS = [
  // These stop the browser from contacting anything but the page under test.
  ...["--disable-quic", "--no-first-run", "--disable-background-networking"],
  ...["--disable-component-update", "--disable-sync"],
  // On a busy machine, Chromium sometimes drops an animated scroll.
  "--disable-smooth-scrolling",
];

export const launchBrowser = (): Promise<Browser> =>
  chromium.launch({ executablePath: Bun.which("chromium") ?? "", args: BROWSER_ARGUMENTS });

/** A page's accessibility violations in both colour schemes, and overflow at phone width. */
export async function accessibilityViolations(
  page: Page,
  name: string,
): Promise<readonly string[]> {
  const screen = page.viewportSize();
  // The page's CSP blocks injected scripts, so axe is loaded through the debugger.
  if (await page.evaluate("window.axe === undefined")) await page.evaluate(AXE);
  const found: string[] = [];
  for (const colorScheme of ["light", "dark"] as const) {
    // A message that is still fading in would be measured with too little contrast.
    await page.emulateMedia({ colorScheme, reducedMotion: "reduce" });
    const rules = colorScheme === "light" ? {} : { runOnly: ["color-contrast"] };
    // Describing the elements that pass takes longer than checking them.
    const options = JSON.stringify({ ...rules, resultTypes: ["violations"] });
    const result = await page.evaluate(`axe.run(${options}).then(({ violations }) => violations)`);
    found.push(...violationsOf(result).map((what) => `${name}, ${colorScheme}: ${what}`));
  }
  await page.setViewportSize({ width: PHONE, height: 780 });
  // A chart takes its new width only after the browser has reported the resize.
  const fits = async (): Promise<boolean> => {
    const width = Number(await page.evaluate("document.documentElement.scrollWidth"));
    return width <= PHONE || Promise.reject(`it is ${width} pixels wide`);
  };
  await until(`${name} fits a phone`, fits);
  if (screen !== null) await page.setViewportSize(screen);
  return found;
}

type Violation = { readonly id: string; readonly nodes: readonly { readonly html: string }[] };

const violationsOf = (result: unknown): readonly string[] =>
  (result as readonly Violation[]).map(
    ({ id, nodes }) => `${id}: ${nodes.map(({ html }) => html.slice(0, 120)).join(" ")}`,
  );
