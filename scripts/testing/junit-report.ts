export type TestCase = {
  readonly path: string;
  readonly title: string;
  readonly outcome: "passed" | "failed" | "skipped";
};

const TEST_CASE = /<testcase ([^>]*?)(?:\/>|>(.*?)<\/testcase>)/gs;
const ENTITIES: Readonly<Record<string, string>> = {
  "&lt;": "<",
  "&gt;": ">",
  "&quot;": '"',
  "&apos;": "'",
  "&amp;": "&",
};

/** Reads the report of `bun test --reporter=junit`, whose console output names no skipped test. */
export function parseJunitReport(xml: string): readonly TestCase[] {
  return [...xml.matchAll(TEST_CASE)].map(([, attributes = "", body = ""]) => ({
    path: attribute(attributes, "file"),
    title: [attribute(attributes, "classname"), attribute(attributes, "name")]
      .filter((text) => text !== "")
      .join(": "),
    outcome: body.includes("<failure")
      ? "failed"
      : body.includes("<skipped")
        ? "skipped"
        : "passed",
  }));
}

function attribute(attributes: string, name: string): string {
  const value = new RegExp(`(?:^| )${name}="([^"]*)"`).exec(attributes)?.[1] ?? "";
  return value.replace(/&\w+;/g, (entity) => ENTITIES[entity] ?? entity);
}
