import { expect, test } from "bun:test";
import { remedyHint } from "./remedy-hint.ts";

const local = { allow: ["plain"], settings: { NL_LABEL: "zone=a" } };

test.each([
  ["nl agent --allow root-user", "nl up --allow plain --allow root-user"],
  ["nl agent --label gpu=h100 --label disk=ssd", "NL_LABEL=zone=a,gpu=h100,disk=ssd nl up"],
  ["nl agent --folder /srv/my data", "NL_FOLDER='/srv/my data' nl up"],
])("under nl up, %p becomes a restart that keeps the saved settings", (remedy, restart) => {
  expect(remedyHint(remedy, local)).toBe(`to grant it: nl down && ${restart}`);
});
