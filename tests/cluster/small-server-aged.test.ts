import { describe, test } from "bun:test";
import { join } from "node:path";
import { isMissing } from "../support/requirements.ts";
import { until } from "./harness/until.ts";
import { AGED_STATES, saveSnapshot } from "./small-server/aged-states.ts";
import { LIMIT_MILLIS, SmallServer } from "./small-server/server.ts";
import { expectAnswers, withLab } from "./small-server/survival.ts";

/** The last of the missed times runs at once. */
async function resumeSchedules(server: SmallServer): Promise<void> {
  await server.nl("snapshot", "resume", join(server.cluster.root, "resume.json"));
  await until("a schedule has run", async () => {
    const ids = await server.nl(
      "ps",
      "--state",
      "completed",
      "--since",
      "1m",
      "--limit",
      "1",
      "-q",
    );
    return ids !== "";
  });
}

describe.skipIf(isMissing("root", "sandbox"))("a server with 512 MiB", () => {
  test.each(Object.entries(AGED_STATES))(
    "goes on after %s",
    (name, build) =>
      withLab(async (lab) => {
        const aged = build();
        console.log(`${name}: ${Math.round(100 * aged.used)}% of the budget`);
        await saveSnapshot(aged, lab.path("aged.snap"));
        await using server = await SmallServer.start(lab, lab.path("aged.snap"));

        await server.nl("cluster", "confirm-budget");
        if (aged.state.upward.schedules(aged.state).size > 0) await resumeSchedules(server);
        // More than the budget has left, so that the server has to delete.
        await server.nl(
          "wait",
          await server.nl("submit", "--array", "5000", "--", "echo", "hello"),
        );

        await expectAnswers(server, name);
        await server.restart();
        await expectAnswers(server, `${name}, restarted`);
      }),
    LIMIT_MILLIS,
  );
});
