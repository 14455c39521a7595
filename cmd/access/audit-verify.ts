import { existsSync } from "node:fs";
import { verifyAuditFile } from "../../engine/security/audit/audit-chain.ts";
import { auditFilesOf } from "../../engine/security/audit/audit-file.ts";
import { command } from "../cli/command.ts";
import { type NlFailure, nlFailure } from "../cli/nl-failure.ts";
import { NODE_DIR_ARG } from "../nodes/machine-nodes.ts";
import { auditFiles } from "./audit-files.ts";

export const auditVerify = command({
  name: "verify",
  summary: "Verify that no audit log entry was changed or removed",
  operation: "local",
  examples: ["nl audit verify", "nl audit verify /var/lib/nl/n1/audit/applied.jsonl"],
  args: { dir: NODE_DIR_ARG },
  positionals: { name: "FILE", min: 0, max: 1 },
  run: async (args, world) => {
    const [file] = args.positionals;
    const chains =
      file === undefined
        ? auditFiles({ args, world }).flatMap(({ applied, rejected }) => [applied, rejected])
        : [file];
    for (const chain of chains) {
      let last: string | null = null;
      const parts = file === undefined ? auditFilesOf(chain) : [chain];
      for (const path of parts.filter((one) => existsSync(one) || one === file)) {
        const found = await verifyAuditFile(path, last);
        if (found.kind === "broken") throw broken(path, found.line);
        world.out(`${path}: ${found.lines} lines verified\n`);
        last = found.last;
      }
    }
  },
});

const broken = (path: string, line: number): NlFailure =>
  nlFailure(
    "refused",
    `${path}: line ${line} was modified, or a line before it is missing`,
    "each node has its own audit log: compare this one with another node's",
  );
