import { err, ok, type Result } from "./result.ts";

/** The names and all that they need, each after what it needs. The error is a cycle. */
export function orderByNeeds(
  names: Iterable<string>,
  needs: (name: string) => readonly string[] | undefined,
): Result<readonly string[], readonly string[]> {
  const ordered = new Set<string>();
  const path: string[] = [];
  const entered = new Set<string>();
  const visit = (name: string): boolean => {
    if (ordered.has(name)) return true;
    const isCycle = entered.has(name);
    entered.add(name);
    path.push(name);
    if (isCycle || !(needs(name) ?? []).every(visit)) return false;
    path.pop();
    ordered.add(name);
    return true;
  };
  if ([...names].every(visit)) return ok([...ordered]);
  return err(path.slice(path.indexOf(path.at(-1) ?? "")));
}
