import { expect, test } from "bun:test";
import { overrideLimits } from "../../../engine/model/limits.ts";
import { CARRIED_VALUE } from "../../../engine/schedules/state/runs/carried-value.ts";
import { RUN_HISTORY } from "../../../engine/schedules/state/runs/run-history.ts";
import { SCHEDULED_RUN } from "../../../engine/schedules/state/runs/scheduled-run.ts";
import { runsTier } from "../../support/tier.ts";
import { runHistory } from "./history.ts";
import { noLoss } from "./invariants/no-loss.ts";
import { randomSetup } from "./setup.ts";
import type { Invariant, World } from "./world.ts";

const SEEDS = runsTier("ci") ? 60 : 2;

/** No user can see a leak, so this check reads the state. */
function storedValues({ cluster }: World): Invariant {
  /** The id of a cursor that was unset has never had a value. */
  const stored = new Set<string>();
  return {
    observe() {
      const { state } = cluster.nl;
      const referred = new Set<string>();
      const records = [
        ...state.records(SCHEDULED_RUN).values(),
        ...state.records(RUN_HISTORY).values(),
      ];
      JSON.stringify(records, (key, value) => {
        if (/^(received|result|stored|value)Id$/.test(key)) referred.add(value);
        return value;
      });
      const values = [...state.records(CARRIED_VALUE).values()];
      for (const { id } of values) stored.add(id);
      const unused = values.filter(
        ({ id, jobId }) => !referred.delete(id) && (jobId === "" || !state.jobs.has(jobId)),
      );
      const deleted = [...referred.intersection(stored)];
      expect({ unused, deleted }).toEqual({ unused: [], deleted: [] });
    },
  };
}

test("while records expire, a value is stored exactly as long as a job or a record refers to it", async () => {
  using _ = overrideLimits({ runRecords: 4 });

  for (let seed = 1; seed <= SEEDS; seed++) {
    if (!randomSetup(seed).graph.carries) continue;
    const failure = await runHistory(seed, { invariants: [storedValues, noLoss] });
    if (failure !== null) throw new Error(failure.text);
  }
});
