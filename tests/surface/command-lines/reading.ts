import type { CommandDef } from "citty";
import { resolve } from "../../../cmd/cli/command.ts";
import type { Dispatch } from "../../../cmd/cli/dispatch.ts";
import type { FlagValue } from "../../../cmd/cli/invocation.ts";
import type { Declaration } from "./declaration.ts";

/** What a command line means. Hints are left out, because they may change. */
export type Reading =
  | {
      readonly kind: "run";
      readonly name: string;
      readonly flags: readonly (readonly [string, FlagValue])[];
      readonly positionals: readonly string[];
      readonly command: readonly string[];
    }
  | { readonly kind: "help"; readonly path: readonly string[] }
  | { readonly kind: "topic"; readonly name: string }
  | { readonly kind: "rejected"; readonly error: string };

export type Recording = {
  readonly declaration: Declaration;
  readonly lines: readonly { readonly words: readonly string[]; readonly reading: Reading }[];
};

export const readingOf = (dispatching: Promise<Dispatch>): Promise<Reading> =>
  dispatching.then(describe, (error: Error) => ({
    kind: "rejected",
    error: `${error.constructor.name}: ${error.message}`,
  }));

async function describe(found: Dispatch): Promise<Reading> {
  if (found.kind === "topic") return found;
  if (found.kind === "help") return { kind: "help", path: found.path };
  const { invocation } = found;
  const flags = Object.keys(found.command.args)
    .filter((name) => invocation.isGiven(name))
    .toSorted()
    .map((name): [string, FlagValue] => [
      name,
      invocation.text(name) ?? invocation.toggle(name) ?? invocation.list(name),
    ]);
  const { positionals, command } = invocation;
  return { kind: "run", name: await nameOf(found.command), flags, positionals, command };
}

const nameOf = async ({ meta = {} }: CommandDef): Promise<string> =>
  (await resolve(meta)).name ?? "";
