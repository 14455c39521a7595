import { afterAll, beforeAll, expect, test } from "bun:test";
import type { GrpcClient } from "../../client/grpc-client.ts";
import { LiveCluster, newJobId, value } from "../testing/live-cluster.ts";

/** Templates from the call to the job, over gRPC and REST. */

let cluster: LiveCluster;
let operator: GrpcClient;
let submitter: GrpcClient;

beforeAll(async () => {
  cluster = await LiveCluster.start(1);
  await cluster.leader();
  operator = await cluster.client({ user: "olga", role: "operator" });
  submitter = await cluster.client({ user: "sam", role: "submitter" });
});
afterAll(() => cluster.stop());

const put = (client: GrpcClient, job: object) =>
  client.putTemplate({ name: "greet", definition: JSON.stringify(job) });

test("a template has versions, and its jobs are labelled with theirs", async () => {
  const parameters = [{ name: "guest" }];
  value(await put(operator, { parameters, command: ["echo", "hi", "${guest}"] }));
  const second = { parameters, command: ["echo", "hello", "${guest}"], labels: { team: "a" } };

  const checked = { name: "greet", definition: JSON.stringify(second), onlyCheck: true };
  expect(value(await operator.putTemplate(checked))).toMatchObject({
    version: 2,
    unchanged: false,
  });
  const changes = [value(await put(operator, second)), value(await put(operator, second))];
  const render = async (name: string) =>
    value(await submitter.renderTemplate({ name, parameters: { guest: "bob" } })).spec;

  expect(changes).toMatchObject([
    { version: 2, unchanged: false },
    { version: 2, unchanged: true },
  ]);
  expect(await render("greet")).toMatchObject({
    name: "greet",
    command: ["echo", "hello", "bob"],
    labels: { team: "a", "nl.template": "greet", "nl.template-version": "2" },
  });
  expect(await render("greet@1")).toMatchObject({ command: ["echo", "hi", "bob"] });
  expect(await render("greet@2")).toMatchObject({ command: ["echo", "hello", "bob"] });
});

test("an invalid template, or one from an unauthorized user, is rejected", async () => {
  const codes = [
    await put(submitter, { run: "true" }),
    await put(operator, { run: "true", tmeout: "5m" }),
    await operator.putTemplate({ name: "a@1", definition: '{"run": "true"}' }),
    await submitter.renderTemplate({ name: "none", parameters: {} }),
    await operator.removeTemplate("none"),
  ].map((answer) => (answer.ok ? "" : answer.error.code));

  expect(codes).toEqual([
    "forbidden",
    "invalid_spec",
    "invalid_argument",
    "not_found",
    "not_found",
  ]);
});

test("one REST request creates a job from parameters and a payload", async () => {
  value(await put(operator, { parameters: [{ name: "guest" }], run: "cat" }));
  const { token } = value(await submitter.createToken({ user: "", role: "", lifetimeMillis: 0 }));
  const address = value(await operator.getStatus()).webAddress;
  const payload = Uint8Array.of(0, 255, 10);
  const headers = { authorization: `Bearer ${token}`, "idempotency-key": newJobId() };
  const call = (body = payload) =>
    fetch(`${address}/v1/templates/greet/jobs?guest=bob`, { method: "POST", headers, body });

  const first = await call();
  const { id } = (await first.json()) as { id: string };
  const again = await call();
  const { job } = value(await submitter.getJob(id));

  headers["idempotency-key"] = newJobId();
  const large = (await (await call(new Uint8Array(100_000))).json()) as { id: string };
  const { job: carried } = value(await submitter.getJob(large.id));

  expect(carried?.spec?.upload).toMatch(/^[0-9a-f]{64}$/);
  expect(carried?.spec?.command.slice(0, 3)).toEqual(["sh", "-c", 'exec "$@" <payload']);
  expect([first.status, again.status]).toEqual([201, 200]);
  expect(job?.spec).toMatchObject({ stdin: payload.toBase64(), env: { NL_PARAM_guest: "bob" } });
});

test("a payload that is too large to set its parameters does not run with defaults", async () => {
  value(await put(operator, { parameters: [{ name: "guest", default: "ann" }], run: "cat" }));
  const { token } = value(await submitter.createToken({ user: "", role: "", lifetimeMillis: 0 }));
  const url = `${value(await operator.getStatus()).webAddress}/v1/templates/greet/jobs`;
  const request = { method: "POST", headers: { authorization: `Bearer ${token}` } };
  const post = async (fields: object, query = "") =>
    (await fetch(url + query, { ...request, body: JSON.stringify(fields) })).status;
  const guest = "x".repeat(70_000);

  expect(await post({ guest })).toBe(413);
  expect(await post({ guest }, "?guest=bob")).toBe(201);
  expect(await post({ guest, other: 1 })).toBe(201);
});
