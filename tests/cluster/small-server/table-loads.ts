import { expect } from "bun:test";
import { ARCHIVES_MAX } from "../../../engine/model/blobs/divided-upload.ts";
import { SECRET_BYTES_MAX, SPEC_FILES_BYTES_MAX } from "../../../engine/model/job-spec.ts";
import { LIMITS } from "../../../engine/model/limits.ts";
import { joinWorkers, WorkerFleet } from "../../../scripts/bench/nodes/worker-fleet.ts";
import { fill, rejectionOf, repeat } from "./repeat.ts";
import type { SmallServer } from "./server.ts";

const LIMIT = /limit|at most|too many|already has/;
const BUDGET = /memory budget/;
const DAY_MILLIS = 86_400_000;
export const FLOW_STEPS = 256;
/** No node suits such a job. */
export const WAITS = { command: ["true"], require: { disk: "no" }, driver: "auto" };

const name = (i: number): string => `x${i}`.padEnd(32, "x");
const filler = (i: number, bytes: number): string => `${i}`.padEnd(bytes, "x");
const numbers = (count: number): number[] => Array.from({ length: count }, (_, i) => i);

/** Each fills tables of the state through the API, with entries of the largest size. */
export const TABLE_LOADS = {
  async "users and their settings"(server) {
    const { client } = server;
    const post = (route: string, body: object) => (i: number) =>
      server.send(`POST ${route}/${name(i)}`, body);
    const upTo = (countMax: number) => ({ countMax, until: LIMIT });
    const addAndRemove = async (i: number): Promise<string> =>
      (await server.send(`POST /v1/users/r${name(i)}`, { role: "viewer" })) ||
      server.send(`DELETE /v1/users/r${name(i)}`);
    await repeat(LIMITS.removedUsers + 1, addAndRemove);
    await fill("users", upTo(LIMITS.users), post("/v1/users", { role: "submitter" }));
    const members = numbers(100).map(name);
    await fill("teams", upTo(LIMITS.teams), (i) =>
      server.send(`POST /v1/teams/t${i}`, { members }),
    );
    await fill(
      "quotas",
      upTo(LIMITS.quotas),
      post("/v1/quotas", { running: 1, jobs: 1, share: 1 }),
    );
    await fill("join tokens", upTo(LIMITS.joinTokens), () =>
      server.send("POST /v1/join-tokens", {}),
    );
    const changes = [{ node: "", amount: 1 }];
    await fill("resources", upTo(LIMITS.resourceAmounts), post("/v1/resources", { changes }));
    await repeat(LIMITS.slurmReservations + 1, () => client.reserveSlurmIds(1).then(rejectionOf));
    const pause = async (): Promise<string> =>
      (await server.send("POST /v1/cluster/pause", { message: filler(0, 200) })) ||
      server.send("POST /v1/cluster/resume");
    await repeat(LIMITS.clusterEvents / 2 + 1, pause, 1);
    const receivers = [
      { to: `http://127.0.0.1:${server.cluster.portBase + 29}/${filler(0, 500)}` },
    ];
    await repeat(LIMITS.defaultReceivers + 1, async (i) => {
      const user = { user: `o${i}`, role: "submitter", lifetimeMillis: DAY_MILLIS };
      const created = await client.createToken(user);
      if (!created.ok) return created.error.message;
      return server.send("POST /v1/notifications/default", { receivers }, created.value.token);
    });
    const token = { role: "viewer", lifetimeMillis: DAY_MILLIS, note: filler(0, 200) };
    await fill("tokens", upTo(LIMITS.credentials), (i) =>
      client.createToken({ ...token, user: name(i % 500) }).then(rejectionOf),
    );
  },

  async "secrets and templates"(server) {
    const value = Buffer.alloc(SECRET_BYTES_MAX, "s");
    const setSecret = (i: number) => server.send(`POST /v1/secrets/${name(i)}`, value);
    await fill("secrets", { countMax: LIMITS.secrets, until: LIMIT }, setSecret);
    await repeat(LIMITS.secretUpdates + 1, () => setSecret(0), 1);
    // Ten versions of each. This size reaches the limits of their number and of their size together.
    const put = (i: number) =>
      server.send(`POST /v1/templates/${name(i % 200)}`, `run: echo ${filler(i, 8_300)}`);
    await repeat(LIMITS.templateVersions, put, 8);
    await fill("further templates", { countMax: 200, until: LIMIT }, (i) =>
      server.send(`POST /v1/templates/t${i}`, `run: echo ${filler(i, 60_000)}`),
    );
  },

  async "large schedules and their edits"(server) {
    const put = (i: number, edit: number) =>
      server.send(`POST /v1/schedules/${name(i)}`, {
        cron: "0 0 1 1 *",
        ...WAITS,
        env: { A: filler(i, 60_000), B: filler(edit, 60_000) },
      });
    const until = { countMax: LIMITS.schedules, until: BUDGET, atOnce: 8 };
    await fill("schedules", until, (i) => put(i, 0));
    await repeat(20 * (LIMITS.scheduleChanges + 1), (i) => put(i % 20, i + 1), 4);
    const addAndRemove = async (i: number): Promise<string> =>
      (await server.send(`POST /v1/schedules/r${i}`, { cron: "0 0 1 1 *", ...WAITS })) ||
      server.send(`DELETE /v1/schedules/r${i}`);
    await repeat(2, (i) => server.send(`DELETE /v1/schedules/${name(i)}`));
    await repeat(LIMITS.removedSchedules + 1, addAndRemove, 2);
  },

  async "the smallest schedules"(server) {
    await fill("schedules", { countMax: LIMITS.schedules, until: BUDGET, atOnce: 8 }, (i) =>
      server.send(`POST /v1/schedules/${name(i)}`, { cron: "0 0 1 1 *", ...WAITS }),
    );
  },

  async "flows with the most steps"(server) {
    const step = (i: number) => [name(i), { ...WAITS, after: i === 0 ? [] : [name(i - 1)] }];
    const jobs = Object.fromEntries(numbers(FLOW_STEPS).map(step));
    await fill("flows", { countMax: 400, until: BUDGET, atOnce: 2 }, (i) =>
      server.send("POST /v1/flows", { name: name(i), jobs }),
    );
  },

  async "divided uploads"(server) {
    const archives = numbers(ARCHIVES_MAX).map((i) => Buffer.from(`${i}`));
    const hashes = archives.map((data) => Bun.SHA256.hash(data, "hex"));
    await repeat(ARCHIVES_MAX, (i) => server.send(`POST /v1/uploads/${hashes[i]}`, archives[i]));
    await fill("lists", { countMax: ARCHIVES_MAX - 1, until: /archives/, atOnce: 4 }, (i) =>
      server.client.putUploadList([...hashes.slice(i), ...hashes.slice(0, i)]).then(rejectionOf),
    );
  },

  async "webhook deliveries"(server) {
    const secret = "a-long-random-value";
    await repeat(1, () => server.send("POST /v1/secrets/hook", Buffer.from(secret)));
    const schedule = { webhook: { verify: "bearer", secret: "hook" }, ...WAITS };
    await repeat(8, (i) => server.send(`POST /v1/schedules/h${i}`, schedule));
    const deliver = (i: number, bytes: number) =>
      server.send(`POST /v1/hooks/h${i % 8}`, Buffer.alloc(bytes, `${i} `), secret);
    await fill("deliveries of 25 MB", { countMax: 20, until: /larger than/ }, (i) =>
      deliver(i, 25_000_000),
    );
    const until = { countMax: 10_000, until: BUDGET, atOnce: 8 };
    await fill("deliveries", until, async (i) => {
      // A schedule accepts 3 MiB each second.
      await Bun.sleep(25);
      return deliver(i, SPEC_FILES_BYTES_MAX);
    });
  },

  async "undelivered notifications"(server) {
    const fetch = (): Response => new Response("", { status: 503 });
    await using receiver = Bun.serve({ hostname: "127.0.0.1", port: 0, fetch });
    const line = (i: number): string =>
      JSON.stringify({ ...WAITS, notify: `${receiver.url}${i % (LIMITS.failingReceivers + 100)}` });
    const lines = numbers(LIMITS.notifications + 100).map(line);
    await repeat(1, async () => {
      const { code, stderr } = await server.attempt(
        ["submit", "--jsonl", "-f", "-"],
        lines.join("\n"),
      );
      return code === 0 ? "" : stderr;
    });
    await server.nl("cancel", "--all", "--yes");
    // Each receiver fails at least once meanwhile.
    await Bun.sleep(15_000);
    const metrics = await (await server.fetch("GET /metrics")).text();
    expect(metrics).toContain(`nl_notifications_pending ${LIMITS.notifications}`);
    console.log(/^nl_notification_receivers_failing.*/m.exec(metrics)?.[0]);
  },

  async "worker nodes"(server, cleanups) {
    const directory = server.lab.path("workers");
    const joined = joinWorkers(server.client, directory, 800);
    const rejection = await joined.then(String, String);
    await fill("workers", { countMax: 0, until: BUDGET }, async () => rejection);
    const fleet = new WorkerFleet(directory);
    cleanups.defer(() => fleet.stop());
    await fleet.growTo(760);
  },
} satisfies Record<string, (server: SmallServer, cleanups: AsyncDisposableStack) => Promise<void>>;
