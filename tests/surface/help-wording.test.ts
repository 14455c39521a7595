import { expect, test } from "bun:test";
import { listCommands } from "./command-tree.ts";

/** Add a verb when a new command needs one. */
const VERBS = new Set(
  `Add Approve Back Cancel Check Convert Copy Create Delete Disable Drain Edit Enable Explain Hold Install Issue
  Kill List Log Manage Monitor Name Pause Print Promote Read Recover Reject Release Reload Remove Rerun
  Restore Resume Retry Revoke Rotate Run Save Send Set Show Start Stop Submit Transfer Undo Validate
  Restart Upgrade Verify Wait`.split(/\s+/),
);

/** Retired wording, with the term to use instead. */
const RETIRED: readonly (readonly [RegExp, string])[] = [
  [/(?<!--)\bfolders?\b/i, "directory"],
  [/\broom\b/i, "capacity, free space"],
  [/\b(is|are|not) over\b/i, "finished"],
  [/\bonly works?\b/i, "worker node"],
  [/\bnotices?\b/i, "notification, webhook"],
  [/\bpatience\b/i, "timeout"],
  [/(?<!--)\bauthority\b/i, "CA"],
  [/\brefus(e|es|ed|al)\b/i, "reject"],
  [/\b(who|whom|whoever|somebody|everybody)\b/i, "user, caller, node"],
  [/\b(say|says|said|tell|tells|told)\b/i, "specify, print, notify"],
  [/\b(go|goes) on\b/i, "continue, keep running"],
  [/\bfor good\b/i, "permanently"],
  [/\bso (many|much|long)\b/i, "maximum, number of"],
  [/\b(place|piece|beside|goods|mends?|upkeep)\b/i, "the specific term"],
];

const commands = (await listCommands()).filter(({ path }) => path !== "nl");

test("every command summary starts with an imperative verb", () => {
  const wrong = commands.filter(({ summary }) => !VERBS.has(summary.split(/[ ,]/)[0] ?? ""));

  expect(commands.length).toBeGreaterThan(100);
  expect(wrong.map(({ path, summary }) => `${path}: ${summary}`)).toEqual([]);
});

test("no summary or flag description uses a retired word", () => {
  const texts = commands.flatMap(({ path, summary, args }) => [
    { where: path, text: summary },
    ...Object.entries(args).map(([name, { description }]) => ({
      where: `${path} --${name}`,
      text: description ?? "",
    })),
  ]);

  const found = texts.flatMap(({ where, text }) =>
    RETIRED.filter(([word]) => word.test(text)).map(([, term]) => `${where}: ${text} (${term})`),
  );

  expect(found).toEqual([]);
});
