import { describe, setDefaultTimeout } from "bun:test";
import { TEST_MILLIS } from "./harness/lab.ts";
import { EARLIER_RELEASES } from "./harness/old-build.ts";
import { testUpgradeFrom } from "./harness/releases/upgrade-tests.ts";

setDefaultTimeout(TEST_MILLIS);

describe.each([...EARLIER_RELEASES])("a cluster at feature level $featureLevel", (release) =>
  testUpgradeFrom(release),
);
