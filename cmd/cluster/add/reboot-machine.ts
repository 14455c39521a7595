import { existsSync } from "node:fs";
import { err, type Result } from "../../../engine/lib/result.ts";
import { nlFailure } from "../../cli/nl-failure.ts";
import { runTool } from "../../cli/process/run-tool.ts";
import type { World } from "../../cli/world.ts";
import type { Requests } from "./messages.ts";

export function rebootMachine({ isCheck }: Requests["reboot"]): void {
  const command = existsSync("/run/systemd/system") ? ["systemctl", "reboot"] : ["reboot"];
  const isRoot = process.getuid?.() === 0;
  if (isRoot && isCheck) return;
  const result = isCheck
    ? checkSudo(command, process.env)
    : runTool(isRoot ? command : ["sudo", "-n", ...command], process.env);
  if (result.ok) return;
  throw nlFailure(
    "refused",
    `this login cannot reboot the machine: ${result.error}`,
    `it must be root, or be allowed sudo ${command.join(" ")} without a password`,
  );
}

/**
 * sudo also lists a command that needs a password. From version 1.9.15, the long listing has the
 * matching rule with its options. With an earlier one, only the reboot itself shows the difference.
 */
export function checkSudo(command: readonly string[], env: World["env"]): Result<string, string> {
  const rule = runTool(["sudo", "-n", "-ll", ...command], env);
  if (!rule.ok || !rule.value.includes("Matched:") || rule.value.includes("!authenticate"))
    return rule;
  const defaults = runTool(["sudo", "-n", "-l"], env);
  return defaults.ok && defaults.value.includes("!authenticate")
    ? rule
    : err("sudo requires a password");
}
