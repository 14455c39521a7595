import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { cleanLine } from "../../../engine/lib/text/clean-text.ts";

/** Always three lines, so that the line numbers in an error hold when it replaces the header. */
type Header = readonly [string, string, string];

const HEADER_LINES = /^(?:# nl:.*\r?\n)*/;

/** A definition in a private temporary directory, because it may contain credentials. */
export class EditedFile {
  readonly path: string;
  readonly #original: string;

  constructor(name: string, header: Header, body: string) {
    this.path = join(mkdtempSync(join(tmpdir(), "nl-edit-")), `${name}.yaml`);
    this.#original = body;
    this.#write(header, body);
  }

  /** The bytes as the editor has saved them, without the header. */
  get body(): string {
    return readFileSync(this.path, "latin1").replace(HEADER_LINES, "");
  }

  get isChanged(): boolean {
    return this.body !== Buffer.from(this.#original).toString("latin1");
  }

  setHeader(header: Header): void {
    this.#write(header, Buffer.from(this.body, "latin1"));
  }

  remove(): void {
    rmSync(dirname(this.path), { recursive: true, force: true });
  }

  #write(header: Header, body: string | Buffer): void {
    const comments = header.map((line) => `${`# nl: ${cleanLine(line)}`.trimEnd()}\n`).join("");
    writeFileSync(this.path, Buffer.concat([Buffer.from(comments), Buffer.from(body)]));
  }
}
