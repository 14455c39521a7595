import { WARNINGS } from "../../engine/documents/warnings.ts";
import { markdownTable } from "./markdown-table.ts";

export const warningTables = (): string =>
  `${table("Name", false)}\n${table("Only with `--lint`", true)}`;

const table = (title: string, isLint: boolean): string =>
  markdownTable([
    [title, "Condition"],
    ...Object.entries(WARNINGS)
      .filter(([, row]) => "isLint" in row === isLint)
      .map(([name, { summary }]) => [`\`${name}\``, summary]),
  ]);
