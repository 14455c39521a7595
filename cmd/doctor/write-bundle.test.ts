import { afterAll, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { failWith } from "../../engine/model/error-code.ts";
import type { World } from "../cli/world.ts";
import { warning } from "./finding.ts";
import { writeBundle } from "./write-bundle.ts";

const root = mkdtempSync(join(tmpdir(), "nl-bundle-"));
afterAll(() => rmSync(root, { recursive: true, force: true }));

const PLANTED = "hunter2";

/** Sample log: nl's own lines, a task failure that quotes its command, and crash output. */
const LOG = [
  '{"at":"2026-01-01T00:00:00.000Z","level":"info","message":"serving","node":"n1"}',
  `{"level":"warn","message":"a task could not be handed over","attempt":"a1","detail":"sh -c ${PLANTED}"}`,
  `{"level":"warn","message":"traces are not taken","endpoint":"https://me:${PLANTED}@host/"}`,
  `error: cannot parse ${PLANTED}`,
  "    at submitJob (/opt/nl/engine/api/submit-job.ts:12:5)",
  `    at ${PLANTED}`,
  `{"message":"cut in the middle","detail":"${PLANTED}`,
];

test("the bundle contains versions, findings and the log, but no secrets", async () => {
  const cluster = {
    format: 1,
    name: "dev",
    clusterId: "c",
    nodes: [{ id: "n1", rpcPort: 1, httpPort: 2 }],
  };
  mkdirSync(join(root, "n1", "certs"), { recursive: true });
  writeFileSync(join(root, "cluster.json"), JSON.stringify({ ...cluster, password: PLANTED }));
  writeFileSync(join(root, "n1", "nl.log"), LOG.join("\n"));
  writeFileSync(join(root, "n1", "certs", "ca-key.pem"), PLANTED);
  const file = join(root, "report.txt");

  const env = { NL_TOKEN: PLANTED, NL_ADDR: "", HOME: PLANTED };
  const here = [
    {
      directory: join(root, "n1"),
      nodeId: "n1",
      clusterId: "c",
      isRunning: false,
      isJoined: false,
    },
  ];
  const findings = [warning("docker", `tcp://me:${PLANTED}@host is away`)];
  const world = { env, err: () => {} } as unknown as World;
  await writeBundle(file, { root, findings, here, cluster: failWith("no_cluster", "none") }, world);

  const text = readFileSync(file, "utf8");
  expect(text).not.toContain(PLANTED);
  for (const expected of ["is away", '"serving"', "submit-job.ts:12:5", "NL_TOKEN", '"nl":"']) {
    expect(text).toContain(expected);
  }
  expect(statSync(file).mode & 0o777).toBe(0o600);
});
