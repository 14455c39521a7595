import { expect, test } from "bun:test";
import { err, ok } from "../../engine/lib/result.ts";
import { nlError } from "../../engine/model/error-code.ts";
import { FORMER_ADMIN_LEVEL } from "../../engine/model/feature-level.ts";
import { formerAdminWarnings } from "./former-admins.ts";

type Reader = Parameters<typeof formerAdminWarnings>[0];

const OWNERS = ["founder", "leaver", "renewed", "assigned", "login", "submitter"];

const revoked = (user: string, change: object = {}) => ({
  id: `certificate/${user}`,
  user,
  role: "admin",
  createdAt: 1,
  expiresAt: 1e12,
  revoked: true,
  ...change,
});

const cluster = {
  listCredentials: async () =>
    ok({
      credentials: [
        ...["founder", "leaver", "renewed", "assigned"].map((user) => revoked(user)),
        revoked("renewed", { revoked: false, expiresAt: 2e12 }),
        revoked("login", { expiresAt: 3_600_000 }),
        revoked("submitter", { role: "submitter" }),
      ],
    }),
  listUsers: async () => ok({ users: [{ name: "assigned", role: "admin", disabled: false }] }),
  listNodes: async () =>
    ok({
      nodes: [
        { roles: ["server"], labels: { "nl.owner": "user/founder" } },
        { roles: ["worker"], labels: { "nl.owner": "user/leaver" } },
      ],
    }),
  listSchedules: async () =>
    ok({
      schedules: [...OWNERS, "leaver"].map((owner, at) => ({
        principal: `user/${owner}`,
        definition: { name: `${owner}-${at}` },
      })),
    }),
} as unknown as Reader;

test("an upgrade names each schedule whose owner loses an administrator's rights", async () => {
  const lines = await formerAdminWarnings(cluster, FORMER_ADMIN_LEVEL - 1);

  expect(lines).toEqual([expect.stringContaining("was revoked: leaver-1, leaver-6.")]);
  expect(lines[0]).toMatch(/take it over .* Only if leaver .*: nl user set leaver --role admin$/);
  expect(await formerAdminWarnings(cluster, FORMER_ADMIN_LEVEL)).toEqual([]);
});

test("an owner who still has a valid credential loses them only when that expires", async () => {
  const remaining = revoked("leaver", { revoked: false, expiresAt: Date.UTC(2000, 0, 2) });
  const listCredentials = async () => ok({ credentials: [revoked("leaver"), remaining] });
  const reader = { ...cluster, listCredentials } as unknown as Reader;

  const [line] = await formerAdminWarnings(reader, FORMER_ADMIN_LEVEL - 1);

  expect(line).toContain("administrator on 2000-01-02, when the last valid");
});

test("an upgrade reports that it cannot list them", async () => {
  const listCredentials = async () => err(nlError("no_leader", "there is no leader"));

  const lines = await formerAdminWarnings({ ...cluster, listCredentials }, FORMER_ADMIN_LEVEL - 1);

  expect(lines).toEqual([expect.stringMatching(/^cannot list .*there is no leader/)]);
});
