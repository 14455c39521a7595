import { afterAll, beforeAll, expect, test } from "bun:test";
import { join } from "node:path";
import { z } from "zod";
import { SCHEMA_KINDS } from "../../documents/schema-files.ts";
import { ROUTES } from "../operations/registry.ts";
import { LiveCluster, value } from "../testing/live-cluster.ts";
import { openApi } from "./open-api.ts";

let cluster: LiveCluster;
let address: string;
let token: string;

beforeAll(async () => {
  cluster = await LiveCluster.start(1);
  await cluster.leader();
  const client = await cluster.client();
  address = value(await client.getStatus()).webAddress;
  token = value(await client.createToken({ user: "", role: "", lifetimeMillis: 0 })).token;
});
afterAll(() => cluster.stop());

/** Calls a route, and checks the request and the response against the schemas that OpenAPI publishes. */
async function call(path: string, { id = "", body }: { id?: string; body?: object } = {}) {
  const verb = body === undefined ? "get" : "post";
  const route = ROUTES.find((one) => one.path === path && one.verb === verb);
  route?.body["application/json"]?.parse(body);
  const response = await fetch(`${address}${path.replace("{id}", id)}`, {
    method: verb,
    headers: { authorization: `Bearer ${token}` },
    body: JSON.stringify(body) ?? null,
  });
  const { api: _, ...answer } = z.looseObject({}).parse(await response.json());

  expect(response.ok, JSON.stringify(answer)).toBe(true);
  expect(route?.response["application/json"]?.safeParse(answer).error?.issues).toBeUndefined();
  expect(route?.response).toHaveProperty(["application/json"]);
  return answer;
}

const idOf = async (path: string, body: object, id = ""): Promise<string> =>
  String((await call(path, { body, id }))["id"]);

test("job records match their schemas, with attempts, reruns and arrays", async () => {
  const id = await idOf("/v1/jobs", {
    command: ["echo", "hello"],
    env: { A: "1" },
    resources: { cpu: 0.1, memory: "64Mi" },
    retries: 1,
    files: { "/work/a": "text", "/work/b": { base64: "/w==", executable: true } },
    concurrency: { key: "deploy", overlap: "replace" },
  });
  const finished = await call("/v1/jobs/{id}/wait", { id });
  const rerun = await call("/v1/jobs/{id}", { id: await idOf("/v1/jobs/{id}/rerun", {}, id) });
  const array = await idOf("/v1/jobs", { command: ["echo"], array: 2, after: [id] });

  expect(finished).toMatchObject({ job: { attempts: [{ number: 1 }] } });
  expect(rerun).toMatchObject({ job: { rerunOf: id } });
  expect(await call("/v1/jobs/{id}/wait", { id: array })).toMatchObject({
    job: { elements: { total: 2 } },
  });
  expect((await call("/v1/jobs"))["jobs"]).not.toBeEmpty();
});

test("flow records match their schemas", async () => {
  const jobs = { build: { command: ["echo"] }, check: { command: ["echo"], after: "build" } };
  const id = await idOf("/v1/flows", { name: "release", jobs });

  expect(await call("/v1/flows/{id}", { id })).toMatchObject({
    steps: [{ job: { flow: id } }, {}],
  });
  expect(await call("/v1/flows")).toMatchObject({ flows: [{ id }] });
});

test("schedule records match their schemas", async () => {
  const id = "nightly";
  await call("/v1/schedules/{id}", {
    id,
    body: { cron: "@daily", driver: "auto", command: ["echo"] },
  });
  await call("/v1/schedules/{id}/run", { id, body: {} });

  expect(await call("/v1/schedules/{id}", { id })).toMatchObject({ history: [{}] });
  expect(await call("/v1/schedules")).toMatchObject({ schedules: [{ name: id }] });
});

test("cluster records match their schemas", async () => {
  const paths = ROUTES.filter(({ serves }) =>
    /\/(ListNodes|GetStatus|ListMembers|ListLog)$/.test(serves.join()),
  );

  for (const { path } of paths) await call(path);

  expect(paths).toHaveLength(4);
});

test("every reference in the OpenAPI document resolves", () => {
  const document = openApi();

  const references = JSON.stringify(document).matchAll(/"\$ref":"([^"]*)"/g);

  expect(new Set([...references].map(([, target]) => target))).toEqual(
    new Set(Object.keys(document.components.schemas).map((id) => `#/components/schemas/${id}`)),
  );
});

test("the checked-in JSON Schemas are served without authentication", async () => {
  for (const kind of SCHEMA_KINDS) {
    const response = await fetch(`${address}/v1/schemas/${kind}.json`);
    const file = Bun.file(join(import.meta.dir, `../../../proto/schemas/${kind}.json`));

    expect(await response.text()).toBe(await file.text());
  }
});
