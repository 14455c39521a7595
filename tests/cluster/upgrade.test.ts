import { describe } from "bun:test";
import { LAST_RELEASE } from "./harness/old-build.ts";
import { testUpgradeFrom } from "./harness/releases/upgrade-tests.ts";

describe("a cluster of the newest release", () => testUpgradeFrom(LAST_RELEASE));
