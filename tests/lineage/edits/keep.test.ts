import { expect, test } from "bun:test";
import { removalEffects } from "../../../engine/schedules/api/edits/edit-effects.ts";
import { SCHEDULE } from "../../../engine/schedules/state/schedule.ts";
import { EditedCluster } from "./edited-cluster.ts";

const DAILY = { cron: "0 2 * * *" };

async function afterFiveRuns(fields: object): Promise<EditedCluster> {
  const nl = new EditedCluster();
  await nl.put("load", { ...DAILY, ...fields });
  nl.until("05T03");
  return nl;
}

test.each([
  [{ keep: 12 }, { keep: 3 }, ["expiring load 01T02 02T02"]],
  [{ keep: "90d" }, { keep: "4d" }, ["expiring load 01T02"]],
  [{}, { keep: 4 }, ["expiring load 01T02"]],
  [{ keep: 12 }, {}, ["expiring load 01T02 02T02"]],
  [{ keep: 12 }, { keep: "90d" }, []],
  [{ keep: 2 }, { keep: 3 }, []],
  [{ keep: 2 }, { keep: 2, description: "new" }, []],
  [{}, { description: "new" }, []],
])(
  "a change from %j to %j names the runs that it stops keeping",
  async (before, after, effects) => {
    const nl = await afterFiveRuns(before);

    expect(await nl.put("load", { ...DAILY, ...after })).toEqual(effects);
  },
);

test("a removal names the runs that keep retained", async () => {
  const { state } = await afterFiveRuns({ keep: 12 });

  const effects = [...state.records(SCHEDULE).values()].flatMap((one) =>
    removalEffects(state, one),
  );

  expect(effects).toMatchObject([{ kind: "expiring", instants: { length: 5 } }]);
});
