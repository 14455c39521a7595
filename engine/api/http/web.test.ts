import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import type { Role } from "../../security/identity.ts";
import { LiveCluster, newJobId, value } from "../testing/live-cluster.ts";

/** A whole node, called over its plain HTTP port as curl does. */

let cluster: LiveCluster;
let address: string;

beforeAll(async () => {
  cluster = await LiveCluster.start(1);
  await cluster.leader();
  address = value(await (await cluster.client()).getStatus()).webAddress;
});
afterAll(() => cluster.stop());

type RequestOptions = RequestInit & { readonly role?: Role; readonly user?: string };

async function tokenOf(role: Role = "admin", user = "alice"): Promise<string> {
  const client = await cluster.client({ role, user });
  return value(await client.createToken({ user: "", role: "", lifetimeMillis: 0 })).token;
}

async function callApi(
  path: string,
  { role, user, ...init }: RequestOptions = {},
): Promise<Response> {
  const headers = { authorization: `Bearer ${await tokenOf(role, user)}`, ...init.headers };
  return fetch(`${address}${path}`, { ...init, headers });
}

/** The fields that some answers have. */
type Answer = {
  readonly id: string;
  readonly existed: boolean;
  readonly detail: string;
  readonly job: unknown;
};

const read = async (response: Response): Promise<Answer> => (await response.json()) as Answer;

const post = (body: unknown): RequestInit => ({ method: "POST", body: JSON.stringify(body) });

async function submitted(command: readonly string[], more: RequestOptions = {}): Promise<string> {
  const response = await callApi("/v1/jobs", { ...post({ command }), ...more });
  expect(response.status).toBe(201);
  return (await read(response)).id;
}

describe("REST", () => {
  test("accepts a job, waits for it and returns its output", async () => {
    const id = await submitted(["echo", "hello"]);

    const { job } = await read(await callApi(`/v1/jobs/${id}/wait`));
    const output = await (await callApi(`/v1/jobs/${id}/output`)).text();

    expect(job).toMatchObject({ id, state: "completed", exitCode: 0, by: "user/alice" });
    expect(output).toContain("hello");
  });

  test("gives a waiting job the same reason and remedy as gRPC does", async () => {
    const id = await submitted([], post({ command: ["true"], here: "/data", require: { a: "b" } }));

    const explained = await (await callApi(`/v1/jobs/${id}/explain`)).json();
    const { job, remedy, nodeChange } = value(await (await cluster.client()).getJob(id));

    expect(remedy).toStartWith("set the job's field machine");
    expect(remedy).toEndWith("nl agent --account alice=ACCOUNT --shared /data --label a=b");
    expect(job?.waitingFor).toEndWith(`: ${remedy}`);
    expect(nodeChange?.settings.at(-1)).toEqual({ name: "label", value: "a=b" });
    expect(explained).toMatchObject({ waitingFor: job?.waitingFor });
  });

  test("serves output as a download that no browser renders", async () => {
    const id = await submitted(["echo", "<script>"]);
    await callApi(`/v1/jobs/${id}/wait`);

    const { headers } = await callApi(`/v1/jobs/${id}/output`);

    expect(headers.get("x-content-type-options")).toBe("nosniff");
    expect(headers.get("content-disposition")).toStartWith("attachment;");
  });

  test("rejects a query that is not UTF-8", async () => {
    const latin = await callApi("/v1/jobs?name=%A7");
    const valid = await callApi("/v1/jobs?name=%C2%A7");

    const replaced = await callApi("/v1/templates/custom/jobs?a=%EF%BF%BD", { method: "POST" });

    expect([latin.status, valid.status]).toEqual([400, 200]);
    expect((await read(replaced)).detail).toContain("invalid UTF-8");
  });

  test("removes a finished job, and a wait still returns its outcome", async () => {
    const id = await submitted(["exit", "3"]);
    await callApi(`/v1/jobs/${id}/wait`);

    const removed = await callApi(`/v1/jobs/${id}`, { method: "DELETE" });
    const deleted = await callApi(`/v1/jobs/${id}`);
    const { job } = await read(await callApi(`/v1/jobs/${id}/wait`));

    expect([removed.status, deleted.status]).toEqual([200, 410]);
    expect(await deleted.json()).toMatchObject({ code: "expired" });
    expect(job).toMatchObject({ id, state: "failed", exitCode: 3 });
  });

  test("the same key is the same job, for the same caller", async () => {
    const keyed = { ...post({ command: ["hold"] }), headers: { "idempotency-key": "nightly" } };

    const answers: Answer[] = [];
    for (const user of ["alice", "alice", "bob"]) {
      answers.push(await read(await callApi("/v1/jobs", { ...keyed, user })));
    }

    const [first, again, other] = answers;
    expect(again).toMatchObject({ id: first?.id, existed: true });
    expect(other).not.toMatchObject({ id: first?.id });
  });

  test("an error is a problem document with a code and a hint", async () => {
    const unknown = await callApi(`/v1/jobs/${newJobId()}`);
    const badSpec = await callApi("/v1/jobs", post({ command: ["true"], priorty: 1 }));
    const badQuery = await callApi("/v1/jobs?limit=many");

    expect(unknown.headers.get("content-type")).toBe("application/problem+json");
    expect(await unknown.json()).toMatchObject({ status: 404, code: "not_found" });
    expect(await badSpec.json()).toMatchObject({
      code: "invalid_spec",
      hint: "did you mean priority?",
    });
    expect((await read(badQuery)).detail).toContain("limit");
  });

  test("names an unknown field and lists the known ones", async () => {
    const lines = `${JSON.stringify({ run: "a" })}\n${JSON.stringify({ run: "b" })}`;

    const answers = await Promise.all([
      callApi("/v1/nodes/n1/drain", post({ deadlineMillis: 5 })),
      callApi("/v1/nodes/n1/drain", { method: "POST", body: "deadline=5m" }),
      callApi("/v1/users/bob", post({ role: "boss" })),
      callApi("/v1/jobs", { method: "POST", body: lines }),
      callApi("/v1/join-tokens", post({ uses: 5e9 })),
      callApi("/v1/jobs", { method: "PUT" }),
    ]);

    const problems = await Promise.all(answers.map((answer) => answer.json()));
    expect(problems).toMatchObject([
      { detail: "deadlineMillis: unknown field", hint: "known fields: deadline, message" },
      { code: "invalid_argument", hint: "known fields: deadline, message" },
      { detail: "role: must be one of admin, operator, submitter, viewer" },
      { code: "invalid_spec", hint: expect.stringContaining("application/jsonl") },
      { detail: "uses: must be at most 1000" },
      { status: 405, code: "method_not_allowed" },
    ]);
    expect(answers.at(-1)?.headers.get("allow")).toBe("POST, GET");
  });

  test("reruns a job without a request body, once per idempotency key", async () => {
    const id = await submitted(["exit", "0"]);
    await callApi(`/v1/jobs/${id}/wait`);
    const again = async (init: RequestInit): Promise<Answer> =>
      read(await callApi(`/v1/jobs/${id}/rerun`, { method: "POST", ...init }));
    const headers = { "idempotency-key": "once" };

    const [plain, first, second] = [
      await again({}),
      await again({ headers, body: JSON.stringify({ onlyFailed: false }) }),
      await again({ headers }),
    ];

    expect(new Set([id, plain.id, first.id]).size).toBe(3);
    expect(second).toMatchObject({ id: first.id, existed: true });
  });

  test("accepts short lines whose templates exceed a batch together", async () => {
    await callApi("/v1/templates/large", post({ command: ["true", "a".repeat(60_000)] }));
    const body = `${JSON.stringify({ type: "large", require: ["no-node"] })}\n`.repeat(80);
    const headers = { "content-type": "application/jsonl" };

    const response = await callApi("/v1/jobs", { method: "POST", headers, body });

    const lines = (await response.text()).trim().split("\n");
    expect(lines.filter((line) => line.includes('"existed":false'))).toHaveLength(80);
  });

  test("accepts typed jobs wherever a file may contain them", async () => {
    const typed = { type: "test_sleep", parameters: { seconds: 100 } };
    const lines = { ...post(typed), headers: { "content-type": "application/jsonl" } };
    const jobs = { first: typed, second: { command: ["true"], after: "first" } };

    const one = await read(await callApi("/v1/jobs", post(typed)));
    const line = await read(await callApi("/v1/jobs", lines));
    const flow = await read(await callApi("/v1/flows", post({ jobs })));
    await callApi("/v1/schedules/naps", post({ every: "1h", ...typed }));

    const paths = [`jobs/${one.id}`, `jobs/${line.id}`, `flows/${flow.id}`, "schedules/naps"];
    const found = await Promise.all(
      paths.map(async (path) => (await callApi(`/v1/${path}`)).json()),
    );
    const sleeps = (name: string) => ({ name, spec: { command: ["sleep", "100"] } });
    expect(found).toMatchObject([
      { job: sleeps("test_sleep") },
      { job: sleeps("test_sleep") },
      { steps: [{ job: sleeps("first") }, { job: { name: "second" } }] },
      { jobs: [sleeps("naps")] },
    ]);
    const cancelled = await callApi(`/v1/flows/${flow.id}/cancel`, { method: "POST" });
    for (const { id } of [one, line]) await callApi(`/v1/jobs/${id}/cancel`, { method: "POST" });
    expect(await cancelled.json()).toMatchObject({ jobs: [{ name: "second" }, { name: "first" }] });
  });

  test("submits an interactive job and sends its input", async () => {
    const { id } = await read(await callApi("/v1/jobs?interactive", post({ command: ["cat"] })));

    const sent = await callApi(`/v1/jobs/${id}/input`, { method: "POST", body: "by curl" });
    await callApi(`/v1/jobs/${id}/wait`);

    expect(await sent.json()).toMatchObject({ offset: 7 });
    expect(await (await callApi(`/v1/jobs/${id}/output`)).text()).toBe("by curl");
  });
});

describe("authorization", () => {
  test("rejects a request without a token or with a modified one", async () => {
    const token = await tokenOf();
    const changed = `${token.slice(0, -6)}AAAAAA`;

    for (const headers of [
      {},
      { authorization: `Bearer ${changed}` },
      { cookie: `nl-live-cluster=${token}` },
    ]) {
      expect((await fetch(`${address}/v1/status`, { headers })).status).toBe(401);
    }
  });

  test("a wait ends when its token is no longer valid", async () => {
    const client = await cluster.client();
    const made = value(await client.createToken({ user: "", role: "", lifetimeMillis: 0 }));
    const id = await submitted(["hold"]);
    const headers = { authorization: `Bearer ${made.token}` };
    const waiting = fetch(`${address}/v1/jobs/${id}/wait`, { headers });

    value(await client.revokeCredential(`token/${made.tokenId}`));

    expect((await waiting).status).toBe(401);
  });

  test("a submitter reads and cancels its own jobs, not those of others", async () => {
    const id = await submitted(["hold"], { role: "submitter", user: "bob" });
    const cancel = (user: string) =>
      callApi(`/v1/jobs/${id}/cancel`, { method: "POST", role: "submitter", user });

    const spied = await callApi(`/v1/jobs/${id}/output`, { role: "submitter", user: "eve" });

    expect([spied.status, (await cancel("eve")).status, (await cancel("bob")).status]).toEqual([
      403, 403, 200,
    ]);
  });

  test("no user can create a token with a higher role than their own", async () => {
    const bob = await cluster.client({ role: "submitter", user: "bob" });
    const options = { user: "", role: "", lifetimeMillis: 0 };

    const more = await bob.createToken({ ...options, role: "operator" });
    const others = await bob.createToken({ ...options, user: "alice", role: "viewer" });
    const less = await bob.createToken({ ...options, role: "viewer" });

    expect([more, others]).toMatchObject([
      { error: { code: "forbidden" } },
      { error: { code: "forbidden" } },
    ]);
    expect(less).toMatchObject({ ok: true, value: { user: "bob", role: "viewer" } });
  });
});

describe("browsers", () => {
  test("can log in only once with a login link", async () => {
    const { url } = value(await (await cluster.client()).createLogin());

    const first = await fetch(url, { redirect: "manual" });
    const second = await fetch(url, { redirect: "manual" });
    const cookie = first.headers.get("set-cookie")?.split(";")[0] ?? "";
    const status = await fetch(`${address}/v1/status`, { headers: { cookie } });
    const reopened = await fetch(url, { redirect: "manual", headers: { cookie } });
    const elsewhere = await fetch(url, { redirect: "manual", headers: { accept: "text/html" } });

    expect(first.headers.get("set-cookie")).toContain("HttpOnly; SameSite=Strict");
    expect([first.status, second.status, status.status]).toEqual([303, 401, 200]);
    const turns = [reopened, elsewhere].map(({ status: turned, headers }) => [
      turned,
      headers.get("location"),
      headers.get("set-cookie"),
    ]);
    expect(turns).toEqual([
      [303, "/", null],
      [303, "/#used-link", null],
    ]);
  });

  test("cannot send cross-origin requests, or use another site's host name", async () => {
    const foreign: Record<string, string>[] = [
      { origin: "http://evil.example" },
      { origin: "null" },
      { origin: address.replace(/\d+$/, "1") },
      { host: "evil.example" },
      { "sec-fetch-site": "same-site" },
    ];

    for (const headers of foreign) {
      expect([headers, (await callApi("/v1/status", { headers })).status]).toEqual([headers, 403]);
    }
    expect((await callApi("/v1/status", { headers: { origin: address } })).status).toBe(200);
  });
});

describe("flow parameters", () => {
  const FLOW = "parameters: [{name: ids}]\njobs: {count: {command: [echo]}}\n";
  const submit = (query: string, values = "") =>
    callApi(`/v1/flows${query}`, { method: "POST", body: FLOW + values });

  async function valueIn(response: Response): Promise<string | undefined> {
    const { steps } = value(await (await cluster.client()).getFlow((await read(response)).id));
    return steps[0]?.job?.spec?.env["NL_PARAM_ids"];
  }

  test("are read from the body as they were written, or from a long query", async () => {
    const long = "1,".repeat(12_000);

    expect(await valueIn(await submit("", "values: {ids: 3.10}"))).toBe("3.10");
    expect(await valueIn(await submit("", `values: {ids: "${long}"}`))).toBe(long);
    expect(await valueIn(await submit(`?ids=${long}`))).toBe(long);
  });

  test.each([
    ["the URL with its query is too long", `?ids=${"1".repeat(200_000)}`, ""],
    ["values.ids: is also in the query", "?ids=1", "values: {ids: 2}"],
    ["values: must be a mapping", "", "values: [1]"],
  ])("are rejected with: %s", async (detail, query, values) => {
    expect((await read(await submit(query, values))).detail).toStartWith(detail);
  });
});

test("a job, its record and its spec can be submitted again, but not with hidden values", async () => {
  const id = await submitted([], post({ command: ["echo"], env: { A: "1" } }));
  const get = async (one: string, more: RequestOptions = {}) =>
    (await (await callApi(`/v1/jobs/${one}`, more)).json()) as { job: { spec: object } };
  const returned = await get(id);
  const hidden = await get(id, { role: "submitter", user: "bob" });

  for (const body of [returned, returned.job, returned.job.spec]) {
    const copy = await submitted([], post(body));
    expect(copy).not.toBe(id);
    expect((await get(copy)).job.spec).toEqual(returned.job.spec);
  }
  expect((await read(await callApi("/v1/jobs", post(hidden)))).detail).toContain("was hidden");
});
