import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

const DIRECTORY = join(import.meta.dir, "../../../proto/nl/v1");

type Field = { readonly type: string; readonly name: string };

/**
 * The text fields of every request, read from the proto files: by operation (`Jobs.SubmitJob`), the
 * path of each field (`spec.after.job`).
 */
export function requestFields(): ReadonlyMap<string, readonly string[]> {
  const files = readdirSync(DIRECTORY).map((name) => readFileSync(join(DIRECTORY, name), "utf8"));
  const source = files.join("\n").replaceAll(/\/\/.*/g, "");
  const messages = new Map<string, readonly Field[]>();
  for (const [, message = "", body = ""] of source.matchAll(/^message (\w+) \{(\}|.*?^\})/gms)) {
    const fields = [...body.matchAll(/(\w+) (\w+) = \d+/g)];
    messages.set(
      message,
      fields.map(([, type = "", name = ""]) => ({ type, name })),
    );
  }
  const pathsOf = (message: string): readonly string[] =>
    (messages.get(message) ?? []).flatMap(({ type, name }) =>
      type === "string" ? [name] : pathsOf(type).map((path) => `${name}.${path}`),
    );
  const operations = new Map<string, readonly string[]>();
  for (const [, service, body = ""] of source.matchAll(/^service (\w+) \{(.*?)^\}/gms)) {
    for (const [, call, request = ""] of body.matchAll(/rpc (\w+)\((?:stream )?(\w+)\)/g)) {
      operations.set(`${service}.${call}`, pathsOf(request));
    }
  }
  return operations;
}
