import { expect, test } from "bun:test";
import type { Job } from "../../engine/client/client.ts";
import type { World } from "../cli/world.ts";
import { jobPrinting } from "../jobs/print-jobs.ts";
import { printRecord, printRows } from "./print.ts";
import { printData } from "./print-data.ts";

function table(columns: number, outIsTerminal: boolean): readonly string[] {
  let text = "";
  const out = (more: string) => {
    text += more;
  };
  const world = { out, columns, outIsTerminal } as unknown as World;
  const args = {};
  const job = { id: "01j9xk5aaaaa", state: "failed", reason: "lost-too-often", nodeId: "n1" };
  const waitingFor = "";
  const spec = { name: "a-name-that-is-as-long-as-it-gets" };
  const rows = [
    { ...job, spec, waitingFor, submittedAt: 1, startedAt: 1, finishedAt: 5_001 } as Job,
  ];
  printRows(rows, jobPrinting(60_001), { args, world });
  return text.trimEnd().split("\n");
}

test("on a terminal a long name is truncated to fit the later columns", () => {
  const [header = "", row = ""] = table(80, true);

  expect(header).toMatch(/TOOK {2}WHY$/);
  expect(row).toMatch(/^01j9xk5aaaaa {2}a-name-\S+… .* n1 .*5\.0s$/);
  expect(Bun.stringWidth(row)).toBeLessThanOrEqual(80);
});

test("in a pipe nothing is truncated", () => {
  expect(table(80, false)[1]).toContain("a-name-that-is-as-long-as-it-ge");
});

test("every machine-readable record has a schema version", () => {
  for (const output of ["json", "jsonl", "yaml"]) {
    let text = "";
    const world = {
      out(more: string) {
        text += more;
      },
    } as unknown as World;
    const args = { output: output };
    const printing = { columns: [], data: (row: { readonly id: string }) => row, name: () => "" };

    printRows([{ id: "a" }, { id: "b" }], printing, { args, world });
    printRecord({ fields: [], data: { id: "c" }, name: "" }, { args, world });

    expect(text.match(/api"?: ?"?v1/g)).toHaveLength(3);
  }
});

test("a shared value is written twice, because not every YAML parser supports aliases", () => {
  const command = ["echo", "hello"];
  let text = "";
  const world = { out: (more: string) => (text += more) } as unknown as World;
  const args = { output: "yaml" };

  printData({ spec: { command }, definition: { command } }, [], { args, world });

  expect(text.match(/- hello/g)).toHaveLength(2);
});
