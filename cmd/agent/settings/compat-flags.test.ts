import { expect, test } from "bun:test";
import { Invocation } from "../../cli/invocation.ts";
import { compatFlags } from "./compat-flags.ts";

const read = (flags: Readonly<Record<string, string>>) =>
  compatFlags(
    new Invocation({ flags: new Map(Object.entries(flags)), positionals: [], command: [] }),
  );

test("others' clients are served on demand, without TLS only where a port is named", () => {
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

test("a port or a role without its clients is refused, and so are names nobody knows", () => {
  expect(() => read({ "compat-port": "50051" })).toThrow("need --compat");
  expect(() => read({ compat: "nomad-lite,slurm" })).toThrow('--compat does not know "slurm"');
  expect(() => read({ compat: "nomad-lite", "compat-role": "root" })).toThrow("unknown role");
});
