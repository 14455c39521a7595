import { expect, test } from "bun:test";
import { GetJobResponse } from "../../../proto/gen/nl/v1/jobs.ts";
import { SelectJobsResponse } from "../../../proto/gen/nl/v1/selection.ts";
import { FakeServers } from "../testing/fake-server.ts";

const id = "0123456789ab";

test("a server of 1.6.0 selects by id, and a name gets an error that says so", async () => {
  const servers = new FakeServers();
  const unary = () => ({ value: GetJobResponse.fromPartial({ job: { id } }) });
  const old = await servers.client([(await servers.start({ featureLevel: 14, unary })).address]);

  const selected = await old.selectJobs({ words: [id.slice(0, 6), "nightly"] });
  await servers.stop();

  const targets = selected.ok ? selected.value.targets : [];
  expect(targets[0]).toMatchObject({ kind: "job", id });
  expect(targets[1]?.failure?.message).toContain("older nl, which cannot look up the name nightly");
});

test.each([
  { what: "a name", word: "nightly", date: undefined, calls: 1 },
  { what: "a date", word: "nightly", date: "last", calls: 1 },
  { what: "an id", word: id, date: undefined, calls: 0 },
])(
  "during a rolling upgrade, $what takes $calls calls to an upgraded server",
  async ({ word, date, calls }) => {
    const servers = new FakeServers();
    const unary = () => ({ value: GetJobResponse.fromPartial({ job: { id } }) });
    const seen: unknown[] = [];
    const selectJobs = (request: unknown) => {
      seen.push(request);
      return { value: SelectJobsResponse.fromPartial({ targets: [{ id }] }) };
    };
    const started = await Promise.all(
      [{ unary }, { unary }, { selectJobs }].map((one) =>
        servers.start({ featureLevel: 14, ...one }),
      ),
    );
    const client = await servers.client(started.map(({ address }) => address));

    const selected = await client.selectJobs({ words: [word], date });
    await servers.stop();

    expect(selected).toMatchObject({ ok: true, value: { targets: [{ id }] } });
    expect(seen).toHaveLength(calls);
  },
);
