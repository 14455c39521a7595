import { scriptOf } from "../../../model/jobs/default-name.ts";
import { isSameWork } from "../../../state/access/is-same-work.ts";
import { decodeSpec, encodeSpec } from "../../../state/jobs/spec-codec.ts";

/** Whether a submission repeats the job that is stored under its id. */
export const isRepeatedWork = (known: Uint8Array, spec: Uint8Array): boolean =>
  isSameWork(known, spec) || isSameWork(known, withFormerScript(spec));

/**
 * The spec as 1.6.0 wrote the same submission, so that repeating that is no conflict. It differs for
 * `nl map --shell`, which lacked `-e`, and for what `literalCommand` rewrites.
 */
export function withFormerScript(bytes: Uint8Array): Uint8Array {
  const spec = decodeSpec(bytes);
  if (!spec.ok) return bytes;
  const { command, array } = spec.value;
  const script = command.at(-1) ?? "";
  const former = (words: readonly string[]): Uint8Array =>
    encodeSpec({ ...spec.value, command: [...words, script] });
  const start = command.slice(0, -1);
  if (start.join(" ") === "sh -e -c") return former(["sh", "-ec"]);
  const isScript = scriptOf(command) !== undefined || script.startsWith("#!");
  return array && isScript && start.at(-1) === "-ec" ? former(start.with(-1, "-c")) : bytes;
}
