import { afterAll, beforeAll, expect, spyOn, test } from "bun:test";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { NodeId } from "../../../engine/model/ids.ts";
import { defaultNodeConfig } from "../../../engine/model/node/default-node-config.ts";
import { LoopbackLab } from "../../../tests/contracts/loopback-lab.ts";
import { SETTINGS } from "./settings.ts";
import { readSettings } from "./testing/read-settings.ts";
import { formatDefault } from "./typed-settings.ts";

let directory: string;
beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), "nl-settings-"));
});
afterAll(() => rm(directory, { recursive: true }));

test("precedence is flag, environment, file, profile", async () => {
  const file = "slots: 1\nmin-free: 1Gi\nkeep-jobs: 2h\nprofile: staging\nvolume:\n  - c=/srv/c\n";
  const env = { NL_SLOTS: "2", NL_MIN_FREE: "3Gi", NL_NO_CAMPAIGN: "1" };

  const { config, givenSettings } = await readSettings({ file, env, flags: { slots: "3" } });

  expect(config).toMatchObject({
    profile: "staging",
    slots: 3,
    minFreeBytes: 3 * 2 ** 30,
    keepJobsMillis: 7_200_000,
    campaigns: false,
    drivers: { plainFor: "nobody" },
    permissions: { volumes: { c: "/srv/c" } },
  });
  expect(
    ["slots", "min-free", "keep-jobs"].map((name) => givenSettings?.get(name)?.origin),
  ).toEqual(["--slots", "NL_MIN_FREE", expect.stringMatching(/node\.yaml, line 3$/)]);
});

test("a boolean variable accepts only the usual shell words", async () => {
  const campaigns = async (NL_NO_CAMPAIGN: string) => {
    const { config, printed } = await readSettings({ env: { NL_NO_CAMPAIGN } });
    return config?.campaigns ?? printed;
  };

  expect(await Promise.all(["yes", "True", "no", "OFF", ""].map(campaigns))).toEqual([
    ...[false, false, true, true, true],
  ]);
  expect(await campaigns("maybe")).toContain('NL_NO_CAMPAIGN must be 1 or 0, not "maybe"');
});

test("a file expands environment variables and reports a missing one", async () => {
  const file =
    "slots: ${CORES}\nlabel: ['zone=${ZONE:-a}', disk=ssd]\nnotify-command: 'echo ${ID}'\n";

  const { config } = await readSettings({ file, env: { CORES: "6" } });
  const { printed } = await readSettings({ file });

  expect(config).toMatchObject({ slots: 6, labels: { zone: "a", disk: "ssd" } });
  expect(config?.notifications.command).toBe("echo ${ID}");
  expect(printed).toBe("Error: F, line 1: slots: CORES is not set");
});

test("a list setting accepts a YAML list, whatever its command-line form", async () => {
  const { config, givenSettings } = await readSettings({
    file: "roles: [server]\ncompat: [nomad-lite, conductor]",
  });

  expect(givenSettings?.get("roles")?.value).toBe("server");
  expect(config?.compat?.clients).toEqual(["nomad-lite", "conductor"]);
});

test("drain on exit is off by default and with 0, and lasts at most a week", async () => {
  const drains = async (text: string) => {
    const { config, printed } = await readSettings({ env: { NL_DRAIN_ON_EXIT: text } });
    return config?.drainOnExitMillis ?? printed;
  };
  const off = await readSettings({ file: "drain-on-exit: 10m", flags: { "drain-on-exit": "0" } });

  expect(await drains("10m")).toBe(600_000);
  expect([await drains(""), off.config?.drainOnExitMillis]).toEqual(["", null]);
  expect(await drains("8d")).toBe('Error: NL_DRAIN_ON_EXIT "8d" is too long');
});

test("a missing dependent setting is reported in the terms of its source", async () => {
  const file = await readSettings({ file: "slots: 2\noidc-issuer: https://id.example.com" });
  const variable = await readSettings({ env: { NL_OIDC_ISSUER: "https://id.example.com" } });

  expect(file.printed).toBe("Error: F, line 2: oidc-issuer requires oidc-audience TEXT");
  expect(variable.printed).toBe("Error: NL_OIDC_ISSUER requires NL_OIDC_AUDIENCE TEXT");
});

test("an empty or fully commented file sets nothing", async () => {
  for (const file of ["", "# slots: 4\n", "{}"]) {
    expect(await readSettings({ file })).toMatchObject({
      printed: "",
      config: { profile: "development" },
    });
  }
});

test("all errors are reported at once, each with its source", async () => {
  const file =
    "slots: many\nslot: 4\ndriver: dcoker\nallow: [gpus, moon]\nno-campaign: 7\nroles:\n";

  const { printed } = await readSettings({
    file,
    env: { NL_SNAPSHOT_BYTES: "1Ki" },
    flags: { web: "x" },
  });

  expect(printed.split("\n")).toEqual([
    '--web must be an integer from 1 to 65535, not "x"',
    'NL_SNAPSHOT_BYTES must be a size of at least 64Ki, not "1Ki"',
    'F, line 1: slots must be an integer from 1 to 10000, not "many"',
    "F, line 2: unknown setting slot: did you mean slots?",
    'F, line 3: unknown driver "dcoker"',
    'F, line 4: allow: unknown privilege "moon"',
    "F, line 5: no-campaign must be true or false",
    "F, line 6: roles needs a value",
    "Error: 8 settings are invalid",
  ]);
});

test.each(["uid=0", "gid=staff", "uid=", "gid=4294967295"])(
  "--allow %s is rejected",
  async (allow) => {
    const { printed } = await readSettings({ env: { NL_ALLOW: allow } });

    expect(printed).toContain(`"${allow}" needs a number from 1 to 2147483647`);
  },
);

test.each([
  ["pip.conf", "is not a path below /etc"],
  ["/etc/", "is not a path below /etc"],
  ["/etc/../root", "is not a path below /etc"],
  ["/etc//passwd", "each sandbox has its own /etc/passwd"],
])("--sandbox-etc %s is rejected", async (path, reason) => {
  const { printed } = await readSettings({ env: { NL_SANDBOX_ETC: path } });

  expect(printed).toContain(reason);
});

test("unsafe settings: production rejects, staging warns, development accepts", async () => {
  const file = (profile: string) =>
    [
      ...[`profile: ${profile}`, "driver: plain", "allow: plain-as-root", "owner: alice"],
      ...["compat: nomad-lite", "compat-port: 50051", ""],
    ].join("\n");
  const lineNumbers = (text: string) =>
    [...text.matchAll(/line (\d)/g)].map(([, line]) => Number(line));

  const rejected = await readSettings({ file: file("production") });
  const warned = await readSettings({ file: file("staging") });
  const taken = await readSettings({ file: file("development") });

  expect(lineNumbers(rejected.printed)).toEqual([2, 3, 4, 6]);
  expect(lineNumbers(warned.warnings.join("\n"))).toEqual([2, 3, 4, 6]);
  expect([taken.printed, taken.warnings]).toEqual(["", []]);
});

test("without a file or variables a node gets the defaults", async () => {
  const { config } = await readSettings({ env: { NL_SLOTS: "" } });

  expect(config).toMatchObject({
    profile: "development",
    minFreeBytes: 512 * 2 ** 20,
    webPort: "beside",
    compat: null,
    drivers: { choice: "auto", plainFor: "nobody" },
  });
});

test.each([
  ["", 0, "nobody"],
  ["profile: staging", 0, "nobody"],
  ["owner: alice", 0, "user/alice"],
  ["owner: alice\ndriver: plain", 0, "user/alice"],
  ["owner: alice\nallow: plain", 0, "everyone"],
  ["driver: plain", 0, "everyone"],
  ["allow: plain", 1000, "admins"],
  ["allow: plain,plain-as-root", 0, "admins"],
] as const)("with %j and uid %d, the plain driver is for %s", async (file, uid, plainFor) => {
  const getuid = spyOn(process, "getuid").mockReturnValue(uid);

  const { config } = await readSettings({ file: `slots: 1\n${file}\n` }).finally(() =>
    getuid.mockRestore(),
  );

  expect(config?.drivers.plainFor).toBe(plainFor);
});

test("the defaults in the manual are the real defaults", async () => {
  const base = defaultNodeConfig({ cores: 1, profile: "development" });
  const printed = Object.entries(SETTINGS).flatMap(([name, setting]) => {
    const [, value] = /\(default ([\w.:]+)\)/.exec(setting.description) ?? [];
    return value === undefined || formatDefault(setting, base) === ""
      ? []
      : [[name, value] as const];
  });

  const unset = await readSettings({});
  const named = await readSettings({ flags: Object.fromEntries(printed) });

  expect(printed.map(([name]) => name)).toContain("keep-jobs");
  expect(named.config).toEqual(unset.config);
});

test("an unusable HTTPS certificate is rejected with its cause before startup", async () => {
  const certificate = join(directory, "fullchain.pem");
  const key = join(directory, "privkey.pem");
  const flags = { "https-cert": certificate, "https-key": key };
  const lab = new LoopbackLab();
  const one = await lab.node("green", "n1" as NodeId);
  const other = await lab.node("green", "n2" as NodeId);

  const missing = await readSettings({ flags });
  await writeFile(certificate, one.certificatePem);
  await writeFile(key, other.keyPem);
  const mismatched = await readSettings({ flags });
  await writeFile(key, one.certificatePem);
  const swapped = await readSettings({ flags });
  const alone = await readSettings({ flags: { "https-cert": certificate } });
  await writeFile(key, one.keyPem);
  const good = await readSettings({ flags });

  expect([missing, mismatched, swapped, alone].map(({ printed }) => printed)).toEqual([
    `Error: ${certificate} cannot be read`,
    `Error: ${key} does not match the certificate`,
    `Error: ${key} is not an unencrypted PEM private key`,
    "Error: --https-cert requires --https-key FILE",
  ]);
  expect(good.config?.ownCertificate).toEqual({ certificate, key });
});

test("a required claim needs a value and an issuer", async () => {
  const issuer = { NL_OIDC_ISSUER: "https://id.example.com", NL_OIDC_AUDIENCE: "nl" };
  const noValue = await readSettings({ env: { ...issuer, NL_OIDC_REQUIRE: "groups=" } });
  const noIssuer = await readSettings({ env: { NL_OIDC_REQUIRE: "groups=ops" } });

  expect(noValue.printed).toContain('must be CLAIM=VALUE, not "groups="');
  expect(noIssuer.printed).toBe("Error: NL_OIDC_REQUIRE requires NL_OIDC_ISSUER URL");
});

const CI = "{ issuer: 'https://ci.example', audience: nl";

test.each([
  [`[${CI} }]`, "https://id.example and https://ci.example both have no prefix"],
  [`[${CI}, prefix: a }, ${CI}, prefix: b }]`, "https://ci.example is listed twice"],
  [`[${CI}, prefix: "a:" }]`, "oidc-issuers, entry 1: prefix must be a short word"],
  [`[${CI}, maxrole: viewer }]`, "entry 1: unknown field maxrole"],
  [`[${CI}, role: ops=root }]`, 'role must be GROUP=ROLE, not "ops=root"'],
  ["[{ issuer: 'https://ci.example', audience: 12 }]", "audience must be text"],
  ["https://ci.example", "must be a list of issuers"],
])("rejects the further issuers %s", async (list, sentence) => {
  const file = `oidc-issuer: https://id.example\noidc-audience: nl\noidc-issuers: ${list}`;

  expect((await readSettings({ file })).printed).toContain(sentence);
});

test("accepts every recipe for single sign-on in the manual", async () => {
  const page = await Bun.file(`${import.meta.dir}/../../help/single-sign-on.md`).text();
  const files = [...page.matchAll(/```yaml\n([^`]*)/g)].map(([, file = ""]) => file);

  const printed = [];
  for (const file of files) printed.push((await readSettings({ file })).printed);

  expect(printed).toEqual(["", "", "", ""]);
});

const MAIL = "notify-from: nl@example.com\nnotify-domain: [Example.com]\n";

test("mail settings are read from the file", async () => {
  const file = `${MAIL}notify-smtp: smtps://mail\nnotify-smtp-user: nl\nnotify-smtp-password-file: /p\n`;

  expect((await readSettings({ file })).config?.notifications.mail).toMatchObject({
    host: "mail",
    port: 465,
    login: { user: "nl", passwordFile: "/p" },
    domains: ["example.com"],
  });
});

test.each([
  [`${MAIL}notify-smtp: smtp://nl:swordfish@mail`, "must have no login"],
  [`${MAIL}notify-smtp: smtp://mail\nnotify-smtp-user: nl`, "require each other"],
  [
    `${MAIL}notify-smtp: smtp://mail?tls=off\nnotify-smtp-user: nl\nnotify-smtp-password-file: /p`,
    "unencrypted",
  ],
  [`${MAIL}notify-smtp: smtps://mail?tls=off`, "the form"],
  [`${MAIL}notify-smtp: smtp://mail\nnotify-smtp-helo: a b`, "must be a host name"],
  ["notify-smtp: smtp://mail", "notify-from"],
  [MAIL, "notify-smtp"],
])("incomplete mail settings are rejected: %j", async (file, error) => {
  const { printed } = await readSettings({ file });

  expect(printed).toContain(error);
  expect(printed).not.toContain("swordfish");
});
