import { afterAll, beforeAll, expect, test } from "bun:test";
import type { GrpcClient } from "../../client/grpc-client.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { changeText } from "../../model/notes/change-text.ts";
import { LiveCluster, newJobId, specOf, value } from "../testing/live-cluster.ts";

let cluster: LiveCluster;
let bob: GrpcClient;
beforeAll(async () => {
  cluster = await LiveCluster.start(2);
  await cluster.leader();
  bob = await cluster.client({ user: "bob", role: "submitter" });
});
afterAll(() => cluster.stop());

const exiting = (name: string, code: number, change: Partial<JobSpec> = {}): JobSpec => ({
  ...specOf("exit", `${code}`),
  name,
  require: ["node=n1"],
  ...change,
});

async function run(spec: JobSpec, client = bob): Promise<string> {
  const { jobId } = value(await client.submitJob({ jobId: newJobId(), spec }));
  return value(await client.waitJob(jobId, AbortSignal.timeout(50_000))).id;
}

async function runFlow(name: string, ...specs: JobSpec[]): Promise<string> {
  const jobs = specs.map((spec) => ({ name: spec.name, spec }));
  const { flowId } = value(await bob.submitFlow({ flowId: newJobId(), name, jobs }));
  for (const { job } of value(await bob.getFlow(flowId)).steps) {
    value(await bob.waitJob(job?.id ?? "", AbortSignal.timeout(50_000)));
  }
  return flowId;
}

async function upload(files: Readonly<Record<string, string>>): Promise<string> {
  const data = Buffer.from(await new Bun.Archive(files).bytes());
  const hash = new Bun.CryptoHasher("sha256").update(data).digest("hex");
  value(await bob.putUpload({ hash, totalBytes: data.length, offset: 0, data }));
  return hash;
}

const changes = async (request: Parameters<GrpcClient["getChanges"]>[0], client = bob) =>
  value(await client.getChanges(request)).comparisons.map((one) => one.changes.map(changeText));

test("names what differs for the owner, and only counts it for a viewer", async () => {
  const setSecret = async (name: string) =>
    value(await bob.setSecret({ name, value: Buffer.from("x"), users: [] }));
  await Promise.all([setSecret("db"), setSecret("api")]);
  const secrets = ["db", "api"].map((name) => ({ name, variable: "" }));
  const first = await upload({ "same.sh": "1", "edited.sh": "1", "removed.sh": "1" });
  const second = await upload({ "same.sh": "1", "edited.sh": "2", "added.sh": "1" });
  await run(exiting("load", 0, { secrets, upload: first, env: { A: "1", B: "1" } }));
  await setSecret("db");
  const edit = { upload: second, env: { A: "1", B: "2" }, require: ["node=n2"] };
  const jobIds = [await run(exiting("load", 1, { secrets, ...edit }))];
  await Promise.all([setSecret("db"), setSecret("api")]);

  expect(await changes({ jobIds })).toEqual([
    [
      "3 uploaded files: added.sh, edited.sh, removed.sh",
      "command",
      "1 variable: B",
      "1 secret: db",
      "1 job field: require",
      "node: n1 → n2",
    ],
  ]);
  expect(await changes({ jobIds }, await cluster.client({ user: "vi", role: "viewer" }))).toEqual([
    ["3 uploaded files", "command", "1 variable", "1 secret", "1 job field", "node"],
  ]);
});

test("compares with the newest earlier success of the same owner and flow name", async () => {
  await run(exiting("build", 0));
  const success = await run(exiting("build", 0));
  await run(exiting("build", 0), await cluster.client({ user: "eve" }));
  await runFlow("site", exiting("build", 0));
  const failure = await run(exiting("build", 1));
  const later = await run(exiting("build", 0));

  const { comparisons } = value(await bob.getChanges({ jobIds: [failure, later] }));

  expect(comparisons).toMatchObject([{ jobId: failure, successId: success }]);
  expect(await changes({ flow: await runFlow("app", exiting("build", 1)) })).toEqual([]);
});

test("names the earlier steps that changed, but not for a change that all steps share", async () => {
  const steps = (code: number, day: string, source: Partial<JobSpec>): JobSpec[] => {
    const after = (job: string) => ({ env: { day }, after: [{ job, when: "success" as const }] });
    return [
      exiting("fetch", 0, { env: { day }, ...source }),
      exiting("clean", 0, after("fetch")),
      exiting("merge", code, after("clean")),
      exiting("report", 0, after("merge")),
    ];
  };
  await runFlow("etl", ...steps(0, "1", {}));
  await runFlow("etl", ...steps(1, "2", { command: ["echo", "new"] }));

  expect(await changes({ flow: "etl" })).toEqual([
    ["command", "1 variable: day", "1 earlier step: fetch"],
  ]);
});

test("the history names an array whose last element completed as the failed job", async () => {
  const array = (...items: string[]) => ({
    command: ["exit", "{}"],
    array: { count: 2, maxParallel: 0, items, only: [], placeholders: true },
  });
  await run(exiting("parts", 0, array("0", "0")));
  const failedId = await run(exiting("parts", 0, array("1", "0")));

  expect(value(await bob.getHistory({ name: "parts" })).jobs).toMatchObject([{ failedId }]);
  expect(await changes({ jobIds: [failedId] })).toEqual([["1 job field: array"]]);
});
