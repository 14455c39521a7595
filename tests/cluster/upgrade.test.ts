import { describe, setDefaultTimeout } from "bun:test";
import { TEST_MILLIS } from "./harness/lab.ts";
import { LAST_RELEASE } from "./harness/old-build.ts";
import { testUpgradeFrom } from "./harness/releases/upgrade-tests.ts";

setDefaultTimeout(TEST_MILLIS);

describe("a cluster of the newest release", () => testUpgradeFrom(LAST_RELEASE));
