import { orNull } from "../../engine/lib/result.ts";
import { asTyped } from "../cli/program-name.ts";
import type { World } from "../cli/world.ts";
import { readCronLines } from "../up/at-boot/cron-line.ts";
import { adoptionDirectory, readAdoption } from "./adoption.ts";
import { prefixOf } from "./prefix.ts";

/**
 * Names the adopted lines that the local cluster or node in `runner` runs. `when` completes
 * "do not run".
 */
export function noteStoppedLines(runner: string, when: string, world: World): void {
  const adoption = orNull(() => readAdoption(adoptionDirectory(world.env)));
  if (adoption?.runner !== runner) return;
  const text = readCronLines(world.env);
  const prefixes = text.ok ? new Set(text.value.map(prefixOf)) : null;
  const names = Object.entries(adoption.lines)
    .filter(([, { prefix }]) => prefixes?.has(prefix) ?? true)
    .map(([name]) => name);
  if (names.length === 0) return;
  world.err(`! these lines of your crontab do not run ${when}: ${names.join(", ")}\n`);
  world.err(asTyped("  to give them back to cron: nl crontab release\n", world.env));
}
