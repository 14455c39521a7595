import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import type { GrpcClient } from "../../client/grpc-client.ts";
import type { JobId } from "../../model/ids.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { SCHEDULE_DEFAULTS, type ScheduleDefinition } from "../../schedules/model/schedule.ts";
import { elementId } from "../../state/jobs/element-id.ts";
import { LiveCluster, newJobId, specOf, value } from "../testing/live-cluster.ts";

const FAILS = specOf("exit", "1");
const FORBIDDEN = { ok: false, error: { code: "forbidden" } };
const ID_TAKEN = {
  ok: false,
  error: { code: "job_conflict", message: expect.stringContaining("belongs to another user") },
};

let cluster: LiveCluster;
let root: GrpcClient;
let count = 0;

/** Each test has users of its own, so that demoting one affects no other test. */
async function newUser(role: "admin" | "operator" | "submitter" | "viewer" = "submitter") {
  count += 1;
  const name = `user-${count}`;
  return { name, principal: `user/${name}`, client: await cluster.client({ user: name, role }) };
}

const timeoutSignal = (): AbortSignal => AbortSignal.timeout(50_000);

async function finished(client: GrpcClient, spec: JobSpec = FAILS): Promise<JobId> {
  const jobId = newJobId();
  value(await client.submitJob({ jobId, spec }));
  value(await client.waitJob(jobId, timeoutSignal()));
  return jobId;
}

async function finishFlow(client: GrpcClient, flow: ReturnType<typeof flowOf>): Promise<void> {
  for (const { jobId } of value(await client.submitFlow(flow)).jobs)
    value(await client.waitJob(jobId, timeoutSignal()));
}

const rerun = (client: GrpcClient, jobId: string, spec: JobSpec | null = null) =>
  client.rerunJob({ jobId, newJobId: newJobId(), spec, onlyFailed: false });

const ownerOf = async (jobId: string) => value(await root.getJob(jobId)).job?.principal;

const flowOf = (flowId: JobId, spec: JobSpec = FAILS) => ({
  flowId,
  name: `flow-${flowId}`,
  jobs: [{ name: "step", spec }],
});

const scheduleOf = (name: string, spec: JobSpec = FAILS): ScheduleDefinition => ({
  ...SCHEDULE_DEFAULTS,
  name,
  jitterMillis: 0,
  paused: null,
  accept: "empty-sandbox",
  when: { kind: "cron", cron: "@yearly" },
  jobs: [{ name, spec }],
});

const withSecret = (name: string): JobSpec => ({ ...FAILS, secrets: [{ name, variable: "S" }] });

const setSecret = async (client: GrpcClient, name: string, users: string[] = []) =>
  value(await client.setSecret({ name, value: Buffer.from("x"), users }));

async function running(client: GrpcClient, spec: JobSpec = specOf("hold")) {
  const jobId = newJobId();
  value(await client.submitJob({ jobId, spec }));
  // Input is taken once the task runs, and the fake task writes it to its output.
  const chunk = { jobId, offset: 0, data: Buffer.from("first"), end: false };
  while (value(await client.writeInput(chunk, timeoutSignal())).waits);
  const tasks = cluster.nodes[0]?.tasks;
  const attemptId = tasks?.running.find((id) => id.startsWith(jobId));
  if (tasks === undefined || attemptId === undefined) throw new Error("the job is not running");
  return { jobId, attemptId, tasks };
}

describe("ownership", () => {
  beforeAll(async () => {
    cluster = await LiveCluster.start(1);
    root = await cluster.client({ user: "root" });
    await cluster.leader(root);
  });
  afterAll(() => cluster.stop());

  describe("a rerun", () => {
    test("keeps the owner of a job, regardless of the caller", async () => {
      const bob = await newUser();
      const jobId = await finished(bob.client);

      const again = value(await rerun(root, jobId));

      expect(await ownerOf(again.jobId)).toBe(bob.principal);
    });

    test("keeps the owner of a flow, and can be requested twice under one id", async () => {
      const bob = await newUser();
      const flow = flowOf(newJobId());
      await finishFlow(bob.client, flow);
      const request = { flow: flow.name, newFlowId: newJobId(), onlyFailed: false };

      const first = value(await root.rerunFlow(request));
      const second = value(await root.rerunFlow(request));

      expect(await ownerOf(first.jobs[0]?.jobId ?? "")).toBe(bob.principal);
      expect(second).toMatchObject({ existed: true, jobs: first.jobs });
    });

    test("with changes is only for the owner", async () => {
      const bob = await newUser();
      const jobId = await finished(bob.client);
      const changed = { ...FAILS, priority: 90 };

      expect(await rerun(root, jobId, changed)).toMatchObject(FORBIDDEN);
      expect(await rerun(bob.client, jobId, changed)).toMatchObject({ ok: true });
    });

    test("by an administrator does not get a secret that the owner has lost", async () => {
      const bob = await newUser();
      await setSecret(root, bob.name, [bob.name, "root"]);
      const jobId = await finished(bob.client, withSecret(bob.name));
      const flow = flowOf(newJobId(), withSecret(bob.name));
      await finishFlow(bob.client, flow);
      await setSecret(root, bob.name, ["root"]);

      const request = { flow: flow.flowId, newFlowId: newJobId(), onlyFailed: false };

      expect(await rerun(root, jobId)).toMatchObject(FORBIDDEN);
      expect(await root.rerunFlow(request)).toMatchObject(FORBIDDEN);
    });

    test("keeps an administrator's rights until the administrator is demoted", async () => {
      const [ada, olga] = [await newUser("admin"), await newUser("operator")];
      await setSecret(root, ada.name);
      const jobId = await finished(ada.client, withSecret(ada.name));

      const again = value(await rerun(olga.client, jobId));
      value(await root.waitJob(again.jobId, timeoutSignal()));
      value(await root.setUser({ name: ada.name, role: "submitter" }));

      expect(await rerun(root, jobId)).toMatchObject(FORBIDDEN);
    });

    test.each([
      { role: "viewer", disabled: false },
      { role: "", disabled: true },
    ])("is rejected once the owner is %j", async (change) => {
      const bob = await newUser();
      const jobId = await finished(bob.client);
      value(await root.setUser({ name: bob.name, ...change }));

      expect(await rerun(root, jobId)).toMatchObject({ ok: false, error: { code: "refused" } });
    });
  });

  describe("a schedule", () => {
    const fetchSchedule = async (name: string) => value(await root.getSchedule(name)).schedule;

    test("keeps its owner when an administrator changes its times and runs it", async () => {
      const bob = await newUser();
      value(await bob.client.putSchedule(scheduleOf(bob.name), false));
      const when = { kind: "cron", cron: "0 0 2 2 *" } as const;

      value(await root.putSchedule({ ...scheduleOf(bob.name), when }, false));
      const { jobIds } = value(await root.runSchedule(bob.name, newJobId()));

      expect((await fetchSchedule(bob.name))?.definition?.cron).toBe(when.cron);
      expect(await ownerOf(jobIds[0] ?? "")).toBe(bob.principal);
    });

    test("gets other jobs only from its owner, or from one administrator after another", async () => {
      const [bob, ada] = [await newUser(), await newUser("admin")];
      for (const { client, name } of [bob, ada]) {
        value(await client.putSchedule(scheduleOf(name), false));
      }
      const change = (name: string) =>
        root.putSchedule(scheduleOf(name, { ...FAILS, priority: 90 }), false);

      expect(await change(bob.name)).toMatchObject(FORBIDDEN);
      expect(await change(ada.name)).toMatchObject({ ok: true });
    });

    test("stays stopped when the record of an owner without a credential is removed", async () => {
      const bob = await newUser();
      value(await bob.client.putSchedule(scheduleOf(bob.name), false));
      value(await root.setUser({ name: bob.name, role: "", disabled: true }));
      const { credentials } = value(await root.listCredentials());
      value(
        await root.revokeCredential(credentials.find(({ user }) => user === bob.name)?.id ?? ""),
      );

      value(await root.removeUser(bob.name));

      expect((await fetchSchedule(bob.name))?.definition?.paused).toBe(true);
    });

    test("is not paused by a removal that is rejected for the last administrator", async () => {
      const ada = await newUser("admin");
      value(await root.setUser({ name: ada.name, role: "admin" }));
      value(await ada.client.putSchedule(scheduleOf(ada.name), false));

      expect(await ada.client.removeUser(ada.name)).toMatchObject({ ok: false });

      expect((await fetchSchedule(ada.name))?.definition?.paused).toBe(false);
    });

    test("loses the admin rights that came from a removed user record", async () => {
      const bob = await newUser();
      value(await root.createToken({ user: bob.name, role: "submitter", lifetimeMillis: 0 }));
      value(await root.setUser({ name: bob.name, role: "admin" }));
      await setSecret(root, bob.name);
      value(await bob.client.putSchedule(scheduleOf(bob.name, withSecret(bob.name)), false));

      value(await root.removeUser(bob.name));

      expect((await bob.client.runSchedule(bob.name, newJobId())).ok).toBe(false);
    });

    test("fails in a dry run, and when it is run, if its secret does not exist", async () => {
      const bob = await newUser();
      const schedule = scheduleOf(bob.name, withSecret(bob.name));
      const dryRun = await bob.client.putSchedule(schedule, true);
      await setSecret(bob.client, bob.name);
      value(await bob.client.putSchedule(schedule, false));
      value(await bob.client.removeSecret(bob.name));

      const run = await bob.client.runSchedule(bob.name, newJobId());

      expect([dryRun, run]).toMatchObject([
        { ok: false, error: { code: "not_found" } },
        { ok: false, error: { code: "refused", message: expect.stringContaining("secret") } },
      ]);
    });
  });

  describe("another user's id", () => {
    test("does not answer an identical job, alone or in a batch, even for an administrator", async () => {
      const jobId = await finished((await newUser()).client);
      const fresh = newJobId();

      const batch = value(
        await root.submitJobs([jobId, fresh].map((id) => ({ jobId: id, spec: FAILS }))),
      );

      expect(await root.submitJob({ jobId, spec: FAILS })).toMatchObject(ID_TAKEN);
      expect(batch.map(({ failure }) => failure?.code)).toEqual(["job_conflict", undefined]);
    });

    test("is not adopted as a step of a flow or as a run of a schedule", async () => {
      const [bob, alice] = [await newUser(), await newUser()];
      const flowId = newJobId();
      const jobId = elementId(flowId, 0);
      value(await bob.client.submitJob({ jobId, spec: FAILS }));
      value(await alice.client.putSchedule(scheduleOf(alice.name), false));

      expect(await alice.client.submitFlow(flowOf(flowId))).toMatchObject(ID_TAKEN);
      expect(await alice.client.runSchedule(alice.name, jobId)).toMatchObject(ID_TAKEN);
    });

    test("does not answer an identical flow", async () => {
      const flow = flowOf(newJobId());
      value(await (await newUser()).client.submitFlow(flow));

      expect(await root.submitFlow(flow)).toMatchObject(ID_TAKEN);
    });

    test("is never taken for the element of an array", async () => {
      const [bob, alice] = [await newUser(), await newUser()];
      const jobId = newJobId();
      value(await bob.client.submitJob({ jobId: elementId(jobId, 1), spec: FAILS }));
      const array = { count: 2, maxParallel: 0, items: [], only: [] };

      value(await alice.client.submitJob({ jobId, spec: { ...specOf("exit", "0"), array } }));
      const { state } = value(await alice.client.waitJob(jobId, timeoutSignal()));

      const element = await alice.client.getJob(`${jobId}/1`);
      expect([state, element.ok && element.value.job?.principal]).toEqual([
        "completed",
        alice.principal,
      ]);
    });
  });

  describe("an open call", () => {
    test("stops following another user's output on demotion, but not its own", async () => {
      const [alice, olga] = [await newUser(), await newUser("operator")];
      const jobs = [await running(alice.client), await running(olga.client)];
      const streams = jobs.map(({ jobId }) =>
        olga.client.readOutput({ jobId, follow: true }, timeoutSignal())[Symbol.asyncIterator](),
      );
      for (const stream of streams) await stream.next();

      value(await root.setUser({ name: olga.name, role: "submitter" }));
      for (const { tasks, attemptId } of jobs) tasks.write(attemptId, "later");

      const next = await Promise.all(streams.map(async (stream) => (await stream.next()).value));
      for (const { jobId } of jobs) await root.cancelJob(jobId);
      expect(next).toMatchObject([FORBIDDEN, { ok: true, value: { data: Buffer.from("later") } }]);
    });

    test("ends an exec session in another user's job on demotion", async () => {
      const [alice, ada] = [await newUser(), await newUser("admin")];
      const { jobId, tasks, attemptId } = await running(alice.client);
      const started = Promise.withResolvers<void>();
      const program = ada.client.runProgram({
        jobId,
        command: ["cat"],
        terminal: null,
        input: new ReadableStream<Uint8Array>(),
        onOutput: () => started.resolve(),
        signal: timeoutSignal(),
      });
      await started.promise;

      value(await root.setUser({ name: ada.name, role: "operator" }));

      expect(await program).toMatchObject(FORBIDDEN);
      tasks.exit(attemptId, 0);
    });

    test("hides the environment of the job it waited for, after a demotion", async () => {
      const [alice, olga] = [await newUser(), await newUser("operator")];
      const spec = { ...specOf("hold"), env: { PASSWORD: "hunter2" } };
      const { jobId, tasks, attemptId } = await running(alice.client, spec);
      value(await olga.client.whoAmI());
      const waiting = olga.client.waitJob(jobId, timeoutSignal());
      // On the same connection: the wait has arrived when this is answered.
      value(await olga.client.getJob(jobId));

      value(await root.setUser({ name: olga.name, role: "viewer" }));
      tasks.exit(attemptId, 0);

      expect(value(await waiting).spec?.env).toEqual({ PASSWORD: "(hidden)" });
    });
  });

  test("a queued job of a demoted administrator does not get another user's secret", async () => {
    const ada = await newUser("admin");
    await setSecret(root, ada.name);
    const [first, jobId] = [await running(ada.client), newJobId()];
    const after = [{ job: first.jobId, when: "any" }] as const;
    value(await ada.client.submitJob({ jobId, spec: { ...withSecret(ada.name), after } }));

    value(await root.setUser({ name: ada.name, role: "submitter" }));
    first.tasks.exit(first.attemptId, 0);
    value(await root.waitJob(jobId, timeoutSignal()));

    expect(cluster.nodes[0]?.tasks.secretsOf(jobId)).toMatchObject([{ kind: "refused" }]);
  });

  test("an owner who is demoted to viewer no longer sees the job's variables", async () => {
    const alice = await newUser();
    const spec = { ...specOf("hold"), env: { PASSWORD: "hunter2" } };
    const { jobId, tasks, attemptId } = await running(alice.client, spec);
    tasks.exit(attemptId, 0);

    value(await root.setUser({ name: alice.name, role: "viewer" }));

    const { job } = value(await alice.client.getJob(jobId));
    expect(job?.spec?.env).toEqual({ PASSWORD: "(hidden)" });
  });

  test("a viewer sees no command, values or webhook paths of a template", async () => {
    const definition = JSON.stringify({
      run: "mysql -phunter2",
      array: { items: ["hunter2"] },
      parameters: [{ name: "key", default: "hunter2" }],
      env: { PASSWORD: "hunter2" },
      files: { "/work/a": "hunter2", "/work/b": { text: "hunter2" } },
      stdin: "hunter2",
      notify: ["https://chat.example/hunter2", { to: "https://me:hunter2@chat.example/x" }],
    });
    value(await root.putTemplate({ name: "private", definition }));
    const [viewer, submitter] = [await newUser("viewer"), await newUser()];

    const seen = [
      await viewer.client.getTemplate("private@1"),
      await viewer.client.listTemplates(),
    ];

    expect(JSON.stringify(seen)).toContain("PASSWORD");
    expect(JSON.stringify(seen)).not.toContain("hunter2");
    expect(value(await submitter.client.getTemplate("private")).definition).toBe(definition);
  });
});
