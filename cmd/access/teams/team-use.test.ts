import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LiveCluster, value } from "../../../engine/api/testing/live-cluster.ts";
import type { UnixMillis } from "../../../engine/model/ids.ts";
import { readSchedule } from "../../../engine/schedules/documents/read-schedule.ts";
import { saveIdentity } from "../../../engine/security/certificates/certificate-files.ts";
import { issueClientCertificate } from "../../../engine/security/certificates/certificates.ts";
import { runInProcess } from "../../cli/testing/run-in-process.ts";

const HOME = mkdtempSync(join(tmpdir(), "nl-teams-"));
let cluster: LiveCluster;

const nl = (line: string, env = {}) => runInProcess(line.split(" "), "", { env: { HOME, ...env } });
const whoami = async () => JSON.parse((await nl("whoami -o json")).out);

beforeAll(async () => {
  cluster = await LiveCluster.start(1);
  const { authority, addresses } = cluster;
  const names = { user: "ann", role: "admin", now: Date.now() as UnixMillis } as const;
  const leaf = value(await issueClientCertificate(authority, names));
  value(
    await saveIdentity(join(HOME, "client"), "client", {
      ...leaf,
      caPem: authority.certificatePem,
    }),
  );
  await nl(`context add prod --addr ${addresses} --data ${HOME}`);
  await nl("context use prod");
  for (const team of ["data", "web", "ops"]) await nl(`team set ${team} --members ann`);
});
afterAll(async () => {
  await cluster.stop();
  rmSync(HOME, { recursive: true });
});

test("switches between teams, and reuses a certificate until it has ended", async () => {
  const { err } = await nl("team use data");
  const first = await whoami();
  await nl("team use web");
  const other = await whoami();
  await nl("team use data");
  const again = await whoami();
  await nl(`--context prod certs revoke ${first.id}`);
  await nl("team use data");

  expect(err).toBe("ann now acts as team:data; to return: nl context use prod\n");
  expect(first).toMatchObject({ user: "team:data", person: "ann", role: "submitter" });
  expect(other.user).toBe("team:web");
  expect(again).toEqual(first);
  expect((await whoami()).id).not.toBe(first.id);
});

test("reports a variable that keeps the team from being selected", async () => {
  const { err } = await nl("team use data", { NL_CONTEXT: "prod" });

  expect(err).toEndWith("to act as the team: export NL_CONTEXT=prod.data\n");
});

test("does not replace a context that the user added", async () => {
  await nl("context add prod.ops");

  expect((await nl("team use ops")).err).toContain("the context prod.ops exists");
});

test("nl user rm accepts a user who is only invited", async () => {
  await nl("--context prod user invite dex");

  expect((await nl("--context prod user rm dex")).err).toContain("removed dex");
});

test("nl user rm names the secrets that were shared with the user", async () => {
  const admin = await cluster.client();
  await nl("--context prod user invite eli");
  for (const [name, users] of Object.entries({ lent: ["ann", "eli"], kept: ["ann"] }))
    value(await admin.setSecret({ name, value: Buffer.from("x"), users }));

  const { err } = await nl("--context prod user rm eli");

  expect(err).toContain("rotate the secrets that were shared with them: lent\n");
});

test.each(["team set web --members ann", "user disable bea", "user rm bea", "team rm web"])(
  "nl %s names the secrets to rotate",
  async (line) => {
    const admin = await cluster.client();
    for (const name of ["web", "data"]) {
      value(
        await admin.setSecret({
          name: `${name}-key`,
          value: Buffer.from("x"),
          users: [`team:${name}`],
        }),
      );
    }
    await nl("--context prod team set web --members ann,bea");

    const { err } = await nl(`--context prod ${line}`);

    expect(err).toContain(
      "bea can no longer act as team:web\nrotate the secrets that they could read: web-key\n",
    );
  },
);

test("removing a member names the schedules whose needs depended on the membership", async () => {
  const put = async (user: string, name: string, fields: object) => {
    const find = () => Promise.reject(new Error("no schedule uses a template"));
    const document = { driver: "auto", run: "true", team: "etl", ...fields };
    const schedule = value(await readSchedule(name, document, { written: () => null, find }));
    value(await (await cluster.client({ user, role: "submitter" })).putSchedule(schedule, false));
  };
  await nl("--context prod team set etl --members cy,dan,eve");
  await put("cy", "build", { cron: "0 0 29 2 *" });
  await put("cy", "tidy", { needs: ["build"] });
  await put("dan", "report", { needs: ["build"] });

  const unrelated = await nl("--context prod team set etl --members cy,dan");
  const { err } = await nl("--context prod team set etl --members dan");

  expect(unrelated.err).not.toContain("needs");
  expect(err).toContain("warning: schedule report needs build");
  expect(err).not.toContain("tidy");
});

test("a rotation in a team's context keeps both certificates valid under a new CA", async () => {
  await nl("team use data");
  value(await (await cluster.client()).rotateAuthority({ finish: false }));

  const { err } = await nl("certs rotate");
  const revoked = await nl(/run: nl (.*)/.exec(err)?.[1] ?? "");
  const finished = await nl("--context prod certs rotate --authority --finish");

  expect(finished.err).toContain("the old CA was removed");
  expect(revoked.code).toBe(0);
  expect(await whoami()).toMatchObject({ user: "team:data", person: "ann" });
});
