import { ok } from "../../lib/result.ts";
import type { Holder } from "../../model/blobs/blob-id.ts";
import { type BlobOrders, type BlobReport, NO_ORDERS } from "../../model/blobs/blob-sync.ts";
import type { NlError } from "../../model/error-code.ts";
import type { Term } from "../../model/ids.ts";
import type { Done } from "../../platform/completion.ts";

/**
 * Keeps a holder's reports in order (ADR-0056). A report can arrive after its call has timed out,
 * or after a restart, and would then record copies that a later response has had removed.
 */
export class ReportTickets {
  readonly #term: Term;
  readonly #counts = new Map<Holder, number>();

  constructor(term: Term) {
    this.#term = term;
  }

  /** Calls `handle` if the report has its holder's ticket, and otherwise responds with that ticket. */
  admit(
    report: BlobReport,
    done: Done<BlobOrders, NlError>,
    handle: (done: Done<BlobOrders, NlError>) => void,
  ): void {
    const { holder } = report.changes;
    if (report.ticket !== undefined && report.ticket !== this.#current(holder)) {
      done(ok({ ...NO_ORDERS, ticket: this.#current(holder), isRejected: true }));
      return;
    }
    const ticket = this.#issue(holder);
    handle((orders) => {
      // The holder no longer waits for these orders. Its next report fails, so it finds that out.
      if (ticket !== this.#current(holder)) this.#issue(holder);
      done(orders.ok ? ok({ ...orders.value, ticket }) : orders);
    });
  }

  forget(holder: Holder): void {
    this.#counts.delete(holder);
  }

  #current(holder: Holder): string {
    return `${this.#term}.${this.#counts.get(holder) ?? 0}`;
  }

  #issue(holder: Holder): string {
    this.#counts.set(holder, (this.#counts.get(holder) ?? 0) + 1);
    return this.#current(holder);
  }
}
