import { mapping } from "../../../engine/documents/flows/each-job.ts";
import { UsageError } from "../../cli/usage-error.ts";
import { withChange } from "../../jobs/rerun.ts";
import { rejection } from "../../jobs/submit/spec-values.ts";
import { errorIn } from "./as-schedules.ts";
import type { Fields } from "./read-crontab.ts";

type Changes = {
  /** The fields that `--set` names. */
  readonly given: Fields;
  /** Sets them on an entry. */
  readonly complete: (fields: Fields) => Fields;
};

/** Reads and validates the values of the import's `--set`. */
export function readChanges(changes: readonly string[], isHere: boolean): Changes {
  const given = changes.reduce(withChange, {});
  if ("here" in given) {
    throw new UsageError("--set here would also apply to other users' entries", "use --here");
  }
  const replaced = replacedRules(given);
  const complete = (fields: Fields): Fields => {
    const kept = Object.entries(fields).filter(([name]) => !replaced.includes(name));
    return changes.reduce(withChange, Object.fromEntries(kept));
  };
  const errorWith = (fields: Fields) =>
    errorIn("sample", complete({ cron: "@daily", run: "true", ...fields }));
  const error = errorWith({ driver: "process" });
  // Some fields require `here`, and others suit only the entries of other users.
  const reported = error !== null && isHere ? errorWith({ here: "/" }) : error;
  if (reported !== null) throw rejection(reported);
  return { complete, given };
}

/** The rules of cron that would contradict these fields. */
function replacedRules(given: Fields): readonly string[] {
  const names = Object.keys({ ...given, ...mapping(given["resources"]) });
  const has = (...fields: readonly string[]): boolean => fields.some((one) => names.includes(one));
  return [
    ...(has("retries", "on_lost", "memory_max") ? ["once"] : []),
    ...(has("catch_up", "carry") ? ["overlap"] : []),
    ...(has("reserve", "gpus") ? ["oversubscribe"] : []),
  ];
}
