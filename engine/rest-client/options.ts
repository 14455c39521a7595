import { NlError } from "./errors.ts";
import type { ConnectOptions, FlowOptions, LogOptions, MapOptions } from "./index.d.ts";

type CallName = keyof (MapOptions & FlowOptions & LogOptions);

const CONNECT_NAMES: Readonly<Record<keyof ConnectOptions, true>> = {
  url: true,
  token: true,
  ca: true,
  retryMillis: true,
  requestTimeoutMillis: true,
};

/** Those of all methods, because the types allow one object to be passed to several. */
const CALL_NAMES: Readonly<Record<CallName, true>> = {
  signal: true,
  idempotencyKey: true,
  check: true,
  maxParallel: true,
  parameters: true,
  follow: true,
  stream: true,
  attempt: true,
};

export const connectOptions = (given: ConnectOptions = {}) => known(given, CONNECT_NAMES);

export const callOptions = <T extends object>(given: T | undefined): Partial<T> =>
  known(given ?? {}, CALL_NAMES);

/** In JavaScript, a misspelled option would otherwise be ignored. */
function known<T extends object>(given: T, names: object): T {
  if (typeof given !== "object") throw new NlError("invalid_argument", "options must be an object");
  const unknown = Object.keys(given).find((name) => !Object.hasOwn(names, name));
  if (unknown === undefined) return given;
  const hint = `known options: ${Object.keys(names).join(", ")}`;
  throw new NlError("invalid_argument", `unknown option ${unknown}`, hint);
}
