import { describe, expect, test } from "bun:test";
import { AccessService } from "../../../proto/gen/nl/v1/access.ts";
import { ClusterService } from "../../../proto/gen/nl/v1/cluster.ts";
import { JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import {
  PutScheduleRequest,
  type PutScheduleResponse,
  SchedulesService,
} from "../../../proto/gen/nl/v1/schedules.ts";
import { runsTier } from "../../../tests/support/tier.ts";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import type { JobId, NodeId } from "../../model/ids.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { specToMessage } from "../../model/wire/spec-message.ts";
import { PLAN_LIMITS, plan } from "../../scheduler/plan.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { AT_DESK, addPersonalWorker } from "../../state/testing/personal-worker.ts";
import { job, nodeInfo, specWith } from "../../state/testing/test-cluster.ts";
import type { Caller } from "../pipeline/caller.ts";
import { AccessCluster, type Holder, REQUEST_PEM } from "../testing/access-cluster.ts";
import { value } from "../testing/live-cluster.ts";
import { rejectEntry } from "./node-account.ts";

/**
 * Bea gives a program a submitter's credential in her name, adds a personal worker, and becomes an
 * administrator, in every order. Her account then has a marker file: her certificate. A job reads
 * it if it starts on her worker.
 */

const ORDERS = [
  "issue join promote",
  "issue promote join",
  "join issue promote",
  "join promote issue",
  "promote issue join",
  "promote join issue",
];
const WAYS = [
  ["a token", "nl user set"],
  ["a token", "nl certs issue"],
  ["a certificate", "nl certs issue"],
] as const;
/** The short form has each order with one of the ways. */
const CASES = ORDERS.flatMap((order, at) =>
  WAYS.filter((_, i) => runsTier("ci") || i === at % WAYS.length).map(
    (way) => [order, ...way] as const,
  ),
);
const PERSONAL = { role: "worker", personal: true };

class Office {
  readonly cluster = new AccessCluster();
  #number = 0;

  /** A listed certificate for Bea's name. */
  async certificate(role: string): Promise<Holder> {
    const admin = this.cluster.personal("ann", "admin", 1e10);
    const request = { user: "bea", role, requestPem: REQUEST_PEM };
    const issued = await this.cluster.call(admin, AccessService.issueCertificate, request);
    return this.cluster.present("bea", value(issued));
  }

  async token(parent: Caller): Promise<Holder> {
    const request = { user: "bea", role: "submitter" };
    const issued = await this.cluster.call(parent, AccessService.createToken, request);
    return this.cluster.present("bea", value(issued));
  }

  async join(caller: Caller): Promise<boolean> {
    const made = await this.cluster.call(caller, ClusterService.createJoinToken, PERSONAL);
    if (!made.ok) return false;
    const isAdmin = this.cluster.machine.state.joinTokens.get(made.value.tokenId)?.isOwnerAdmin;
    const labels = { "nl.account/user/bea": isAdmin ? "admin" : "" };
    addPersonalWorker(this.cluster.machine, "user/bea", { labels, slots: 100 });
    return true;
  }

  /** Gives her account and directory to a common node too. It is drained, and so starts nothing. */
  addCommonNode(account = ""): void {
    const labels = { "nl.machine": AT_DESK.machine, "nl.account/user/bea": account };
    const { machine } = this.cluster;
    const node = { ...nodeInfo(1), featureLevel: FEATURE_LEVEL, labels };
    machine.run({ kind: "register-node", node });
    machine.run({ kind: "drain-node", nodeId: node.nodeId, deadlineMillis: 0, message: "" });
  }

  async submit(caller: Caller, name: string): Promise<JobId> {
    const jobId = this.#nextId();
    await this.cluster.call(caller, JobsService.submitJob, {
      jobId,
      spec: specToMessage(here(name)),
    });
    return jobId;
  }

  async store(caller: Caller, name: string): Promise<PutScheduleResponse> {
    const schedule = { name, everyMillis: 1e7, jobs: [{ name, spec: specToMessage(here(name)) }] };
    const request = PutScheduleRequest.fromPartial({ schedule });
    return value(await this.cluster.call(caller, SchedulesService.putSchedule, request));
  }

  async run(caller: Caller, name: string): Promise<void> {
    await this.cluster.call(caller, SchedulesService.runSchedule, { name, jobId: this.#nextId() });
  }

  async rerun(caller: Caller, jobId: JobId, spec?: JobSpec): Promise<void> {
    const request = { jobId, newJobId: this.#nextId(), spec: spec && specToMessage(spec) };
    await this.cluster.call(caller, JobsService.rerunJob, request);
  }

  /** Starts what can start, and returns the names of those jobs. Only the worker can run them. */
  start(): readonly string[] {
    const { machine } = this.cluster;
    const none = new Set<NodeId>();
    const { assignments } = plan({
      view: machine.state,
      now: machine.now,
      inFlight: [],
      limits: PLAN_LIMITS,
      suspects: none,
      lowOnDisk: none,
      unanswering: none,
      policy: "least-loaded",
    });
    machine.run({ kind: "assign-attempts", assignments });
    return assignments.flatMap(({ jobId }) => {
      const started = machine.state.jobs.get(jobId);
      return started === undefined ? [] : specOf(started.spec).name;
    });
  }

  #nextId(): JobId {
    this.#number += 10;
    return job(this.#number);
  }
}

const here = (name: string): JobSpec => specWith({ ...AT_DESK, driver: "auto", name });

/** Her schedule `earlier` is from the start. */
async function history(order: string, lesser: string, promotion: string) {
  const office = new Office();
  let bea = await office.certificate("submitter");
  let program = bea;
  await office.store(bea, "earlier");
  const steps: Readonly<Record<string, () => Promise<void>>> = {
    async issue() {
      program = await (lesser === "a token" ? office.token(bea) : office.certificate("submitter"));
    },
    join: async () => expect(await office.join(bea)).toBe(true),
    async promote() {
      if (promotion === "nl certs issue") bea = await office.certificate("admin");
      else await office.cluster.administer(AccessService.setUser, { name: "bea", role: "admin" });
    },
  };
  for (const step of order.split(" ")) await steps[step]?.();
  return { office, bea, program };
}

test.each(CASES)("%s: no job of %s reads the marker after %s", async (order, lesser, promotion) => {
  const { office, bea, program } = await history(order, lesser, promotion);
  office.addCommonNode();
  const own = await office.submit(bea, "own");
  expect(office.start()).toEqual(["own"]);
  const { machine } = office.cluster;
  const [attempt] = machine.state.attemptsOf(own);
  if (attempt === undefined) throw new Error("her job has an attempt");

  const mayEnter = rejectEntry(program, machine.state, attempt) === null;
  machine.reportAttempt(attempt, { end: "exited", exitCode: 0 });
  const submitted = await office.submit(program, "submitted");
  await office.store(program, "stored");
  await office.run(bea, "stored");
  await office.run(program, "earlier");
  await office.rerun(program, own);
  await office.rerun(program, own, here("changed"));
  await office.cluster.call(bea, JobsService.cancelJob, { jobId: submitted });
  await office.rerun(bea, submitted);
  await office.rerun(bea, submitted, here("repaired"));
  await office.submit(program, "again");

  expect(office.start()).toEqual([]);
  expect(mayEnter).toBe(false);
  expect(await office.join(program)).toBe(false);
});

test.each(WAYS)(
  "her earlier schedule continues next to %s, after %s",
  async (lesser, promotion) => {
    const { office, bea, program } = await history("issue join promote", lesser, promotion);
    const { effects } = await office.store(program, "earlier");

    await office.run(bea, "earlier");

    expect(effects).toEqual([]);
    expect(office.start()).toEqual(["earlier"]);
  },
);

describe("the work of a lesser credential", () => {
  const submitBatch = async (office: Office, caller: Caller, specs: readonly JobSpec[]) => {
    const jobs = specs.map((spec, at) => ({ jobId: job(900 + at), spec: encodeSpec(spec) }));
    const applied = await office.cluster.propose(caller, { kind: "submit-jobs", jobs });
    return value(applied).outcomes.map(({ kind }) => kind);
  };

  test("is rejected if only her worker could run it, and other work is not", async () => {
    const { office, program } = await history("issue join promote", "a token", "nl user set");
    const elsewhere = { ...here("elsewhere"), machine: "laptop" };

    const outcomes = await submitBatch(office, program, [specWith({}), here("desk"), elsewhere]);

    expect(outcomes).toEqual(["ok", "refused", "ok"]);
    await expect(office.store(program, "stored")).rejects.toThrow("only your personal worker w1");
  });

  test.each([
    ["", "ok"],
    ["admin", "refused"],
  ] as const)("with the account %p on a common node is %s", async (account, outcome) => {
    const { office, program } = await history("issue join promote", "a token", "nl user set");
    office.addCommonNode(account);

    const pinned = { ...here("pinned"), require: ["node=w1"] };

    const outcomes = await submitBatch(office, program, [here("desk"), specWith({}), pinned]);

    expect(outcomes).toEqual([outcome, "ok", "refused"]);
  });

  test("includes none of hers once a rotation has ended her administrator's certificate", async () => {
    const { office } = await history("join promote", "", "nl certs issue");
    office.cluster.finishRotation();

    await office.submit(await office.certificate("submitter"), "submitted");

    expect(office.start()).toEqual(["submitted"]);
  });
});

test("the work of a program runs on the worker of a user without the admin role", async () => {
  const { office, program } = await history("issue join", "a token", "");

  await office.submit(program, "submitted");
  await office.run(program, "earlier");

  expect(office.start().toSorted()).toEqual(["earlier", "submitted"]);
});

test("her own credential lifts the mark from a schedule", async () => {
  const { office, bea, program } = await history("issue join promote", "a token", "nl user set");
  office.addCommonNode();
  await office.store(program, "stored");

  await office.store(bea, "stored");
  await office.run(bea, "stored");

  expect(office.start()).toEqual(["stored"]);
});

test("once she is no administrator, any of her credentials lifts the mark", async () => {
  const { office, program } = await history("issue join promote", "a token", "nl user set");
  office.addCommonNode();
  await office.store(program, "stored");
  await office.cluster.administer(AccessService.setUser, { name: "bea", role: "submitter" });

  await office.store(program, "stored");
  await office.run(program, "stored");

  expect(office.start()).toEqual(["stored"]);
});

test("nl user rm accepts every listed user but the last administrator, and removes her worker", async () => {
  const { office } = await history("join", "", "");
  const { cluster } = office;
  const admin = cluster.personal("ann", "admin", 1e10);
  value(await cluster.call(admin, AccessService.inviteUser, { name: "carl" }));
  const { others } = value(await cluster.call(admin, AccessService.listUsers, {}));
  const remove = async (name: string) =>
    (await cluster.call(admin, AccessService.removeUser, { name })).ok;

  const accepted = await Promise.all([...others.map(({ name }) => name), "nobody"].map(remove));

  expect(others.map(({ name }) => name)).toEqual(["ann", "bea", "carl"]);
  expect(accepted).toEqual([false, true, true, false]);
  expect(cluster.machine.state.nodes.get("w1" as NodeId)?.seat ?? "leaving").toBe("leaving");
});
