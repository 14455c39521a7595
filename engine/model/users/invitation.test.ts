import { expect, test } from "bun:test";
import { invitationLink, parseInvitation } from "./invitation.ts";

const INVITATION = { fingerprint: "f".repeat(43), token: `a.b.${"s".repeat(86)}` };

const fragmentOf = (server?: string): string =>
  new URL(invitationLink("https://nl.example/", { ...INVITATION, server })).hash;

test.each([undefined, "10.0.0.1:7181"])("a link carries the server %p", (server) => {
  expect(parseInvitation(fragmentOf(server))).toEqual({ ...INVITATION, server });
});

test("a link that has been cut off is no invitation", () => {
  expect(parseInvitation(fragmentOf().slice(0, -1))).toBeNull();
});
