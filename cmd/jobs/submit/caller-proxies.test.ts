import { afterAll, beforeAll, expect, test } from "bun:test";
import { join } from "node:path";
import { Repository } from "../../apply/testing/repository.ts";

let repository: Repository;

beforeAll(async () => {
  repository = await Repository.start();
});

afterAll(() => repository.stop());

const PROXIED = { env: { https_proxy: "http://proxy.test:3128", no_proxy: ".test" } };
const JOB = { run: "true", here: "." };

const fileOf = (document: object): string =>
  join(repository.write("d", { "a.json": JSON.stringify(document) }), "a.json");

test.each<[string, object]>([
  ["submit --id aaaaaaaaaaaa -f", JOB],
  ["submit --jsonl -f", { ...JOB, id: "bbbbbbbbbbbb" }],
  ["flow run --id cccccccccccc", { name: "daily", jobs: { one: JOB } }],
])("nl %s can be repeated from a shell with other proxies", async (command, document) => {
  const words = [...command.split(" "), fileOf(document)];

  const first = await repository.nl(words, { env: {} });
  const second = await repository.nl(words, PROXIED);

  expect([first, second]).toMatchObject([{ code: 0 }, { code: 0 }]);
  expect(first.err).not.toContain("proxy");
  expect(second.err).toContain("does not get https_proxy, no_proxy");
});

test.each<[string, object]>([
  ["submit --id dddddddddddd -e https_proxy -f", JOB],
  ["submit --jsonl -f", JOB],
])("nl %s passes the proxy", async (command, document) => {
  const { out } = await repository.nl([...command.split(" "), fileOf(document)], PROXIED);

  const job = await repository.nl(["inspect", out.trim(), "-o", "json"]);

  expect(job.out).toContain(PROXIED.env.https_proxy);
});
