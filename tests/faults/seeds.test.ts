import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { Lab } from "../cluster/harness/lab.ts";
import { isInHistory, LAST_RELEASE, oldBuild } from "../cluster/harness/old-build.ts";
import { installBinary } from "../cluster/harness/program.ts";
import { isMissing } from "../support/requirements.ts";
import { FAULT_SECONDS, launch } from "./launch.ts";

const hasOldRelease = await isInHistory(LAST_RELEASE);
/** An odd seed starts on the last release, which is built from the git history. */
const SEED = hasOldRelease ? 1 : 2;
/** Longer than the limit that a run sets itself, so that a failure always keeps its evidence. */
const SEED_MILLIS = 1_200_000;

describe.skipIf(isMissing("root", "ip", "nft", "mkfs"))("the guarantees hold", () => {
  let lab: Lab;
  let oldProgram = "";

  beforeAll(async () => {
    lab = new Lab();
    await installBinary(lab.path("nl"));
    if (hasOldRelease) [oldProgram = ""] = await oldBuild(lab, LAST_RELEASE);
  }, SEED_MILLIS);

  afterAll(() => lab.close(), SEED_MILLIS);

  test(
    `under the faults of seed ${SEED}`,
    async () => {
      const programs = { program: lab.path("nl"), oldProgram };
      const output: string[] = [];

      const run = { kind: "faults", seed: SEED, seconds: FAULT_SECONDS, ...programs } as const;
      const hasPassed = await launch(run, (text) => output.push(text));

      expect(hasPassed, output.join("")).toBe(true);
    },
    SEED_MILLIS,
  );
});
