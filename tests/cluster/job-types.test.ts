import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { value } from "../../engine/api/testing/live-cluster.ts";
import type { NodeId, UnixMillis } from "../../engine/model/ids.ts";
import {
  createAuthority,
  issueNodeCertificate,
} from "../../engine/security/certificates/certificates.ts";
import { isMissing } from "../support/requirements.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";

/** The built-in templates work in a real sandbox. */

const lab = new Lab();
const cluster = await LocalCluster.allocate(lab, "dev");
const PAGE =
  '<h1>News</h1><ul><li class="a">One &amp; <b>two</b></li><li>three</li></ul> price: 42';
const server = Bun.serve({
  hostname: "127.0.0.1",
  port: 0,
  fetch: ({ url }) =>
    url.endsWith("/away")
      ? Response.redirect(url.replace("127.0.0.1", "localhost").replace("/away", "/"))
      : new Response(PAGE, { headers: { "content-type": "text/html" } }),
});
afterAll(async () => {
  await server.stop(true);
  await lab.close();
});

/** One argument per parameter: `seconds=1`. */
const run = (type: string, ...words: readonly string[]) =>
  cluster.nl(["run", "--type", type, ...words]);

describe.skipIf(isMissing("sandbox"))("a job of the type", () => {
  beforeAll(async () => {
    await cluster.up("--nodes", "1", "--driver", "process", "--allow", "host-network");
  });

  test("web_scraping extracts the requested data from allowed hosts", async () => {
    const url = `url=http://127.0.0.1:${server.port}/`;
    const scrape = (...words: readonly string[]) =>
      run("web_scraping", "--network", "host", ...words);

    const answers = await Promise.all([
      scrape("-p", url, "-p", "selector=li.a"),
      scrape("-p", url, "-p", "regex=price: (\\d+)"),
      scrape("--payload", JSON.stringify({ url: `http://127.0.0.1:${server.port}/` })),
      scrape("-p", `${url}away`, "-p", "selector=h1"),
      scrape("-p", `${url}away`, "-p", "selector=h1", "-p", "allow_hosts=127.0.0.1,localhost"),
      scrape("-p", url, "-p", "max_bytes=10"),
    ]);

    expect(answers.map(({ code, stdout }) => [code, stdout])).toEqual([
      [0, "One & two\n"],
      [0, "42\n"],
      [0, PAGE],
      [1, ""],
      [0, "News\n"],
      [1, ""],
    ]);
    expect(answers[3]?.stderr).toContain("a host that is not allowed: -p allow_hosts=");
    expect(answers[5]?.stderr).toContain("is larger than 10 bytes");
  });

  test("web_scraping takes a URL without a scheme as https", async () => {
    const now = Date.now() as UnixMillis;
    const authority = value(await createAuthority({ clusterId: "site", now }));
    const site = { nodeId: "n1" as NodeId, addresses: ["127.0.0.1", "localhost"], now };
    const leaf = value(await issueNodeCertificate(authority, site));
    const tls = { cert: leaf.certificatePem, key: leaf.keyPem };
    const fetch = () => new Response(PAGE);
    await using secure = Bun.serve({ hostname: "127.0.0.1", port: 0, tls, fetch });
    writeFileSync(lab.path("ca.pem"), authority.certificatePem);
    const trust = [
      "--copy",
      `${lab.path("ca.pem")}:/tmp/`,
      "-e",
      "NODE_EXTRA_CA_CERTS=/tmp/ca.pem",
    ];

    for (const host of ["127.0.0.1", "localhost"]) {
      const url = `url=${host}:${secure.port}/page`;
      const job = await run("web_scraping", "--network", "host", ...trust, "-p", url);

      expect(job).toMatchObject({ code: 0, stdout: PAGE });
    }
  });

  test("data_analysis and image_processing read a payload of any size", async () => {
    const rows = Array.from({ length: 20_000 }, (_, i) => `"row ${i}",${i % 3}`);
    writeFileSync(lab.path("data.csv"), `name,n\n${rows.join("\n")}\n`);
    writeFileSync(lab.path("in.png"), await picture(64, 32));

    const summary = await run("data_analysis", "--payload", lab.path("data.csv"));
    const counted = await run("data_analysis", "--payload", lab.path("data.csv"), "--", "wc", "-l");
    const small = ["--payload", lab.path("in.png"), "-p", "width=16", "-p", "format=webp"];
    const image = await run("image_processing", ...small);
    const none = await run("image_processing", "--payload", "test data");

    expect(summary.stdout.split("\n")[2]).toBe("n,20000,3,0,2,0.99995,1,19999");
    expect(counted.stdout).toBe("20001\n");
    expect(image.stderr).toContain("64×32 png became 16×8 webp");
    expect([none.code, none.stderr]).toEqual([1, expect.stringContaining("cannot be processed")]);
  });

  test("custom runs its payload, and test_sleep exits on time", async () => {
    const script = await run("custom", "--payload", "echo from a script; exit 3");
    const nothing = await run("custom");
    const sleep = await run("test_sleep", "-d", "-p", "seconds=600");
    const cancelled = await cluster.nl(["cancel", sleep.stdout.trim()]);
    const ended = await cluster.nl(["wait", sleep.stdout.trim()]);
    const wrong = await run("test_sleep", "-p", "seconds=long");

    expect([script.code, script.stdout]).toEqual([3, "from a script\n"]);
    expect(nothing.stderr).toContain("there is nothing to run: --payload FILE");
    expect([cancelled.code, ended.code]).toEqual([0, 143]);
    expect(wrong.stderr).toContain('seconds: must be a number, not "long"');
  });

  test("defined by nl apply is stored once, and its jobs use the newest version", async () => {
    const file = (line: string) => `templates:\n  greet:\n    run: echo ${line}\n`;
    const apply = (stdin: string) => cluster.nl(["apply", "-f", "-"], { stdin });

    const first = await apply(file("hello"));
    const again = await apply(file("hello"));
    const changed = await apply(file("hi"));
    const greeting = await run("greet");

    expect(first.stdout).toContain("created  template  greet");
    expect(again.stderr).toContain("nothing to change");
    expect(changed.stdout).toContain("run; version 2");
    expect(greeting.stdout).toBe("hi\n");
  });
});

/** Generates a simple image and returns it as PNG. */
function picture(width: number, height: number): Promise<Uint8Array> {
  const bytes = Buffer.alloc(54 + width * 3 * height, 0x7f);
  bytes.write("BM");
  bytes.writeUInt32LE(bytes.length, 2);
  bytes.writeUInt32LE(0, 6);
  bytes.writeUInt32LE(54, 10);
  bytes.writeUInt32LE(40, 14);
  bytes.writeInt32LE(width, 18);
  bytes.writeInt32LE(height, 22);
  bytes.writeUInt16LE(1, 26);
  bytes.writeUInt16LE(24, 28);
  bytes.fill(0, 30, 54);
  return new Bun.Image(bytes).png().bytes();
}
