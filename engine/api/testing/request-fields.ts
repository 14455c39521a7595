import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

const DIRECTORY = join(import.meta.dir, "../../../proto/nl/v1");

/** `fields` are those of a message, or the key and value of a `map`. */
export type Field = {
  readonly type: string;
  readonly name: string;
  readonly number: number;
  readonly fields: readonly Field[];
};

/** The fields of every request, read from the proto files, by operation (`Jobs.SubmitJob`). */
export function requestMessages(): ReadonlyMap<string, readonly Field[]> {
  const files = readdirSync(DIRECTORY).map((name) => readFileSync(join(DIRECTORY, name), "utf8"));
  const source = files.join("\n").replaceAll(/\/\/.*/g, "");
  const messages = new Map(
    source.matchAll(/^message (\w+) \{(\}|.*?^\})/gms).map(([, name, body]) => [name, body]),
  );
  const fieldsOf = (body = ""): readonly Field[] =>
    [...body.matchAll(/(\w+)(?:<(\w+), (\w+)>)? (\w+) = (\d+)/g)].map(
      ([, type = "", key, value, name = "", number]) => {
        const inner = type === "map" ? `${key} key = 1; ${value} value = 2` : messages.get(type);
        return { type, name, number: Number(number), fields: fieldsOf(inner) };
      },
    );
  const operations = new Map<string, readonly Field[]>();
  for (const [, service, body = ""] of source.matchAll(/^service (\w+) \{(.*?)^\}/gms)) {
    for (const [, call, request] of body.matchAll(/rpc (\w+)\((?:stream )?(\w+)\)/g)) {
      operations.set(`${service}.${call}`, fieldsOf(messages.get(request)));
    }
  }
  return operations;
}

/** By operation, the path of each text field (`spec.after.job`) that is not in a map. */
export function requestFields(): ReadonlyMap<string, readonly string[]> {
  const pathsOf = ({ type, name, fields }: Field): readonly string[] => {
    if (type === "map") return [];
    return type === "string" ? [name] : fields.flatMap(pathsOf).map((path) => `${name}.${path}`);
  };
  return new Map([...requestMessages()].map(([name, fields]) => [name, fields.flatMap(pathsOf)]));
}
