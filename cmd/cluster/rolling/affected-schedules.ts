import type { Client } from "../../../engine/client/client.ts";
import { allOutcomeWarnings } from "../../../engine/documents/schedules/outcome-warnings.ts";
import { cleanLine } from "../../../engine/lib/clean-text.ts";
import { FLOWS_LEVEL, SUCCESS_LEVEL } from "../../../engine/model/feature-level.ts";
import { storedDefinitions } from "../../schedules/stored-definitions.ts";

/** Lines about the stored schedules whose runs are treated differently once `level` has risen. */
export async function affectedSchedules(client: Client, level: number): Promise<readonly string[]> {
  if (level < FLOWS_LEVEL || level >= SUCCESS_LEVEL) return [];
  const stored = await storedDefinitions(client);
  if (!stored.ok) {
    return [
      cleanLine(`cannot list the schedules that the upgrade affects: ${stored.error.message}`),
    ];
  }
  return allOutcomeWarnings(stored.value).map(
    (line) => `at level ${SUCCESS_LEVEL}, ${cleanLine(line)}`,
  );
}
