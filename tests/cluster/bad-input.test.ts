import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { createServer, type Server } from "node:net";
import { join } from "node:path";
import { isMissing } from "../support/requirements.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import type { Outcome } from "./harness/run-nl.ts";

/** Common mistakes get a message, a hint, a stable code and the documented exit code. */

const lab = new Lab();
const absent = await LocalCluster.allocate(lab, "absent");
const cluster = await LocalCluster.allocate(lab, "dev");
const outsider = await LocalCluster.allocate(lab, "stranger");

beforeAll(async () => {
  // Jobs of this cluster have a sandbox but no Docker.
  await Promise.all([
    cluster.nl(["up", "--nodes", "1", "--port-base", String(cluster.portBase)], {
      env: { DOCKER_HOST: "tcp://127.0.0.1:1" },
    }),
    outsider.found(),
  ]);
});
afterAll(() => lab.close());

type Row = {
  readonly words: readonly string[];
  readonly code: number;
  readonly expected: readonly string[];
};

describe("an invalid command line", () => {
  const rows: readonly Row[] = [
    { words: ["ps", "--al"], code: 2, expected: ["unknown flag --al", "did you mean --all?"] },
    {
      words: ["stauts"],
      code: 2,
      expected: ['unknown command "stauts"', 'did you mean "status"?'],
    },
    { words: ["node", "lss"], code: 2, expected: ['unknown command "node lss"', '"ls"'] },
    {
      words: ["ps", "surplus"],
      code: 3,
      expected: ["no job, flow or schedule matches the name or id prefix surplus"],
    },
    { words: ["ps", "--limit", "many"], code: 2, expected: ["limit"] },
    { words: ["ps", "-o", "xml"], code: 2, expected: ['unknown output format "xml"', "jsonl"] },
    { words: ["ps", "--state", "done"], code: 2, expected: ['unknown state "done"', "completed"] },
    { words: ["up", "--nodes", "2"], code: 2, expected: ["--nodes takes 1, 3 or 5"] },
    { words: ["drain"], code: 2, expected: ["nl drain needs NODE"] },
    { words: ["run", "--imge", "x", "--", "true"], code: 125, expected: ["did you mean --image?"] },
    { words: ["run"], code: 125, expected: ["no command specified", "nl run -- echo hello"] },
    { words: ["submit"], code: 2, expected: ["nothing to submit"] },
    { words: ["top"], code: 2, expected: ["nl top needs a terminal"] },
    {
      words: ["cluster", "init", "--dir", "nowhere", "--listen", "0.0.0.0:7171"],
      code: 2,
      expected: ["--listen 0.0.0.0:7171 is not an address that other nodes", "of this machine"],
    },
    {
      words: ["cluster", "init", "--dir", "nowhere", "--listen", "localhost:1", "--name", "Prod"],
      code: 2,
      expected: ['invalid cluster name "Prod"', "a-z, 0-9"],
    },
    {
      words: ["snapshot", "restore", "file", "--dir", "nowhere", "--node", "n1=0.0.0.0:7171"],
      code: 2,
      expected: ["--node 0.0.0.0:7171 is not an address that other nodes", "of this machine"],
    },
    {
      // The web port of the first is the gRPC port of the second.
      words: [
        ...["snapshot", "restore", "file", "--dir", "nowhere"],
        ...["--node", "n1=localhost:7171", "--node", "n2=localhost:7181"],
      ],
      code: 2,
      expected: ["two nodes have the same name or address"],
    },
  ];

  test.each(rows)(
    "$words exits $code with a helpful message",
    async ({ words, code, expected }) => {
      const outcome = await cluster.nl(words);

      expect(outcome.code).toBe(code);
      for (const part of expected) expect(outcome.stderr).toContain(part);
      expectCleanError(outcome);
    },
  );
});

describe("an invalid spec", () => {
  const documents: readonly (Row & { readonly text: string })[] = [
    { words: [], code: 2, text: "comand: [echo]", expected: ["comand", "did you mean command?"] },
    { words: [], code: 2, text: "command: echo hello", expected: ["command", "must be a list"] },
    { words: [], code: 2, text: "run: ''", expected: ["run", "is empty"] },
    { words: [], code: 2, text: "run: x\nretries: {cont: 3}", expected: ["retries.cont", "count"] },
    { words: [], code: 2, text: "run: x\ntimeout: soon", expected: ["timeout"] },
    { words: [], code: 2, text: "run: x\nresources: {memory: -1}", expected: ["resources.memory"] },
    { words: [], code: 2, text: "run: [", expected: ["job.yaml"] },
    { words: [], code: 2, text: "- a list", expected: ["a job spec must be a mapping"] },
  ];

  test.each(documents)("$text is rejected with its field", async ({ text, code, expected }) => {
    writeFileSync(lab.path("job.yaml"), text);

    const outcome = await cluster.nl(["submit", "-f", "job.yaml"]);

    expect(outcome.code).toBe(code);
    for (const part of expected) expect(outcome.stderr).toContain(part);
    expect(outcome.stderr).toContain("code: invalid_spec");
    expectCleanError(outcome);
  });

  test("flags are checked by the same rules, and exit 125 in run", async () => {
    const empty = await cluster.nl(["run", "--", ""]);
    const image = await cluster.nl(["run", "--image", "no spaces", "--", "true"]);

    for (const outcome of [empty, image]) {
      expect(outcome.code).toBe(125);
      expect(outcome.stderr).toContain("code: invalid_spec");
      expectCleanError(outcome);
    }
    expect(empty.stderr).toContain("command");
    expect(image.stderr).toContain("image");
  });

  test("a missing file is named", async () => {
    const outcome = await cluster.nl(["submit", "-f", "nowhere.yaml"]);

    expect(outcome.code).toBe(2);
    expect(outcome.stderr).toContain("nowhere.yaml");
    expectCleanError(outcome);
  });

  test("a bad --jsonl line is rejected with its number; the others are submitted", async () => {
    const lines = ['{"run":"true"}', '{"runn":"true"}', "not json", '{"run":"true"}'];

    const outcome = await cluster.nl(["submit", "--jsonl"], { stdin: lines.join("\n") });

    expect(outcome.code).toBe(8);
    expect(outcome.stdout.trim().split("\n")).toHaveLength(2);
    expect(outcome.stderr).toContain("line 2: ");
    expect(outcome.stderr).toContain("line 3: ");
    expect(outcome.stderr).toContain("2 submitted, 2 refused");
    expectCleanError(outcome);
  });
});

describe("an invalid id", () => {
  test("an unknown id is not found, exit 3", async () => {
    for (const words of [["inspect"], ["logs"], ["cancel"]]) {
      const outcome = await cluster.nl([...words, "zzzzzzzzzzzz"]);

      expect(outcome.code).toBe(3);
      expect(outcome.stderr).toContain("code: not_found");
      expectCleanError(outcome);
    }
  });

  test("an ambiguous prefix lists the matching jobs", async () => {
    await cluster.nl(["submit", "--id", "aaaa00000001", "--", "true"]);
    await cluster.nl(["submit", "--id", "aaaa00000002", "--", "true"]);

    const outcome = await cluster.nl(["inspect", "aaaa"]);

    expect(outcome.code).toBe(2);
    expect(outcome.stderr).toContain("aaaa00000001");
    expect(outcome.stderr).toContain("aaaa00000002");
    expect(outcome.stderr).toContain("code: ambiguous_id");
    expectCleanError(outcome);
  });

  test("reusing an id is a conflict with another spec, and a no-op with the same", async () => {
    const same = await cluster.nl(["submit", "--id", "aaaa00000001", "--", "true"]);
    const other = await cluster.nl(["submit", "--id", "aaaa00000001", "--", "false"]);

    expect(same.code).toBe(0);
    expect(other.code).toBe(4);
    expect(other.stderr).toContain("code: job_conflict");
    expectCleanError(other);
  });

  test("cancelling a finished job reports its state, exit 4", async () => {
    await cluster.nl(["wait", "aaaa00000001"]);

    const outcome = await cluster.nl(["cancel", "aaaa00000001"]);

    expect(outcome.code).toBe(4);
    expect(outcome.stderr).toContain("completed");
    expect(outcome.stderr).toContain("code: already_over");
    expectCleanError(outcome);
  });

  test("an unknown node is not found, and the known ones are named", async () => {
    const outcome = await cluster.nl(["drain", "n9"]);

    expect(outcome.code).toBe(3);
    expect(outcome.stderr).toContain("n9");
    expect(outcome.stderr).toContain("code: not_found");
    expectCleanError(outcome);
  });
});

describe("no cluster", () => {
  test("does not hide errors in the command line itself", async () => {
    const outcome = await absent.nl(["ps", "-o", "xml"]);

    expect(outcome.code).toBe(2);
    expect(outcome.stderr).toContain('unknown output format "xml"');
  });

  test("suggests nl up, exit 5; run exits 125", async () => {
    const listed = await absent.nl(["ps"]);
    const run = await absent.nl(["run", "--", "true"]);

    expect(listed.code).toBe(5);
    expect(run.code).toBe(125);
    for (const outcome of [listed, run]) {
      expect(outcome.stderr).toContain("nl up");
      expect(outcome.stderr).toContain("code: no_cluster");
      expectCleanError(outcome);
    }
  });

  test("an unreachable address is named", async () => {
    const outcome = await cluster.nl(["ps", "--addr", "127.0.0.1:1"]);

    expect(outcome.code).toBe(5);
    expect(outcome.stderr).toContain("127.0.0.1:1");
    expect(outcome.stderr).toContain("code: unreachable");
    expectCleanError(outcome);
  });
});

describe("identity", () => {
  test("a client certificate of another CA is rejected at the handshake, exit 6", async () => {
    const certificate = [
      ...["--cert", join(outsider.clientDirectory, "client.pem")],
      ...["--key", join(outsider.clientDirectory, "client-key.pem")],
    ];

    const outcome = await cluster.nl(["ps", ...certificate]);

    expect(outcome.code).toBe(6);
    expect(outcome.stderr).toContain("certificate");
    expect(outcome.stderr).toContain("code: unauthenticated");
    expectCleanError(outcome);
  });

  test("a client that trusts another CA does not connect, exit 6", async () => {
    const outcome = await cluster.nl(["ps", "--ca-cert", join(outsider.clientDirectory, "ca.pem")]);

    expect(outcome.code).toBe(6);
    expect(outcome.stderr).toContain("certificate");
    expectCleanError(outcome);
  });

  test("a missing certificate file is named", async () => {
    const outcome = await cluster.nl(["ps", "--cert", "/nowhere/client.pem"]);

    expect(outcome.code).toBe(6);
    expect(outcome.stderr).toContain("/nowhere/client.pem");
    expectCleanError(outcome);
  });
});

describe("no Docker", () => {
  test("a job with an image fails with no_docker, exit 125, and never falls back", async () => {
    const outcome = await cluster.nl(["run", "--image", "alpine:latest", "--", "echo", "hi"]);

    expect(outcome.code).toBe(125);
    expect(outcome.stdout).toBe("");
    expect(outcome.stderr).toContain("Docker");
    expect(outcome.stderr).toContain("code: no_docker");
    expectCleanError(outcome);
  });

  test.skipIf(isMissing("sandbox"))(
    "a job without an image falls back to the next sandbox, which nl status has only in JSON",
    async () => {
      const outcome = await cluster.nl(["run", "--", "echo", "hi"]);
      const status = await cluster.nl(["status"]);
      const record = await cluster.nl(["status", "-o", "json"]);

      expect(outcome.code).toBe(0);
      expect(outcome.stdout).toBe("hi\n");
      expect(record.stdout).toContain("docker");
      // The job with an image is still listed, because this one does not repair it.
      expect(status.stderr.replace(/^! job echo hi failed .*/m, "")).not.toContain("docker");
      expectCleanError(outcome);
    },
  );
});

describe("ports in use", () => {
  test("explicit ports are rejected, naming the process that uses them", async () => {
    const outcome = await absent.nl(["up", "--port-base", String(cluster.portBase)]);

    expect(outcome.code).toBe(1);
    expect(outcome.stderr).toContain(`port ${cluster.portBase} is used by`);
    expect(outcome.stderr).toContain(`(pid ${cluster.agentPid("n1")})`);
    expect(outcome.stderr).toContain("nl up --port-base");
    expect(absent.nodeIds).toEqual([]);
    expectCleanError(outcome);
  });

  test("default ports are skipped with a warning", async () => {
    const holder = await holdDefaultPort();
    try {
      const outcome = await absent.nl(["up", "--nodes", "1", "--driver", "plain"]);

      expect(outcome.code).toBe(0);
      expect(outcome.stderr).toContain("7171 is used by");
      expect(outcome.stderr).toContain("using ");
      expect(absent.addresses[0]).not.toBe("127.0.0.1:7171");
      await absent.nl(["down", "--now"]);
    } finally {
      holder?.close();
    }
  });
});

/** Returns null if another process already holds the port, which serves the test as well. */
function holdDefaultPort(): Promise<Server | null> {
  const server = createServer();
  return new Promise((resolve) => {
    server.once("error", () => resolve(null));
    server.listen(7171, "127.0.0.1", () => resolve(server));
  });
}

/** Expects only the documented three lines: no stack trace and no internal error. */
function expectCleanError({ stderr, stdout }: Outcome): void {
  expect(stderr + stdout).not.toMatch(/^\s+at .+:\d+/m);
  expect(stderr).not.toContain("internal error");
}
