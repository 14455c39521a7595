import { expect, test } from "bun:test";
import { objectStoreFlags } from "./object-store-flags.ts";

function settingsOf(flags: Record<string, string>) {
  return objectStoreFlags(flags);
}

test("object storage is off by default, and its URL loses a trailing slash", () => {
  expect(settingsOf({})).toBeNull();
  expect(settingsOf({ store: "s3://bucket/a/" })).toMatchObject({ url: "s3://bucket/a" });
});

test.each([
  [{ store: "s3://id:hunter2@bucket/a" }, "--store must have the form s3://bucket/prefix"],
  [{ store: "s3://bucket/../a" }, "--store must have the form s3://bucket/prefix"],
  [{ store: `s3://bucket/${"a".repeat(800)}` }, "--store must have the form s3://bucket/prefix"],
  [{ "backup-keep": "3" }, "--backup-keep requires --store"],
  [{ "backup-every": "0s" }, '--backup-every must be at least 1s, not "0s"'],
  [
    { "store-endpoint": "https://id:hunter2@host" },
    "--store-endpoint must be an http or https URL without credentials",
  ],
])("rejects %j", (flags, message) => {
  expect(() => settingsOf(flags)).toThrow(expect.objectContaining({ message }));
});
