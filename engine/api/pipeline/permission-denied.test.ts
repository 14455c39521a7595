import { expect, test } from "bun:test";
import type { Role } from "../../security/identity.ts";
import { permissionDenied } from "./permission-denied.ts";

const denied = (role: Role, method: string) =>
  permissionDenied({ kind: "user", name: "alice", role }, `/nl.v1.${method}`);

test("names the action and the roles that allow it", () => {
  expect(denied("viewer", "Cluster/CreateJoinToken")).toMatchObject({
    code: "forbidden",
    message: "permission denied: alice (viewer) may not create join tokens",
    hint: "this requires the role admin: nl help roles",
  });
});

test("names ownership as the cause when the role allows the action on the user's own jobs", () => {
  expect(denied("submitter", "Jobs/ReadOutput")).toMatchObject({
    message: "permission denied: alice (submitter) may not read the output of jobs of other users",
    hint: expect.stringMatching(/^access to .* requires the role operator or admin.*"team: NAME"/),
  });
});

test("names the roles for an action that every user may take only on their own jobs", () => {
  expect(denied("viewer", "Jobs/DebugJob").hint).toStartWith("this requires the role submitter");
});

test("names the least role for an action that only admins may take for other users", () => {
  expect(denied("viewer", "Schedules/PutSchedule").hint).toContain("the role submitter");
});

test("suggests no role for a call that only nodes may make", () => {
  expect(denied("admin", "Forward/Call").hint).toBe("this call is internal to the cluster");
});
