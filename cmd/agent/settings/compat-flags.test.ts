import { expect, test } from "bun:test";
import { compatFlags } from "./compat-flags.ts";

const read = (flags: Readonly<Record<string, string>>) => compatFlags(flags);

test("compatibility APIs are opt-in, and without TLS only on --compat-port", () => {
  const [one, both] = [["nomad-lite"], ["nomad-lite", "conductor"]] as const;
  expect(read({})).toBeNull();
  expect(read({ compat: "nomad-lite" })).toEqual({
    clients: one,
    plainPort: null,
    role: "submitter",
  });
  expect(
    read({ compat: "conductor,nomad-lite", "compat-port": "50051", "compat-role": "viewer" }),
  ).toEqual({ clients: both, plainPort: 50_051, role: "viewer" });
});

test("rejects a port or role without --compat, and unknown API names", () => {
  expect(() => read({ "compat-port": "50051" })).toThrow("require --compat");
  expect(() => read({ compat: "nomad-lite,slurm" })).toThrow('--compat: unknown API "slurm"');
  expect(() => read({ compat: "nomad-lite", "compat-role": "root" })).toThrow("unknown role");
});
