import { existsSync } from "node:fs";
import { nlFailure } from "../../cli/nl-failure.ts";
import { runTool } from "../../dev-cluster/at-boot/run-tool.ts";
import type { Requests } from "./messages.ts";

export function rebootMachine({ isCheck }: Requests["reboot"]): void {
  const command = existsSync("/run/systemd/system") ? ["systemctl", "reboot"] : ["reboot"];
  const isRoot = process.getuid?.() === 0;
  if (isRoot && isCheck) return;
  const sudo = isCheck ? ["sudo", "-n", "-l"] : ["sudo", "-n"];
  const result = runTool(isRoot ? command : [...sudo, ...command], process.env);
  if (result.ok) return;
  throw nlFailure(
    "refused",
    `this login cannot reboot the machine: ${result.error}`,
    `it must be root, or be allowed sudo ${command.join(" ")} without a password`,
  );
}
