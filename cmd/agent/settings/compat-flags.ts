import { COMPAT_CLIENTS, type CompatSettings } from "../../../engine/model/node/node-config.ts";
import { ROLES } from "../../../engine/security/identity.ts";
import { integerValue } from "../../cli/args.ts";
import { UsageError } from "../../cli/usage-error.ts";
import type { SettingValues } from "./settings.ts";

const KNOWN = COMPAT_CLIENTS.join(" or ");

export function compatFlags(args: SettingValues): CompatSettings | null {
  const names = args.compat?.split(",") ?? null;
  const plainPort =
    integerValue("compat-port", args["compat-port"], { min: 1, max: 65_535 }) ?? null;
  const given = args["compat-role"];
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
  if (plainPort === null && given === undefined) return null;
  throw new UsageError("--compat-port and --compat-role require --compat", `--compat ${KNOWN}`);
}
