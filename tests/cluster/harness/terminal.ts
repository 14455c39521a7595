import type { Lab } from "./lab.ts";
import { until } from "./until.ts";

const DEFAULT_SIZE = { columns: 80, rows: 24 };

/** An interactive shell, 80×24 by default, in a tmux server that belongs to the lab. */
export class Terminal {
  readonly #socket: string;

  private constructor(lab: Lab) {
    this.#socket = lab.path("tmux.sock");
  }

  static async open(
    lab: Lab,
    env: Readonly<Record<string, string>>,
    { columns, rows } = DEFAULT_SIZE,
  ): Promise<Terminal> {
    const terminal = new Terminal(lab);
    const size = ["-x", String(columns), "-y", String(rows)];
    const shell = "PS1='ready> ' exec sh -i";
    await terminal.#tmux(["-f", "/dev/null", "new-session", "-d", ...size, shell], {
      ...lab.env,
      ...env,
    });
    await terminal.untilShows(/^ready>/m);
    return terminal;
  }

  /** The visible lines. */
  async screen(): Promise<string> {
    return this.#tmux(["capture-pane", "-p"]);
  }

  /** The visible lines with their SGR sequences and trailing spaces. */
  async coloredScreen(): Promise<string> {
    return this.#tmux(["capture-pane", "-p", "-e", "-N"]);
  }

  /** Whether a program is using the alternate screen. */
  async isAlternate(): Promise<boolean> {
    return (await this.#tmux(["display-message", "-p", "#{alternate_on}"])).trim() === "1";
  }

  async type(text: string): Promise<void> {
    await this.#tmux(["send-keys", "-l", text]);
  }

  /** A key by tmux's name for it: Enter, Escape, Tab … */
  async press(key: string): Promise<void> {
    await this.#tmux(["send-keys", key]);
  }

  async untilShows(pattern: RegExp, limitMillis?: number): Promise<string> {
    return until(
      `the screen shows ${pattern}`,
      async () => {
        const screen = await this.screen();
        if (pattern.test(screen)) return screen;
        throw new Error(`it shows\n${screen}`);
      },
      limitMillis,
    );
  }

  async #tmux(words: readonly string[], env?: Record<string, string>): Promise<string> {
    const child = Bun.spawn(["tmux", "-S", this.#socket, ...words], {
      env: env ?? { PATH: process.env["PATH"] ?? "" },
      stdout: "pipe",
      stderr: "pipe",
    });
    const [stdout, stderr, code] = await Promise.all([
      child.stdout.text(),
      child.stderr.text(),
      child.exited,
    ]);
    if (code !== 0) throw new Error(`tmux ${words.join(" ")}: ${stderr}`);
    return stdout;
  }
}
