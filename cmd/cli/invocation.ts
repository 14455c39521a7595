import { UsageError } from "./usage-error.ts";

export type FlagValue = string | boolean | readonly string[];

/** The parsed and checked arguments of one command. */
export class Invocation {
  readonly positionals: readonly string[];
  /** The job's command and its arguments. */
  readonly command: readonly string[];
  readonly #flags: ReadonlyMap<string, FlagValue>;

  constructor(parsed: {
    readonly flags: ReadonlyMap<string, FlagValue>;
    readonly positionals: readonly string[];
    readonly command: readonly string[];
  }) {
    this.#flags = parsed.flags;
    this.positionals = parsed.positionals;
    this.command = parsed.command;
  }

  /** Returns a copy with these flags added or replaced. */
  with(flags: ReadonlyMap<string, FlagValue>): Invocation {
    const { positionals, command } = this;
    return new Invocation({ flags: new Map([...this.#flags, ...flags]), positionals, command });
  }

  withPositionals(positionals: readonly string[]): Invocation {
    return new Invocation({ flags: this.#flags, positionals, command: this.command });
  }

  withCommand(command: readonly string[]): Invocation {
    return new Invocation({ flags: this.#flags, positionals: this.positionals, command });
  }

  /** Returns a copy without this flag. */
  without(name: string): Invocation {
    const { positionals, command } = this;
    const flags = new Map([...this.#flags].filter(([given]) => given !== name));
    return new Invocation({ flags, positionals, command });
  }

  text(name: string): string | null {
    const value = this.#flags.get(name);
    return typeof value === "string" ? value : null;
  }

  /** The value of a flag without which the command cannot run. */
  required(name: string, hint: string): string {
    const text = this.text(name);
    if (text === null) throw new UsageError(`--${name} is missing`, hint);
    return text;
  }

  isGiven(name: string): boolean {
    return this.#flags.has(name);
  }

  isSet(name: string): boolean {
    return this.#flags.get(name) === true;
  }

  /** True, false, or null when the flag was not given. */
  toggle(name: string): boolean | null {
    const value = this.#flags.get(name);
    return typeof value === "boolean" ? value : null;
  }

  list(name: string): readonly string[] {
    const value = this.#flags.get(name);
    return Array.isArray(value) ? value : [];
  }

  /** A whole number within [min, max]; null when the flag was not given. */
  integer(name: string, min: number, max: number): number | null {
    const text = this.text(name);
    if (text === null) return null;
    const value = /^\d{1,16}$/.test(text) ? Number(text) : Number.NaN;
    if (!(value >= min && value <= max)) {
      throw new UsageError(`--${name} must be an integer from ${min} to ${max}, not "${text}"`);
    }
    return value;
  }

  /** The argument of a command that takes exactly one. */
  first(): string {
    const [first] = this.positionals;
    if (first === undefined) throw new UsageError("missing argument");
    return first;
  }
}
