import { stringify } from "yaml";
import { ITEM_BYTES_MAX } from "../../../../engine/model/job-fields/items-from.ts";
import {
  ARRAY_COUNT_MAX,
  COMMAND_BYTES_MAX,
  DEPENDENCIES_MAX,
  SPEC_BYTES_MAX,
  SPEC_FILES_BYTES_MAX,
} from "../../../../engine/model/job-spec.ts";
import { type Draw, seeded } from "../../../support/seeded.ts";

/**
 * Documents whose sizes and counts are near nl's limits, made of text that is costly to parse or to
 * expand. Their jobs do nothing: each command is `true`, and each script starts with `exit`.
 */

export type LimitDocument = {
  readonly kind: "job" | "flow" | "schedule";
  readonly text: string;
  /** The template `TEMPLATE_NAME`, which must be stored first. */
  readonly template: string | null;
};

type Fields = Record<string, unknown>;

export const TEMPLATE_NAME = "generated";

const DOCUMENT_BYTES = 256 * 1024;
const TEMPLATE_BYTES = 64 * 1024;

/** For a job that no node may be able to run. */
const NO_WAIT = { pending_timeout: "1s" };

const TEXTS = ["a", "é", "1", "1.", " ", "\n", "\\", '"', "/", "a/", "../", "*", "{a,b}", "${p0}"];
const ITEM_PLACEHOLDERS = ["{}", "{/}", "{//}", "{/.}", "{#}", "{", "{="];
const WORDS = ["su", "sh", "ssh", "python3", "env", "flock", "-c", "--", "{}", "${p0}", "$x"];
const SHELL_TEXTS = [
  ...[
    "a",
    "a ",
    ";",
    "${p0}",
    "${p0} ",
    "'${p0}'",
    "$x",
    "$x ",
    "sh ",
    "sh -c ",
    "su ",
    "eval $x;",
  ],
  ...["$(", "(", "((", "`", "`a`", '"', "$'", "${x:", "${x[", "$[", "a[", "$x|", "};", "($x)"],
  ...[">a ", "$x>a;a;", "xargs -I ", "[[ ", "\\", "case ", "x=$x;", "watch $x "],
];
const RAW_TEXTS = [
  ...[
    '"',
    '\\"',
    '"\\',
    "/*",
    "//",
    ",",
    ", ",
    " ",
    "\n",
    "[",
    "{",
    "}",
    "- ",
    "a: ",
    "a:\n ",
    "'",
  ],
  ...["#", "&a ", "*a ", "? ", "1", "\\", "\r", "\t", "|\n", "a\n", " a\n"],
];

export function limitDocument(seed: number): LimitDocument {
  const generator = new DocumentGenerator(seeded(seed));
  return generator.document((["job", "flow", "schedule"] as const)[seed % 3] ?? "job");
}

class DocumentGenerator {
  readonly #draw: Draw;

  constructor(draw: Draw) {
    this.#draw = draw;
  }

  document(kind: LimitDocument["kind"]): LimitDocument {
    if (this.#draw(8) === 0) return { kind, text: this.#malformed(), template: null };
    const template = this.#draw(3) === 0 ? this.#template(kind) : null;
    const typed = {
      type: TEMPLATE_NAME,
      parameters: { p0: this.#value(this.#pick([9, 9, 60_000])) },
    };
    const step = (bytes: number): Fields => (template === null ? this.#job(bytes) : typed);
    const isSingle = kind === "job" || template?.["jobs"] !== undefined;
    const fields = isSingle ? step(DOCUMENT_BYTES) : this.#flow(DOCUMENT_BYTES, step);
    return {
      kind,
      text: this.#format(kind === "schedule" ? { ...this.#timing(), ...fields } : fields),
      template: template && JSON.stringify(template),
    };
  }

  #template(kind: LimitDocument["kind"]): Fields {
    const bytes = TEMPLATE_BYTES - 4096;
    const isFlow = kind !== "job" && this.#draw(3) === 0;
    const body = isFlow ? this.#flow(bytes, (each) => this.#job(each)) : this.#job(bytes);
    const isRequired = this.#draw(3) === 0;
    return { ...body, parameters: isRequired ? [{ name: "p0" }] : this.#parameters(1024) };
  }

  #flow(bytes: number, step: (bytes: number) => Fields): Fields {
    const count = this.#pick([1, 2, 4, 4, 7, 30, this.#near(100), this.#near(256), 5000]);
    const shape = this.#pick(["own", "own", "defaults", "overridden"]);
    const copies = this.#pick([1, 2, 2, 1000]);
    const shared = step(Math.min(bytes / 2, (bytes * (shape === "own" ? 0.8 : copies)) / count));
    const { run } = shared;
    const own = (at: number): Fields => {
      if (shape !== "own") return shape === "defaults" ? {} : { run: "exit" };
      return typeof run === "string" ? { ...shared, run: `#${at}\n${run}` } : shared;
    };
    const width = this.#pick([0, 0, 1, Math.min(DEPENDENCIES_MAX, bytes / count / 8)]);
    const names = this.#list(count, (at) => `s${at}`);
    const after = (at: number): Fields =>
      at === 0 || width < 1 ? {} : { after: names.slice(Math.max(0, at - Math.floor(width)), at) };
    return {
      ...(this.#draw(4) > 0 && { parameters: this.#parameters(this.#pick([64, 64, bytes / 4])) }),
      ...(shape !== "own" && { defaults: shared }),
      jobs: Object.fromEntries(names.map((name, at) => [name, { ...own(at), ...after(at) }])),
    };
  }

  #parameters(bytes: number): readonly Fields[] {
    const count = this.#pick([1, 1, 64, this.#near(64)]);
    const type = this.#pick(["string", "string", "string", "string", "number", "json"]);
    const value = type === "string" ? this.#value(bytes / count) : this.#number(bytes / count);
    return this.#list(Math.max(1, count), (at) => ({ name: `p${at}`, type, default: value }));
  }

  #timing(): Fields {
    const cron = `${"1,".repeat(this.#pick([0, 0, 0, 100, 50_000]))}2 0 29 2 *`;
    return {
      paused: true,
      accept: "empty-sandbox",
      ...this.#pick([{ every: "1h" }, { cron }, { cron, jitter: "1s" }]),
    };
  }

  #job(bytes: number): Fields {
    const hasLargeProgram = this.#draw(3) > 0;
    const program = hasLargeProgram ? this.#program(bytes) : { command: ["true"] };
    return { ...(hasLargeProgram && this.#draw(3) > 0 ? {} : this.#field(bytes)), ...program };
  }

  #program(bytes: number): Fields {
    const size = this.#near(Math.min(bytes, COMMAND_BYTES_MAX) - 16);
    const mapped = (command: readonly string[]): Fields => ({
      command: ["true", ...command],
      array: { items: this.#items(bytes / 2), placeholders: true },
    });
    const placeholder = this.#pick(ITEM_PLACEHOLDERS);
    const option = `-${this.#pick(["c", "s", "l", "e", "1"]).repeat(size)}!`;
    return this.#pick<() => Fields>([
      () => ({ run: this.#script(size) }),
      () => ({ run: this.#script(size) }),
      () => ({ command: ["sh", "-c", this.#script(size)] }),
      () => ({ command: ["true", ...this.#words(size)] }),
      () => ({ command: ["true", this.#pick(WORDS), option, "${p0}"] }),
      () => mapped([...this.#words(size), "{}"]),
      () => mapped([repeated(placeholder, this.#pick([4, 200, size]))]),
      () => mapped(this.#list(this.#pick([30, size / 5]), () => placeholder)),
    ])();
  }

  #script(size: number): string {
    const all = this.#list(this.#pick([1, 64]), (at) => `\${p${at}}`).join("");
    const start = `exit\nx=${all}\n`;
    const length = Math.max(0, size - start.length);
    const [first, second] = [this.#pick(SHELL_TEXTS), this.#pick(SHELL_TEXTS)];
    const split = this.#pick([0, 0, 400, length / 2]);
    return `${start}${repeated(first, split)}${repeated(second, length - split)}`;
  }

  #words(size: number): readonly string[] {
    const pair = [this.#pick(WORDS), this.#pick(WORDS)];
    return this.#list(size / (pair.join("").length + 8), () => pair).flat();
  }

  #items(bytes: number): readonly (string | number)[] {
    if (this.#draw(4) === 0) return this.#list(this.#near(Math.min(bytes / 6, 18_000)), (at) => at);
    return [this.#text(this.#near(Math.min(bytes, ITEM_BYTES_MAX)))];
  }

  #field(bytes: number): Fields {
    const size = this.#near(Math.min(bytes, SPEC_BYTES_MAX - 1024));
    const many = <T>(limit: number, make: (at: number, text: string) => T): T[] => {
      const count = Math.min(this.#near(limit), size / 16);
      const text = this.#text(Math.min(size / count - 12, this.#pick([200, 1000, size])));
      return this.#list(count, (at) => make(at, text));
    };
    const named = (limit: number, prefix: string): Fields =>
      Object.fromEntries(many(limit, (at, text) => [`${prefix}${at}`, text]));
    const scalar = this.#pick(["name", "image", "timeout", "user", "workdir", "concurrency"]);
    return this.#pick<() => Fields>([
      () => ({ env: named(this.#pick([1, 1024]), "V") }),
      () => ({ labels: named(64, "l") }),
      () => ({ files: named(64, "/work/f") }),
      () => ({ stdin: this.#text(Math.min(size, this.#near(SPEC_FILES_BYTES_MAX))) }),
      () => ({ artifacts: many(this.#pick([1, 64, 8000]), (at, text) => `/tmp/${at}${text}`) }),
      () => ({ volumes: many(64, (at, text) => `v${at}:/m${at}/${text}`), ...NO_WAIT }),
      () => ({ entrypoint: ["true", ...this.#words(size)] }),
      () => ({ after: many(DEPENDENCIES_MAX, (at) => `s${at}`) }),
      () => ({ notify: many(8, () => ({ to: "command", when: "any", stderr: this.#near(50) })) }),
      () => ({ array: this.#near(ARRAY_COUNT_MAX) }),
      () => ({ array: { items: this.#items(bytes) } }),
      () => ({ array: { count: ARRAY_COUNT_MAX, only: many(ARRAY_COUNT_MAX, (at) => at) } }),
      () => ({ retries: { count: 1, on_exit: many(20_000, (at) => 1 + (at % 255)) } }),
      () => ({ resources: { [this.#pick(["cpu", "memory"])]: this.#number(size) }, ...NO_WAIT }),
      () => ({ [scalar]: this.#draw(2) === 0 ? this.#text(size) : this.#number(size) }),
      () => ({ [this.#text(size)]: 1 }),
      () => ({ timeout: "${p0}", start_timeout: "${p0}s", priority: "${p0}" }),
    ])();
  }

  #malformed(): string {
    if (this.#draw(4) === 0) {
      const level = (at: number): string => `a${at + 1}: &a${at + 1} [${`*a${at},`.repeat(9)}]`;
      return ["run: &a0 exit", ...this.#list(this.#pick([3, 9, 30]), level)].join("\n");
    }
    const start = this.#pick([
      "",
      "{",
      '{"run": "',
      '{"run": "exit"}',
      "name: ",
      'name: "',
      "a: |\n",
    ]);
    const size = this.#near(this.#pick([20_000, DOCUMENT_BYTES - 32]));
    return `${start}${repeated(this.#pick(RAW_TEXTS), size)}${this.#pick(["", "x", "}"])}`;
  }

  #format(fields: Fields): string {
    const json = JSON.stringify(fields);
    const format = json.length > 2 * DOCUMENT_BYTES ? 0 : this.#draw(6);
    if (format === 4) return `// A comment.\n${json}`;
    return format === 5 ? stringify(fields, { aliasDuplicateObjects: false, lineWidth: 0 }) : json;
  }

  #value(bytes: number): string {
    return this.#text(this.#near(bytes));
  }

  #number(bytes: number): string {
    return `${repeated("1", Math.max(1, this.#near(bytes)))}${this.#pick(["", "", "!"])}`;
  }

  #text(bytes: number): string {
    return repeated(this.#draw(2) === 0 ? "a" : this.#pick(TEXTS), bytes);
  }

  /** Mostly within the limit, because a document that is too large is rejected first. */
  #near(limit: number): number {
    const sizes = [limit / 8, limit / 2, limit * 0.9, limit * 0.9, limit - 1, limit, limit + 1];
    return Math.max(0, Math.floor(this.#pick(sizes)));
  }

  #list<T>(count: number, make: (at: number) => T): T[] {
    return Array.from({ length: Math.floor(count) }, (_, at) => make(at));
  }

  #pick<T>(choices: readonly T[]): T {
    return choices[this.#draw(choices.length)] as T;
  }
}

const repeated = (text: string, bytes: number): string =>
  text.repeat(Math.max(0, Math.floor(bytes / Buffer.byteLength(text))));
