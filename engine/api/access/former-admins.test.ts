import { describe, expect, test } from "bun:test";
import { AccessService } from "../../../proto/gen/nl/v1/access.ts";
import { PutScheduleRequest, SchedulesService } from "../../../proto/gen/nl/v1/schedules.ts";
import { specToMessage } from "../../model/wire/spec-message.ts";
import { SCHEDULE } from "../../schedules/state/schedule.ts";
import type { Role } from "../../security/identity.ts";
import { credentialOf } from "../../security/presented-credential.ts";
import { job, nodeInfo, specWith } from "../../state/testing/test-cluster.ts";
import { AccessCluster, type Holder, REQUEST_PEM } from "../testing/access-cluster.ts";
import { value } from "../testing/live-cluster.ts";

/**
 * Ann has founded the cluster. Bea, an administrator without a record, has two schedules: `own` needs
 * no special right, and `borrowing` reads Ann's secret. The tests observe only which of them run.
 */

const HOUR = 3_600_000;
const DAY = 24 * HOUR;
const YEARS = 4_000 * DAY;
const [BOTH, OWN] = [["own", "borrowing"], ["own"]];

class Office {
  readonly cluster: AccessCluster;
  #number = 0;

  constructor() {
    this.cluster = new AccessCluster();
    const secret = { name: "db", sealed: "x", sealedBy: "ca", users: [], mayChangeAny: true };
    this.cluster.machine.change({ kind: "set-secret", ...secret }, { principal: "user/cy" });
  }

  get ann(): Holder {
    return this.cluster.personal("ann", "admin", YEARS);
  }

  async certificate(user: string, role: Role = "admin"): Promise<Holder> {
    this.cluster.advance(1_000);
    const request = { user, role, requestPem: REQUEST_PEM };
    const issued = await this.cluster.call(this.ann, AccessService.issueCertificate, request);
    return this.cluster.present(user, value(issued));
  }

  async token(issuer: Holder, lifetimeMillis: number): Promise<Holder> {
    const request = { user: "bea", role: "admin", lifetimeMillis };
    const issued = await this.cluster.call(issuer, AccessService.createToken, request);
    return this.cluster.present("bea", value(issued));
  }

  async revoke({ credential }: Holder): Promise<void> {
    const id = credentialOf(credential);
    value(await this.cluster.call(this.ann, AccessService.revokeCredential, { id }));
  }

  async store(owner: Holder): Promise<void> {
    for (const [name, secrets] of Object.entries({
      own: [],
      borrowing: [{ name: "db", variable: "" }],
    })) {
      const jobs = [{ name, spec: specToMessage(specWith({ secrets })) }];
      const schedule = {
        name,
        everyMillis: 300 * DAY,
        overlap: "allow",
        accept: "empty-sandbox",
        jobs,
      };
      const request = PutScheduleRequest.fromPartial({ schedule });
      value(await this.cluster.call(owner, SchedulesService.putSchedule, request));
    }
  }

  /** Starts each schedule that is not paused, and returns those that got a job. */
  async running(): Promise<readonly string[]> {
    const started: string[] = [];
    for (const name of BOTH) {
      const { state } = this.cluster.machine;
      if (state.records(SCHEDULE).get(name)?.paused) continue;
      const jobId = job(++this.#number * 10);
      await this.cluster.call(this.ann, SchedulesService.runSchedule, { name, jobId });
      if (state.jobs.has(jobId)) started.push(name);
    }
    return started;
  }

  /** Lets the time pass, and makes the cluster delete the records that have expired. */
  async wait(millis: number): Promise<void> {
    this.cluster.advance(millis);
    await this.certificate("dan", "viewer");
    this.cluster.changeLeader();
  }
}

async function withBea() {
  const office = new Office();
  const founder = await office.certificate("ann");
  const bea = await office.certificate("bea");
  await office.store(bea);
  return { office, founder, bea };
}

describe("an owner without a record", () => {
  test("loses an administrator's rights with her last such credential, for good", async () => {
    const { office, bea } = await withBea();
    const second = await office.certificate("bea");
    await office.certificate("bea", "submitter");

    await office.revoke(bea);
    expect(await office.running()).toEqual(BOTH);
    await office.revoke(second);
    expect(await office.running()).toEqual(OWN);
    await office.wait(YEARS);
    expect(await office.running()).toEqual(OWN);
  });

  test("keeps them only until a token that was not revoked expires", async () => {
    const { office, bea } = await withBea();
    const token = await office.token(bea, 2 * DAY);

    await office.revoke(bea);
    await office.token(token, DAY);
    expect(await office.running()).toEqual(BOTH);
    await office.wait(2 * DAY);
    expect(await office.running()).toEqual(OWN);
  });

  test("loses them with a short token from another administrator", async () => {
    const office = new Office();
    const token = await office.token(await office.certificate("ann"), HOUR);
    await office.store(token);

    await office.revoke(token);

    expect(await office.running()).toEqual(OWN);
  });

  test("regains them with a certificate or a role, but not with an invitation", async () => {
    const { office, founder, bea } = await withBea();
    await office.revoke(bea);
    const invitation = { name: "bea", role: "admin" };

    value(await office.cluster.call(founder, AccessService.inviteUser, invitation));
    expect(await office.running()).toEqual(OWN);
    const next = await office.certificate("bea");
    expect(await office.running()).toEqual(BOTH);
    await office.revoke(next);
    await office.cluster.administer(AccessService.setUser, invitation);
    expect(await office.running()).toEqual(BOTH);
  });

  test("keeps them through the revocation of a token, expiry and a rotation", async () => {
    const { office, bea } = await withBea();

    await office.revoke(await office.token(bea, 30 * DAY));
    office.cluster.finishRotation();
    expect(await office.running()).toEqual(BOTH);
    await office.wait(YEARS);
    expect(await office.running()).toEqual(BOTH);
  });

  test("keeps them if they come from single sign-on, and her login is revoked", async () => {
    const office = new Office();
    await office.certificate("ann");
    const login = await office.token(office.cluster.personal("bea", "admin", 12 * HOUR), HOUR);
    await office.store(login);

    await office.revoke(login);

    expect(await office.running()).toEqual(BOTH);
  });

  test("keeps them if hers was the cluster's first certificate", async () => {
    const office = new Office();
    const founder = await office.certificate("bea");
    await office.certificate("ann");
    await office.store(founder);

    await office.revoke(founder);

    expect(await office.running()).toEqual(BOTH);
  });

  test.each([
    ["bea", BOTH],
    ["ann", OWN],
  ])("if %s owns the servers, runs %p after a revocation", async (owner, expected) => {
    const { office, bea } = await withBea();
    const labels = { "nl.owner": `user/${owner}` };
    const node = { ...nodeInfo(1), labels };
    office.cluster.machine.run({ kind: "register-node", node });

    await office.revoke(bea);

    expect(await office.running()).toEqual(expected);
  });
});

test("nl user rm stops all of a user's schedules, whatever credentials she has", async () => {
  const { office } = await withBea();

  await office.cluster.administer(AccessService.removeUser, { name: "bea" });

  expect(await office.running()).toEqual([]);
});

describe("after a finished rotation, a certificate of the old CA", () => {
  test("does not keep its user from an invitation with another role", async () => {
    const { office } = await withBea();
    office.cluster.finishRotation();
    const request = { name: "bea", role: "submitter" };

    const invited = await office.cluster.call(office.ann, AccessService.inviteUser, request);

    expect(invited).toMatchObject({ value: { role: "submitter" } });
  });

  test("does not keep her rights when her new certificate is revoked", async () => {
    const { office } = await withBea();
    office.cluster.finishRotation();

    await office.revoke(await office.token(office.ann, 30 * DAY));

    expect(await office.running()).toEqual(OWN);
  });
});
