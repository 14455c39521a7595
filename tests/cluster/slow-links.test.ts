import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { randomBytes } from "node:crypto";
import { mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { isMissing } from "../support/requirements.ts";
import { Lab } from "./harness/lab.ts";
import { type Machine, Network } from "./harness/network.ts";
import { program } from "./harness/program.ts";
import { type Outcome, runNl } from "./harness/run-nl.ts";
import { type SlowLink, slowLink } from "./harness/slow-link/slow-link.ts";
import { until } from "./harness/until.ts";

/** Transfers at 256 kbit/s with a round trip of 300 ms. Each has a link of its own. */

/** Takes 22 s, which is longer than any timeout of a call. */
const BYTES = 700_000;
const INTERRUPTION_MILLIS = 30_000;
const LIMIT_MILLIS = 300_000;
const PORT_BASE = 7171;
/** The worker nodes of other tests have slow links. */
const ON_SERVER = ["--require", "node=n1"];

const lab = new Lab();
afterAll(() => lab.close());

let network: Network;
let server: Machine;
/** A finished job with `BYTES` of output, and as much in the artifact `file`. */
let job = "";

describe.skipIf(isMissing("root", "ip"))("on a slow link", () => {
  beforeAll(async () => {
    network = await Network.create(lab);
    server = await network.addMachine();
    const up = ["up", "--nodes", "1", "--driver", "process", "--port-base", `${PORT_BASE}`];
    await succeed(server, ...up, "--listen", server.address);
    const script = `head -c ${BYTES} /dev/urandom >file; head -c ${BYTES} /dev/zero | tr '\\0' x`;
    job = await succeed(server, "submit", "-q", "--wait", "--artifact", "file", ...shell(script));
    // A backup includes the uploads of unfinished jobs.
    writeUpload("kept");
    await succeed(server, "submit", ...ON_SERVER, "--upload", "kept", "--", "sleep", "600");
  });

  const concurrently = (title: string, body: () => Promise<void>): void =>
    test.concurrent(title, body, LIMIT_MILLIS);

  concurrently("nl cp resumes after an interruption", async () => {
    const { machine, link } = await slowMachine();
    await succeed(server, "cp", `${job}:file`, "original");

    const copying = succeed(machine, "cp", `${job}:file`, "copy");
    await interruptWhen(link, () => statSync(lab.path("copy.nl-part")).size > BYTES / 2);
    await copying;

    expect(readFileSync(lab.path("copy")).equals(readFileSync(lab.path("original")))).toBe(true);
    expect(linkBytes(machine, "rx")).toBeLessThan(1.5 * BYTES);
  });

  concurrently("nl logs resumes after an interruption", async () => {
    const { machine, link } = await slowMachine();

    const reading = succeed(machine, "logs", job);
    await interruptWhen(link, () => linkBytes(machine, "rx") > BYTES / 2);

    expect((await reading) === "x".repeat(BYTES)).toBe(true);
  });

  concurrently("an upload resumes after an interruption", async () => {
    const { machine, link } = await slowMachine();
    const hash = writeUpload("sent", 1.5 * BYTES);

    const run = ["run", ...ON_SERVER, "--upload", "sent", ...shell("sha256sum <file")];
    const running = succeed(machine, ...run);
    await interruptWhen(link, () => linkBytes(machine, "tx") > BYTES);

    expect(await running).toStartWith(hash);
    expect(linkBytes(machine, "tx")).toBeLessThan(2.4 * BYTES);
  });

  concurrently("nl run -i resumes after an interruption", async () => {
    const { machine, link } = await slowMachine();
    const input = "0123456789".repeat(BYTES / 10);

    const running = nl(machine, ["run", "-i", ...ON_SERVER, "--", "sha256sum"], input);
    await interruptWhen(link, () => linkBytes(machine, "tx") > BYTES / 2);

    expect(await running).toMatchObject({ code: 0, stdout: `${sha256(Buffer.from(input))}  -\n` });
  });

  concurrently("nl map prints the output of its items", async () => {
    const { machine } = await slowMachine();
    const items = Array.from({ length: 50 }, (_, at) => `${at}`);

    const map = ["map", "-k", ...ON_SERVER, "--", "printf", "%10000s", ":::", ...items];
    const printed = await succeed(machine, ...map);

    expect(
      printed ===
        items
          .map((item) => item.padStart(10_000))
          .join("")
          .trim(),
    ).toBe(true);
  });

  concurrently("a backup is saved", async () => {
    const { machine } = await slowMachine();
    writeFileSync(lab.path("passphrase"), "a long enough passphrase");

    await succeed(machine, "snapshot", "save", "--passphrase-file", "passphrase", "backup");

    expect(statSync(lab.path("backup")).size).toBeGreaterThan(BYTES);
  });

  concurrently("a worker node fetches an upload, and keeps its lease meanwhile", async () => {
    const machine = await network.addMachine();
    await joinWorker(machine, "w1");
    const onWorker = ["--require", "node=w1"];
    const hash = writeUpload("fetched", 1.6 * BYTES);
    await slowLink(lab, network, machine);

    const run = ["run", "--once", ...onWorker, "--upload", "fetched", ...shell("sha256sum <file")];

    expect(await succeed(server, ...run)).toStartWith(hash);
    expect(linkBytes(machine, "rx")).toBeLessThan(2.6 * BYTES);
  });

  concurrently("a worker node serves an artifact through its tunnel", async () => {
    const machine = await network.addMachine();
    await joinWorker(machine, "w2");
    await slowLink(lab, network, machine);
    const script = `head -c ${BYTES} /dev/urandom >file; sha256sum <file`;
    const submit = ["submit", "-q", "--wait", "--require", "node=w2", "--artifact", "file"];
    const id = await succeed(server, ...submit, ...shell(script));

    await succeed(server, "cp", `${id}:file`, "served");

    expect(await succeed(server, "logs", id)).toStartWith(sha256(readFileSync(lab.path("served"))));
  });
});

function nl({ namespace }: Machine, words: readonly string[], stdin = ""): Promise<Outcome> {
  const env = {
    ...lab.env,
    NL_DATA_DIR: lab.path("cluster"),
    ...(words[0] !== "up" && { NL_ADDR: `${server.address}:${PORT_BASE}` }),
  };
  const options = { env, cwd: lab.directory, stdin, limitMillis: LIMIT_MILLIS };
  return runNl(words, { ...options, program: namespace.command(...program()) });
}

async function succeed(machine: Machine, ...words: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await nl(machine, words);
  expect(code, `nl ${words[0]}: ${stderr}`).toBe(0);
  return stdout.trim();
}

const shell = (script: string): readonly string[] => ["--", "sh", "-c", script];

async function slowMachine(): Promise<{ machine: Machine; link: SlowLink }> {
  const machine = await network.addMachine();
  return { machine, link: await slowLink(lab, network, machine) };
}

async function interruptWhen(link: SlowLink, isHalfDone: () => boolean): Promise<void> {
  await until("the transfer is half done", isHalfDone, LIMIT_MILLIS);
  const restore = link.interrupt();
  await Bun.sleep(INTERRUPTION_MILLIS);
  restore();
}

async function joinWorker({ namespace, address }: Machine, name: string): Promise<void> {
  const token = await succeed(server, "cluster", "join", "--quiet", "--worker");
  const words = [
    ...["--dir", lab.path(name), "--name", name, "--roles", "worker", "--driver", "process"],
    ...[
      "--listen",
      `${address}:${PORT_BASE}`,
      "--join",
      token,
      "--addr",
      `${server.address}:${PORT_BASE + 10}`,
    ],
  ];
  Bun.spawn(namespace.command(...program("agent", ...words)), {
    env: lab.env,
    stdio: ["ignore", "ignore", Bun.file(lab.path(`${name}.log`))],
  });
  const onIt = ["--require", `node=${name}`, "--pending-timeout", "5m"];
  await succeed(server, "run", ...onIt, "--", "true");
}

/** Writes a directory with one random file, and returns the file's hash. */
function writeUpload(name: string, bytes = BYTES): string {
  const content = randomBytes(bytes);
  mkdirSync(lab.path(name));
  writeFileSync(lab.path(name, "file"), content);
  return sha256(content);
}

const sha256 = (data: Uint8Array): string => Bun.CryptoHasher.hash("sha256", data, "hex");

/** What the machine has received or sent, which shows whether a transfer began again. */
function linkBytes({ namespace }: Machine, direction: "rx" | "tx"): number {
  const counters = /uplink:(.*)/.exec(readFileSync(`/proc/${namespace.pid}/net/dev`, "utf8"));
  return Number(counters?.[1]?.trim().split(/\s+/)[direction === "rx" ? 0 : 8]);
}
