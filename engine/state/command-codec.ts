import * as wire from "../../proto/gen/nl/v1/command.ts";
import { toBytes } from "../lib/bytes/to-bytes.ts";
import { err, ok, type Result } from "../lib/result.ts";
import { FEATURE_LEVEL } from "../model/feature-level.ts";
import type { UnixMillis } from "../model/ids.ts";
import type { Command, CommandBody } from "./command.ts";
import { type AnyLogCommand, COMMANDS, declarationOf } from "./command-table.ts";

export type CommandDecodeError =
  | { readonly kind: "level"; readonly level: number }
  | { readonly kind: "unknown"; readonly detail: string };

export function encodeCommand(command: Command): Uint8Array {
  const { level, at, principal, by, body } = command;
  return toBytes(wire.Command, { level, at, principal, by, kind: toWire(body) });
}

/** Rejects unknown commands and enum values: applying a partly understood command would diverge. */
export function decodeCommand(bytes: Uint8Array): Result<Command, CommandDecodeError> {
  try {
    const message = wire.Command.decode(bytes);
    if (message.level > FEATURE_LEVEL) return err({ kind: "level", level: message.level });
    return ok({
      level: message.level,
      at: message.at as UnixMillis,
      principal: message.principal,
      ...(message.by !== undefined && { by: message.by }),
      body: fromWire(message.kind),
    });
  } catch (cause) {
    return err({ kind: "unknown", detail: cause instanceof Error ? cause.message : "unreadable" });
  }
}

function toWire(body: CommandBody): wire.Command["kind"] {
  const { wireCase, encode } = declarationOf(body);
  return { $case: wireCase, value: encode?.(body) ?? body } as wire.Command["kind"];
}

function fromWire(kind: wire.Command["kind"]): CommandBody {
  if (kind === undefined) throw new Error("unknown command type");
  // The table's type guarantees that the row of a case accepts the message of that case.
  const row = COMMANDS[kind.$case] as AnyLogCommand;
  return row.decode?.(kind.value) ?? ({ kind: row.kind, ...kind.value } as CommandBody);
}
