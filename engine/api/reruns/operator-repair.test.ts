import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { SchedulesService } from "../../../proto/gen/nl/v1/schedules.ts";
import type { GrpcClient } from "../../client/grpc-client.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { TYPE_LABEL } from "../../model/jobs/template-labels.ts";
import { scheduleToMessage } from "../../schedules/model/schedule-message.ts";
import { changesOfJob } from "../../schedules/state/runs/run-changes.ts";
import { RecordedSchedule } from "../../state/testing/recorded-schedule.ts";
import { LiveCluster, newJobId, specOf, value } from "../testing/live-cluster.ts";
import { scheduleOf } from "../testing/user-objects.ts";

const FIXED = specOf("exit", "0");
const FORBIDDEN = { error: { code: "forbidden" } };

let cluster: LiveCluster;
let root: GrpcClient;
let operator: GrpcClient;

beforeAll(async () => {
  cluster = await LiveCluster.start(1);
  root = await cluster.client({ user: "root" });
  operator = await cluster.client({ user: "olga", role: "operator" });
  await cluster.leader(root);
});
afterAll(() => cluster.stop());

const backfill = (client: GrpcClient, name: string) =>
  client.backfillSchedule({
    name,
    backfillId: newJobId(),
    from: "2020-01-01",
    to: "2020-01-01",
    maxParallel: 1,
    rerun: true,
    dryRun: false,
  });

describe.each([
  ["one job", ["a"]],
  ["a flow", ["a", "b"]],
])("a failed run of %s", (_, steps) => {
  /** The schedule and its owner have the same new name. */
  async function failedRun(role: "submitter" | "admin" = "submitter") {
    const [name, id] = [`s${newJobId()}`, newJobId()];
    const owner = await cluster.client({ user: name, role });
    const apply = async (spec: JobSpec, client = owner) => {
      const jobs = steps.map((step) => ({ name: step, spec: { ...spec, name: step } }));
      const schedule = scheduleToMessage({ ...scheduleOf(name), jobs });
      const empty = SchedulesService.putSchedule.requestDeserialize(Buffer.alloc(0));
      value(
        await client.call(SchedulesService.putSchedule, {
          ...empty,
          schedule,
          takeOver: client !== owner,
        }),
      );
    };
    await apply(specOf("exit", "1"));
    for (const jobId of value(await owner.runSchedule(name, id)).jobIds) {
      value(await owner.waitJob(jobId, AbortSignal.timeout(50_000)));
    }
    const rerun = (client: GrpcClient, current = true) =>
      steps.length === 1
        ? client.rerunJob({
            jobId: id,
            newJobId: newJobId(),
            spec: null,
            onlyFailed: false,
            current,
          })
        : client.rerunFlow({ flow: id, newFlowId: newJobId(), onlyFailed: false, current });
    return { name, apply, rerun };
  }

  test("is repaired by an operator with the applied fix, as its owner", async () => {
    const { name, apply, rerun } = await failedRun();
    await apply(FIXED);
    const colleague = await cluster.client({ user: "sam", role: "submitter" });

    expect(await rerun(colleague)).toMatchObject(FORBIDDEN);
    expect(await backfill(colleague, name)).toMatchObject(FORBIDDEN);
    expect(await rerun(operator)).toMatchObject({ ok: true });
    expect(await backfill(operator, name)).toMatchObject({ ok: true });

    expect(value(await root.getRun(name, "last")).steps[0]?.job).toMatchObject({
      principal: `user/${name}`,
      spec: { command: FIXED.command },
    });
  });

  test("keeps its definition when an operator reruns it for an administrator", async () => {
    const { name, rerun } = await failedRun("admin");

    expect(await rerun(operator, false)).toMatchObject({ ok: true });

    expect(value(await root.getRun(name, "last")).flow?.runChanges).toBeUndefined();
  });

  test("is not repaired by others if the fix runs as the owner's Unix account", async () => {
    const { name, apply, rerun } = await failedRun();
    await apply({ ...FIXED, here: "/srv" });
    const rejected = { error: { message: expect.stringContaining("Unix account") } };

    expect(await rerun(operator)).toMatchObject(rejected);
    expect(await rerun(root)).toMatchObject(rejected);
    expect(await backfill(operator, name)).toMatchObject(rejected);
  });

  test("is repaired with the secrets that the owner still has, whatever the caller has", async () => {
    const { name, apply, rerun } = await failedRun("admin");
    value(await root.setSecret({ name, value: Buffer.from("x"), users: [] }));
    await apply({ ...FIXED, secrets: [{ name, variable: "S" }] });

    value(await root.setUser({ name, role: "submitter" }));
    expect(await rerun(root)).toMatchObject(FORBIDDEN);
    value(await root.setUser({ name, role: "admin" }));
    expect(await rerun(operator)).toMatchObject({ ok: true });
  });

  test("is not repaired for a disabled owner, and names the remedy after a take-over", async () => {
    const { name, apply, rerun } = await failedRun();
    value(await root.setUser({ name, role: "", disabled: true }));
    expect(await rerun(operator)).toMatchObject({ error: { code: "refused" } });

    await apply(FIXED, root);

    for (const current of [true, false]) {
      const hint = expect.stringContaining(`nl schedule run ${name}`);
      expect(await rerun(root, current)).toMatchObject({ error: { hint } });
    }
  });

  test("names the new owner in a rerun after a take-over", async () => {
    const { apply, rerun } = await failedRun();
    await apply(FIXED, root);

    expect(JSON.stringify(await rerun(root, false))).toContain('"newOwner":"root"');
  });
});

test("an operator cannot run a template, which operators can edit, as another user", async () => {
  const owner = await cluster.client({ user: "tom", role: "submitter" });
  const definition = JSON.stringify({ jobs: { a: { run: "true" } } });
  value(await operator.putTemplate({ name: "shared", definition }));
  const jobs = [{ name: "a", spec: { ...FIXED, labels: { [TYPE_LABEL]: "shared" } } }];
  const { flowId: flow, jobs: steps } = value(
    await owner.submitFlow({ flowId: newJobId(), name: "f", jobs }),
  );
  value(await owner.waitJob(steps[0]?.jobId ?? "", AbortSignal.timeout(50_000)));
  const request = { flow, newFlowId: newJobId(), onlyFailed: false, current: true };

  expect(await operator.rerunFlow(request)).toMatchObject(FORBIDDEN);
  expect(await owner.rerunFlow(request)).toMatchObject({ ok: true });
});

test("after a take-over, a scheduled time names its backfill", () => {
  const nightly = new RecordedSchedule();
  nightly.fire(1);
  const [first] = nightly.state.jobs.values();

  const changes = first && changesOfJob(nightly.state, { ...first, principal: "user/former" });

  expect(changes?.takeOver?.command).toMatch(
    /^nl schedule backfill nightly --from (\S+) --to \1 --rerun$/,
  );
});
