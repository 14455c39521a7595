import { COMPAT_CLIENTS, type CompatSettings } from "../../../engine/model/node/node-config.ts";
import { ROLES } from "../../../engine/security/identity.ts";
import type { Invocation } from "../../cli/invocation.ts";
import { UsageError } from "../../cli/usage-error.ts";

const KNOWN = COMPAT_CLIENTS.join(" or ");

export function compatFlags(invocation: Invocation): CompatSettings | null {
  const names = invocation.text("compat")?.split(",") ?? null;
  const plainPort = invocation.integer("compat-port", 1, 65_535);
  const given = invocation.text("compat-role");
  const role = ROLES.find((one) => one === (given ?? "submitter"));
  if (role === undefined) {
    throw new UsageError(`--compat-role: unknown role "${given}"`, `one of: ${ROLES.join(", ")}`);
  }
  const clients = COMPAT_CLIENTS.filter((known) => names?.includes(known));
  const unknown = names?.find((name) => !clients.some((known) => known === name));
  if (unknown !== undefined) {
    throw new UsageError(`--compat: unknown API "${unknown}"`, `--compat ${KNOWN}`);
  }
  if (names !== null) return { clients, plainPort, role };
  if (plainPort === null && given === null) return null;
  throw new UsageError("--compat-port and --compat-role require --compat", `--compat ${KNOWN}`);
}
