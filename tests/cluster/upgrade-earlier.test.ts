import { describe } from "bun:test";
import { EARLIER_RELEASES } from "./harness/old-build.ts";
import { testUpgradeFrom } from "./harness/releases/upgrade-tests.ts";

describe.each([...EARLIER_RELEASES])("a cluster at feature level $featureLevel", (release) =>
  testUpgradeFrom(release),
);
