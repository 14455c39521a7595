import type { Client } from "../../engine/client/client.ts";
import type { World } from "../cli/world.ts";
import { type Column, type Format, PrintedList, type Printing } from "../print/print.ts";

type Owned = { readonly principal: string };

type Options = {
  readonly format: Format;
  readonly world: World;
  /** Null for a stale read, which must not wait for a quorum. */
  readonly client: Pick<Client, "whoAmI"> | null;
};

const OWNER: Column<Owned> = {
  title: "OWNER",
  value: ({ principal }) => principal.replace(/^user\//, ""),
};

/**
 * A list of jobs whose table has the column OWNER, unless all of them are the caller's. If only a
 * later page needs the column, that page starts with a new header.
 */
export class OwnedList<Row extends Owned> {
  readonly #printing: Printing<Row>;
  readonly #options: Options;
  #list: PrintedList<Row>;
  #isDecided: boolean;
  #caller: string | undefined;

  constructor(printing: Printing<Row>, options: Options) {
    this.#printing = printing;
    this.#options = options;
    this.#list = new PrintedList(printing, options.format, options.world);
    this.#isDecided = options.format !== "table";
  }

  async add(rows: readonly Row[]): Promise<void> {
    if (!this.#isDecided && (await this.#hasForeign(rows))) {
      const { format, world } = this.#options;
      // Every column before WHY keeps its position, for scripts that split the lines.
      const columns = this.#printing.columns.flatMap((column) =>
        column.title === "WHY" ? [OWNER, column] : column,
      );
      this.#list = new PrintedList<Row>({ ...this.#printing, columns }, format, world);
      this.#isDecided = true;
    }
    this.#list.add(rows);
  }

  end(): void {
    this.#list.end();
  }

  async #hasForeign(rows: readonly Row[]): Promise<boolean> {
    const [first] = rows;
    if (first === undefined) return false;
    if (this.#caller === undefined) {
      const identity = await this.#options.client?.whoAmI();
      this.#caller = identity?.ok ? `user/${identity.value.user}` : first.principal;
    }
    return rows.some(({ principal }) => principal !== this.#caller);
  }
}
