import type { Node } from "../../../proto/gen/nl/v1/nodes.ts";

/** Readers have received different rows for the node. */
const MIXED = "";

/** The node statuses that readers have. They also change without a fact, as the leader hears of it. */
export class SentStatuses {
  readonly #sent = new Map<string, string>();

  /** Some readers are being sent this row. */
  onSent(row: Node): void {
    const signature = signatureOf(row);
    this.#sent.set(row.id, (this.#sent.get(row.id) ?? signature) === signature ? signature : MIXED);
  }

  /** The rows that some reader lacks. The caller sends them to all readers. */
  takeChanged(rows: readonly Node[]): readonly Node[] {
    const changed = rows.filter((row) => this.#sent.get(row.id) !== signatureOf(row));
    this.#sent.clear();
    for (const row of rows) this.onSent(row);
    return changed;
  }
}

const signatureOf = ({ status, statusCause, liveness, lowDisk }: Node): string =>
  `${status} ${liveness} ${lowDisk} ${statusCause}`;
