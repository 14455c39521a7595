import { expect, test } from "bun:test";
import { tmpdir } from "node:os";
import type { Client } from "../../engine/client/client.ts";
import { plainSpec } from "../../engine/documents/jobs/plain-spec.ts";
import { ok } from "../../engine/lib/result.ts";
import { specToMessage } from "../../engine/model/wire/spec-message.ts";
import type { UploadContext } from "../uploads/uploads.ts";
import { specOfType } from "./type-flags.ts";

function render(payload: string, err = (_text: string): void => {}) {
  const spec = specToMessage({ ...plainSpec(["cat"]), env: { NL_PARAM_guest: "ann" } });
  const client = { renderTemplate: () => ok({ spec, payloadPlace: "stdin" }) };
  const args = { jobCommand: [] };
  const context = { args, world: { err }, uploads: new Set() } as unknown as UploadContext;
  const typed = { name: "greet", parameters: {}, payload };
  return specOfType(client as unknown as Client, typed, context);
}

test("the name of an unreadable file is not sent as the payload", async () => {
  // Even root cannot open a socket as a file.
  const unix = `${tmpdir()}/nl payload ${process.pid}`;
  using _socket = Bun.listen({ unix, socket: { data: () => {} } });

  await expect(render(unix)).rejects.toThrow(`cannot read ${unix}`);
});

test.each(["events.ndjson", "data.parquet"])("the missing file %s is rejected", async (name) => {
  await expect(render(name)).rejects.toThrow(`file ${name} not found`);
});

test.each([
  ["Q3 sales.csv", 1],
  ["user.created", 1],
  ["echo hello", 0],
  ['{"file": "a.csv"}', 0],
])("%s is sent as text, with %d notes that it is not a file", async (text, count) => {
  const notes: string[] = [];

  await render(text, (note) => void notes.push(note));

  expect(notes).toHaveLength(count);
});

test("a payload that is too large to set its parameters is rejected", async () => {
  const payload = JSON.stringify({ guest: "x".repeat(70_000) });

  await expect(render(payload)).rejects.toThrow("cannot set parameters (guest)");
});
