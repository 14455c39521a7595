import type { Submission } from "../../engine/client/client.ts";
import { type ConnectOptions, connect } from "../../engine/client/grpc-client.ts";
import type { JobId } from "../../engine/lib/ids.ts";
import type { Result } from "../../engine/lib/result.ts";

/** A program written against the client of commit a5f305d4. Never edit it to make it pass. */

const spec: Submission["spec"] = {
  name: "released-later",
  command: ["true"],
  image: "",
  driver: "auto",
  env: {},
  labels: {},
  resources: { cpuMillis: 100, memoryBytes: 32 << 20, pids: 32 },
  timeoutMillis: 60_000,
  startTimeoutMillis: 60_000,
  killGraceMillis: 1_000,
  retries: { count: 0, backoffMillis: 500, maxBackoffMillis: 5_000, onExit: [], notOnExit: [] },
  onLost: "rerun",
  once: false,
  priority: 50,
  outputKeepBytes: 65_536,
  entrypoint: [],
  workdir: "/tmp",
  user: "",
  network: "none",
  tmpBytes: 0,
  pull: "missing",
  stdin: "",
  interactive: false,
  held: false,
  files: [],
  upload: "",
  volumes: [],
  secrets: [],
  artifacts: [],
  devices: [],
  gpus: "",
  result: "",
  notify: [],
  require: ["disk=none"],
  prefer: [],
  placement: "",
  after: [],
  array: null,
  concurrency: null,
};

const id = (n: number): JobId => `10000000000${n}` as JobId;

/** Every call that takes a spec. No node has the required label, so the jobs stay pending. */
export async function submitSpecs(options: ConnectOptions) {
  const client = connect(options);
  const data = Buffer.alloc(1024);
  const upload = new Bun.CryptoHasher("sha256").update(data).digest("hex");
  value(await client.putUpload({ hash: upload, totalBytes: data.length, offset: 0, data }));
  const { jobId } = value(await client.submitJob({ jobId: id(1), spec: { ...spec, upload } }));
  value(await client.holdJob(jobId));
  value(await client.releaseJob(jobId));
  value(await client.cancelJob(jobId));
  const changed = { ...spec, workdir: "/" };
  value(await client.rerunJob({ jobId, newJobId: id(2), spec: changed, onlyFailed: false }));
  value(await client.submitFlow({ flowId: id(3), name: "flow", jobs: [{ name: "step", spec }] }));
  const workdir = value(await client.getJob(id(2))).job?.spec?.workdir;
  const flows = value(await client.listFlows("flow")).flows.length;
  client.close();
  return { workdir, flows };
}

/** Calls whose requests are written out field by field. */
export async function administer(options: ConnectOptions) {
  const client = connect(options);
  value(await client.setSecret({ name: "key", value: Buffer.from("x"), users: [] }));
  value(await client.setUser({ name: "bob", role: "submitter" }));
  value(await client.createToken({ user: "bob", role: "viewer", lifetimeMillis: 60_000 }));
  value(await client.putTemplate({ name: "greet", definition: '{"run": "echo"}' }));
  const rendered = value(await client.renderTemplate({ name: "greet", parameters: {} }));
  const secrets = value(await client.listSecrets()).secrets.map(({ name }) => name);
  const { role } = value(await client.whoAmI());
  client.close();
  return { name: rendered.spec?.name, secrets, role };
}

function value<T>(result: Result<T, unknown>): T {
  if (!result.ok) throw new Error(JSON.stringify(result.error));
  return result.value;
}
