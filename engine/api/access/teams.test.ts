import { afterAll, beforeAll, expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { AccessService } from "../../../proto/gen/nl/v1/access.ts";
import type { GrpcClient } from "../../client/grpc-client.ts";
import type { NodeId } from "../../model/ids.ts";
import { ISSUER_DEFAULTS } from "../../model/node/issuer-settings.ts";
import { createKeyRequest } from "../../security/certificates/certificates.ts";
import { LiveCluster, newJobId, specOf, teamCertificate, value } from "../testing/live-cluster.ts";
import { scheduleOf } from "../testing/user-objects.ts";

let cluster: LiveCluster;
let root: GrpcClient;
let web: string;
beforeAll(async () => {
  cluster = await LiveCluster.start(1);
  root = await cluster.client({ user: "root" });
  await cluster.leader(root);
  web = value(await root.getStatus()).webAddress;
});
afterAll(() => cluster.stop());

const TOKEN = { user: "", role: "", lifetimeMillis: 0 };

const setTeam = (name: string, ...members: string[]) =>
  root.call(AccessService.setTeam, { name, members });

const failure = (text: string) => ({ error: { message: expect.stringContaining(text) } });

/** A new team, the personal client of ann, and the team clients of ann and bea. */
async function newTeam(name: string) {
  value(await setTeam(name, "ann", "bea"));
  const personal = await cluster.client({ user: "ann", role: "submitter" });
  const ann = await cluster.client({ leaf: await teamCertificate(personal, name) });
  const leaf = await teamCertificate(await cluster.client({ user: "bea" }), name);
  return { personal, ann, bea: await cluster.client({ leaf }) };
}

test.each([
  ["removed", () => setTeam("removed", "ann")],
  ["disabled", () => root.setUser({ name: "bea", role: "", disabled: true })],
])(
  "the open streams of a %s member end, and that member's schedule still runs",
  async (name, end) => {
    const { ann, bea } = await newTeam(name);
    value(await bea.putSchedule({ ...scheduleOf(name), project: "p" }, false));
    const headers = { authorization: `Bearer ${value(await bea.createToken(TOKEN)).token}` };
    const events = await fetch(`${web}/v1/watch`, { headers });

    expect((await end()).ok).toBe(true);

    expect(events.status).toBe(200);
    expect(await events.text()).toContain("bea was removed or disabled");
    expect(await ann.runSchedule(name, newJobId())).toMatchObject({ ok: true });
    value(await root.setUser({ name: "bea", role: "", disabled: false }));
  },
);

test("a member manages only their own credentials, and no personal one as the team", async () => {
  const { personal, ann, bea } = await newTeam("keys");
  const own = `token/${value(await personal.createToken(TOKEN)).tokenId}`;
  const anns = `certificate/${value(await ann.whoAmI()).shownId}`;

  const { credentials } = value(await ann.listCredentials());

  expect(credentials).toMatchObject([{ id: anns, user: "team:keys", person: "ann" }]);
  expect(await bea.revokeCredential(anns)).toMatchObject(failure("cannot revoke"));
  expect(await ann.revokeCredential(own)).toMatchObject(failure("cannot revoke"));
  expect(await ann.createToken({ ...TOKEN, user: "ann" })).toMatchObject(failure("another user"));
  expect(await bea.createToken({ ...TOKEN, role: "admin" })).toMatchObject(failure("role admin"));
  expect(await personal.revokeCredential(anns)).toMatchObject({ ok: true });
});

test("only its owner hands a schedule to a team, which needs a project and keeps the team", async () => {
  const { personal, ann, bea } = await newTeam("heirs");
  value(await personal.putSchedule(scheduleOf("mine"), false));
  const takeOver = (client: GrpcClient, project?: string) =>
    client.putSchedule({ ...scheduleOf("mine"), project }, false, { takeOver: true });

  expect(await takeOver(bea, "p")).toMatchObject({ error: { code: "forbidden" } });
  expect(await takeOver(ann)).toMatchObject(failure("must belong to a project"));
  expect(value(await takeOver(ann, "p")).previousOwner).toBe("user/ann");
  expect(await takeOver(personal, "p")).toMatchObject({ error: { code: "forbidden" } });
  expect(await root.call(AccessService.removeTeam, { name: "heirs" })).toMatchObject(
    failure("mine"),
  );
});

test("a plain user named team:NAME keeps working, and excludes a team of that name", async () => {
  const { requestPem, keyPem } = await createKeyRequest();
  const issue = () =>
    root.issueCertificate({ user: "team:old", role: "operator", requestPem, note: "" });
  const { certificatePem, serial } = value(await issue());
  const old = await cluster.client({ leaf: { certificatePem, keyPem } });

  expect(value(await old.whoAmI())).toMatchObject({ user: "team:old", role: "operator" });
  expect(await setTeam("old", "ann")).toMatchObject(failure(serial));
  value(await root.revokeCredential(`certificate/${serial}`));
  value(await setTeam("old", "ann"));
  expect(await issue()).toMatchObject(failure("only a member"));
  expect(await root.createToken({ ...TOKEN, user: "team:old" })).toMatchObject(
    failure("not a member"),
  );
  expect(await setTeam("nested", "ann", "team:old")).toMatchObject(failure("entry 2"));
});

test("a browser chooses a team and returns, and logging out ends the team's token", async () => {
  const { personal, ann } = await newTeam("browser");
  const cookieOf = ({ headers }: Response) => headers.get("set-cookie")?.split(";")[0] ?? "";
  const logIn = async (client: GrpcClient) =>
    cookieOf(await fetch(value(await client.createLogin()).url, { redirect: "manual" }));
  const post = (path: string, cookie: string) =>
    fetch(web + path, { method: "POST", headers: { cookie }, redirect: "manual" });
  const whoami = async (cookie: string) =>
    (await fetch(`${web}/v1/whoami`, { headers: { cookie } })).json();

  const chosen = cookieOf(await post("/team?name=browser", await logIn(personal)));

  expect(await whoami(chosen)).toMatchObject({ user: "team:browser", person: "ann" });
  expect(await whoami(cookieOf(await post("/team", chosen)))).toMatchObject({ user: "ann" });
  expect(await whoami(cookieOf(await post("/team", await logIn(ann))))).toMatchObject({
    user: "team:browser",
  });
  expect((await post("/team?name=browser", await logIn(root))).status).toBe(403);
  expect((await post("/team?name=unknown", await logIn(root))).status).toBe(404);
  await post("/logout", chosen);
  expect(await whoami(chosen)).toMatchObject({ code: "unauthenticated" });
});

const ISSUER = { ...ISSUER_DEFAULTS, url: "http://127.0.0.1:1", audience: "nl", prefix: "team" };

test("a team is rejected if an issuer has the prefix team", async () => {
  const other = await LiveCluster.start(1, { node: { issuers: [ISSUER] } });

  const set = await (await other.client()).call(AccessService.setTeam, { name: "a", members: [] });
  await other.stop();

  expect(set).toMatchObject(failure("the prefix team"));
});

// Last, because it stops the node to flush the audit log.
test("approvals, cancellations and the audit log name the person", async () => {
  const { personal, ann, bea } = await newTeam("named");
  const jobId = newJobId();
  value(await ann.submitJob({ jobId, spec: { ...specOf("hold"), approve: "Deploy?" } }));
  value(await setTeam("named", "ann", "bea", "cy"));
  const cy = await cluster.client({
    leaf: await teamCertificate(await cluster.client({ user: "cy" }), "named"),
  });
  value(await setTeam("named", "ann", "bea"));

  await cy.cancelJob(jobId);
  const denied = await personal.cancelJob(jobId);
  value(await ann.approveJob(jobId));
  value(await bea.cancelJob(jobId));

  expect(denied).toMatchObject({ error: { hint: "a member first runs: nl team use named" } });
  expect(value(await ann.getJob(jobId)).job).toMatchObject({
    principal: "user/team:named",
    approval: { decidedBy: "user/ann" },
    cancelledBy: "user/bea",
  });
  const node = "n1" as NodeId;
  await cluster.stopNode(node);
  const audit = (name: string) =>
    readFileSync(join(cluster.directoryOf(node), "audit", name), "utf8");
  expect(audit("applied.jsonl")).toContain(
    `"by":"user/bea","as":"user/team:named","what":"cancel ${jobId}`,
  );
  expect(audit("refused.jsonl")).toContain('"by":"user/cy","as":"user/team:named"');
});
