import { CHECKS, type CheckKind } from "../../engine/documents/checks.ts";
import { markdownTable } from "./markdown-table.ts";

export const warningTables = (): string =>
  [
    table("Error", "error"),
    table("Failure", "failure"),
    table("Warning", "warning"),
    table("Only with `--lint`", "lint"),
  ].join("\n");

const table = (title: string, kind: CheckKind): string =>
  markdownTable([
    [title, "Condition"],
    ...Object.entries(CHECKS)
      .filter(([, row]) => row.kind === kind)
      .map(([name, { summary }]) => [`\`${name}\``, summary]),
  ]);
