import { limitsOf } from "./limit-enforcement.ts";

type Registered = {
  readonly drivers: readonly string[];
  readonly labels: Readonly<Record<string, string>>;
};

/**
 * A server of release 1.6 takes any driver that it does not know for a sandbox, and would let every
 * user start work there. For placement and access, Landlock equals `plain` (ADR-0196).
 */
export const registeredDrivers = (usable: readonly string[]): readonly string[] =>
  usable.filter((name) => name !== "landlock");

/** All usable drivers of a node, best first. The label of Landlock's limits shows that it works. */
export function usableDrivers({ drivers, labels }: Registered): string[] {
  if (limitsOf(labels, "landlock") === undefined) return [...drivers];
  return drivers.flatMap((name) => (name === "plain" ? ["landlock", name] : name));
}
