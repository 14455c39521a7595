import { expect, test } from "bun:test";
import { ok } from "../../lib/result.ts";
import {
  type BlobOrders,
  type BlobReport,
  NO_ORDERS,
  noChanges,
} from "../../model/blobs/blob-sync.ts";
import type { Index, Term } from "../../model/ids.ts";
import { node } from "../../state/testing/test-cluster.ts";
import { ReportTickets } from "./report-tickets.ts";

const IDLE: BlobReport = {
  changes: noChanges(node(1)),
  checks: [],
  failed: [],
  suspects: [],
  unreadable: [],
  damaged: [],
  wantsCopies: false,
  audit: "",
  seenIndex: 0 as Index,
  excessBytes: 0,
  isDiskLow: false,
};

function sync(tickets: ReportTickets, ticket: string | undefined): BlobOrders {
  let response = NO_ORDERS;
  tickets.admit(
    { ...IDLE, ticket },
    (orders) => {
      response = orders.ok ? orders.value : expect.unreachable();
    },
    (respond) => respond(ok(NO_ORDERS)),
  );
  return response;
}

test("rejects a ticket of another term, but admits a node that sends none", () => {
  const { ticket } = sync(new ReportTickets(1 as Term), "");
  const tickets = new ReportTickets(2 as Term);

  expect(sync(tickets, ticket).isRejected).toBe(true);
  expect(sync(tickets, undefined).isRejected).toBe(false);
});

test("rejects one report after an earlier one has finished late", () => {
  const tickets = new ReportTickets(1 as Term);
  let finish = (): void => {};
  tickets.admit(
    IDLE,
    () => {},
    (respond) => {
      finish = () => respond(ok(NO_ORDERS));
    },
  );
  const { ticket } = sync(tickets, sync(tickets, "").ticket);

  finish();
  const response = sync(tickets, ticket);

  expect(response.isRejected).toBe(true);
  expect(sync(tickets, response.ticket).isRejected).toBe(false);
});
