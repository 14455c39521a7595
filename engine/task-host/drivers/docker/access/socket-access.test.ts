import { expect, test } from "bun:test";
import { socketAccessFix } from "./socket-access.ts";

const ann = { name: "ann", uid: 1000, isMember: false, hasGroup: false, lingers: false };

test.each([
  [{}, "run sudo usermod -aG docker ann, then log in again and restart nl"],
  [
    { lingers: true },
    "usermod -aG docker ann, then reboot, or run sudo systemctl restart user@1000",
  ],
  [{ isMember: true }, "nl started before ann joined the group docker: log in again"],
  [{ isMember: true, lingers: true }, "joined the group docker: reboot, or run sudo systemctl"],
  [{ isMember: true, hasGroup: true }, "give the group docker access to the socket"],
])("an account with %j is advised: %s", (facts, advice) => {
  expect(socketAccessFix({ ...ann, ...facts })).toContain(advice);
});
