import { describe, test } from "bun:test";
import { isMissing } from "../support/requirements.ts";
import { LIMIT_MILLIS } from "./small-server/server.ts";
import { expectSurvival } from "./small-server/survival.ts";
import { TABLE_LOADS } from "./small-server/table-loads.ts";

describe.skipIf(isMissing("root", "sandbox"))("a server with 512 MiB", () => {
  test.each(Object.entries(TABLE_LOADS))("survives %s", expectSurvival, LIMIT_MILLIS);
});
