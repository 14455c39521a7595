import { afterAll, describe, expect, spyOn, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { NO_PERMISSIONS, USER_CACHE } from "../../../engine/model/node/permissions.ts";
import { PRIVATE_CA_FILE } from "../../../engine/model/node/shared-settings.ts";
import { createCertificates } from "../../../engine/notifications/testing/mail-server.ts";
import { INSTALLATION_FILE } from "../../cluster/add/installation.ts";
import { clientDirectory } from "../../data-root/cluster-file.ts";
import { listenAddresses } from "./listen-addresses.ts";
import { withSealed } from "./permission-flags.ts";
import { type GivenSettings, readSettings } from "./testing/read-settings.ts";

/** Both sides of each setting: what it turns on and leaves off, and which values it rejects. */

const directory = mkdtempSync(join(tmpdir(), "nl-values-"));
afterAll(() => rmSync(directory, { recursive: true }));

function save(name: string, text: string): string {
  const path = join(directory, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
  return path;
}

const actAs = (uid: number) => spyOn(process, "getuid" as never).mockReturnValue(uid as never);
const NOBODY = 65_534;
const MAIL = "notify-smtp: smtp://relay\nnotify-from: nl@example.com\nnotify-domain: example.com\n";
const ISSUER = "oidc-issuer: https://id.example.com\noidc-audience: nl\n";
const STORE = "store: s3://bucket/nl\n";
const AGE_KEY = `age1${"q".repeat(58)}`;
const POST_QUANTUM_KEY = `age1pq1${"q".repeat(60)}`;
const issuers = (...entries: readonly object[]): string =>
  `oidc-issuers: ${JSON.stringify(entries)}`;
const issuer = (host: string, more: object = {}) => ({
  issuer: `https://${host}`,
  audience: "nl",
  ...more,
});

test.each<[string, object]>([
  ["web: 'off'", { webPort: "off" }],
  ["bind: 0.0.0.0", { bindHost: "0.0.0.0" }],
  ["bind: '[::1]'", { bindHost: "::1" }],
  ["image: debian:12", { drivers: { defaultImage: "debian:12" } }],
  ["idle-exit: 5m\nlifetime: 2h", { idleExitMillis: 300_000, lifetimeMillis: 7_200_000 }],
  ["record: r.log", { record: { path: resolve("r.log"), maxBytes: 256 * 2 ** 20 } }],
  ["record: r.log\nrecord-bytes: 1Mi", { record: { maxBytes: 2 ** 20 } }],
  ["label: [a=1, b=2=3, c]", { labels: { a: "1", b: "2=3", c: "" } }],
  ["label: [007, 1.10]", { labels: { "007": "", "1.10": "" } }],
  ["store-limit: 2Gi", { storeLimitBytes: 2 * 2 ** 30 }],
  ["proxy-url: https://example.com/nl/", { proxyUrl: "https://example.com/nl" }],
  ["dashboard-url: http://nl:80", { notifications: { dashboardUrl: "http://nl" } }],
  ["notify-host: ['A.com,*.b.com']", { notifications: { hosts: ["a.com", "*.b.com"] } }],
  [MAIL, { notifications: { mail: { port: 587, helo: null, login: null } } }],
  [MAIL.replace("relay", "relay:2525"), { notifications: { mail: { port: 2525 } } }],
  [
    `${MAIL}notify-smtp-helo: nl.example.com`,
    { notifications: { mail: { helo: "nl.example.com" } } },
  ],
  ["store: 'off'", { objectStore: "off" }],
  [STORE, { objectStore: { endpoint: null, region: null, credentialsFile: null } }],
  [
    `${STORE}store-endpoint: http://s3:9000\nstore-region: eu-west-1\nstore-credentials: keys`,
    {
      objectStore: {
        endpoint: "http://s3:9000",
        region: "eu-west-1",
        credentialsFile: resolve("keys"),
      },
    },
  ],
  [
    `${STORE}backup-recipient: [${AGE_KEY}, ${AGE_KEY}x]`,
    { objectStore: { backups: { recipients: [AGE_KEY, `${AGE_KEY}x`] } } },
  ],
  [
    `${STORE}backup-recipient: [${POST_QUANTUM_KEY}]`,
    { objectStore: { backups: { recipients: [POST_QUANTUM_KEY] } } },
  ],
  [`${ISSUER}oidc-web-client: c.json`, { issuers: [{ webClientFile: resolve("c.json") }] }],
  [ISSUER.replace("https://id.example.com", "http://127.0.0.1"), { issuers: [{ prefix: "" }] }],
  [
    issuers(issuer("a"), issuer("b", { prefix: "b", require: ["x=1", "x=2"] })),
    { issuers: [{ prefix: "" }, { prefix: "b", required: { x: ["1", "2"] } }] },
  ],
  ["slots: 1", { permissions: { gpus: false, perUserVolumes: [], accounts: [] } }],
  [
    "volume: ['a=/srv/a', 'b=/srv/b:per-user']\nfolder: ['/srv/r:ro', /srv/w]",
    {
      permissions: {
        volumes: { a: "/srv/a", b: "/srv/b" },
        perUserVolumes: ["b"],
        folders: [
          { path: "/srv/r", readOnly: true },
          { path: "/srv/w", readOnly: false },
        ],
      },
    },
  ],
  [
    "allow: ['device=/dev/kvm,device=/dev/fuse']\nshared: [/home, /srv]",
    { permissions: { devices: ["/dev/kvm", "/dev/fuse"], shared: ["/home", "/srv"] } },
  ],
  ["owner: ann", { permissions: { accounts: [{ principal: "user/ann", needsAdmin: true }] } }],
  [
    "owner: ann\nprofile: staging",
    { permissions: { accounts: [] }, drivers: { plainFor: "nobody" } },
  ],
  ["owner: ann\nprofile: staging\ndriver: plain", { drivers: { plainFor: "user/ann" } }],
  ["allow: plain-as-root", { drivers: { plainFor: "admins" } }],
])("the file %p is obeyed", async (file, expected) => {
  const { config, printed } = await readSettings({ file });

  expect(printed).toBe("");
  expect(config).toMatchObject(expected);
});

test.each<[GivenSettings["flags"] & {}, object]>([
  [{ ephemeral: true }, { drivers: { plainFor: "admins" } }],
  [{ ephemeral: true, profile: "staging" }, { drivers: { plainFor: "nobody" } }],
  [{ addr: "a:7171,b:7171" }, { membersAt: ["a:7171", "b:7171"] }],
  [{ addr: "a:7171", join: "token" }, { membersAt: [] }],
])("the flags of nl agent that are no settings are obeyed, case %#", async (flags, expected) => {
  expect((await readSettings({ flags })).config).toMatchObject(expected);
});

test("a node without settings has no mail server, dashboard address or private CA", async () => {
  const { config } = await readSettings({});

  expect(config?.notifications).toEqual({ hosts: [], command: null });
});

test("a variable with commas gives a repeated setting several values", async () => {
  const { config } = await readSettings({ env: { NL_LABEL: "a=1,b=2", NL_SLOTS: "1" } });

  expect(config).toMatchObject({ labels: { a: "1", b: "2" }, slots: 1 });
});

test.each<[string, string]>([
  ["bind: 0.0.0.0:7171", "must be a host without a port"],
  ["bind: a b", "must be a host without a port"],
  ["https-key: key.pem", "https-key requires https-cert"],
  ["image: 'a b'", 'image "a b"'],
  ["min-free: lots", 'min-free "lots"'],
  ["store-limit: lots", "must be a size"],
  ["snapshot-bytes: lots", "at least 64Ki"],
  ["idle-exit: 0s", "must be greater than zero"],
  ["record-bytes: 2Mi", "record-bytes requires record"],
  ["record: r\nrecord-bytes: 1023Ki", "at least 1Mi"],
  ["record: r\nrecord-bytes: lots", "at least 1Mi"],
  ["label: ['a=1', '=2']", '"=2" is not KEY=VALUE'],
  ["label: nl.owner=x", "nl.owner is reserved"],
  ["proxy-url: ftp://example.com", "must be an http or https URL"],
  ["proxy-url: http://example.com:99999", "must be an http or https URL"],
  ["notify-host: ['a.com,b c']", 'not "b c"'],
  [MAIL.replace(/notify-domain.*/, ""), "requires notify-from and notify-domain"],
  [MAIL.replace(/notify-from.*/, ""), "requires notify-from and notify-domain"],
  [MAIL.replace("nl@example.com", "nl"), "must be an email address"],
  [MAIL.replace("domain: example.com", "domain: 'a.com,b c'"), 'must be a domain, not "b c"'],
  [`${MAIL}notify-smtp-helo: a b`, "must be a host name"],
  [`${MAIL}notify-smtp-password-file: p`, "require each other"],
  [`${STORE}store-endpoint: http://s3:99999`, "must be an http or https URL"],
  [`${STORE}store-region: EU West`, "must be the name of a region"],
  [`${STORE}backup-recipient: [${AGE_KEY}, age1short]`, "must be an age public key"],
  [`${STORE}backup-recipient: [${AGE_KEY}, ${POST_QUANTUM_KEY}]`, "post-quantum and classic"],
  [ISSUER.replace("https:", "ftp:"), "must be a URL"],
  [ISSUER.replace(".com", ".com/?a"), "must be a URL"],
  [ISSUER.replace(".com", ".com/#a"), "must be a URL"],
  [ISSUER.replace("audience: nl", "audience: ''"), "requires oidc-audience"],
  [`${ISSUER}oidc-max-role: boss`, "must be a role"],
  [`${ISSUER}oidc-require: groups`, "must be CLAIM=VALUE"],
  [issuers({}), "entry 1: issuer is missing"],
  ["oidc-issuers: [a]", "must be a list of issuers"],
  [issuers(issuer("a", { issuers: "[]" })), "unknown field issuers"],
  [issuers(issuer("a", { require: ["x=1", 2] })), "require must be text"],
  [issuers(issuer("a", { prefix: ["b"] })), "prefix must be text"],
  [issuers(issuer("a", { prefix: "c" }), issuer("b", { prefix: "c" })), "both have the prefix c"],
  ["allow: uid=0", "needs a number from 1"],
  ["volume: cache", "is not NAME=DIR"],
  ["volume: 'a b=/srv'", "is not NAME=DIR"],
  ["folder: srv", "is not an absolute path"],
  ["shared: home", "is not an absolute path without .."],
  ["shared: /home/../etc", "is not an absolute path without .."],
  ["sandbox-etc: etc/pip.conf", "is not a path below /etc"],
  ["sandbox-etc: /etc/passwd", "each sandbox has its own"],
  ["owner: 'a b'", "is not a valid user name"],
  ["account: 'a b=root'", "is not USER=ACCOUNT"],
  ["account: ann=no-such-account", "this machine has no account"],
  ["- slots", "expected one setting per line"],
  ["12", "expected one setting per line"],
  ["constructor: 1", "unknown setting constructor"],
  ["no-campaign: 1", "must be true or false"],
  ["slots: [1, 2]", "slots takes one value"],
  ["slots:", "slots needs a value"],
  ["slots: {a: 1}", "slots needs a value"],
])("the file %p is rejected", async (file, sentence) => {
  const { config, printed } = await readSettings({ file });

  expect(printed).toContain(sentence);
  expect(config).toBeNull();
});

test.each<[GivenSettings["flags"] & {}, string]>([
  [{ allow: ["uid=0"] }, "use --allow root-user"],
  [{ allow: ["uid=x"] }, "for example uid=1000"],
  [{ "notify-smtp": "smtp://ann:secret@relay" }, "a login belongs in"],
  [{ "notify-smtp": "relay" }, "nl help email"],
])("a rejection has the hint that fits the value, case %#", async (flags, hint) => {
  expect((await readSettings({ flags })).hint).toContain(hint);
});

describe("an account", () => {
  const accountsOf = async (flags: GivenSettings["flags"] & {}) => {
    const { config, printed } = await readSettings({ flags });
    return (
      config?.permissions.accounts.map((one) => [one.principal, one.name, one.needsAdmin]) ??
      printed
    );
  };

  test("needs the admin role only if it is root's or nl's own", async () => {
    using _ = actAs(0);

    expect(await accountsOf({ account: ["ann=root", "bea=nobody"], owner: "bea" })).toEqual([
      ["user/ann", "root", true],
      ["user/bea", "nobody", false],
    ]);
    expect(await accountsOf({ account: ["ann=root", "ann=nobody"] })).toContain("listed twice");
  });

  test("of an ordinary user's node can only be its own", async () => {
    using _ = actAs(NOBODY);

    expect(await accountsOf({ account: ["bea=nobody"] })).toEqual([["user/bea", "nobody", true]]);
    expect(await accountsOf({ account: ["bea=root"] })).toContain("only root can run jobs as root");
  });

  test.each([
    [0, NOBODY],
    [1_000, 1_000],
  ])("of uid %d gives the owner's sandboxes the uid %d", async (uid, expected) => {
    using _ = actAs(uid);

    const { config } = await readSettings({ flags: { owner: "ann" } });

    expect(config?.permissions.owner?.uid).toBe(expected);
  });
});

describe("a node of nl up", () => {
  const root = join(directory, "cluster");
  mkdirSync(clientDirectory(root), { recursive: true });
  const [inside, outside] = [join(root, "n1"), join(directory, "n1")];

  test.each<[GivenSettings["flags"] & {}, string | undefined]>([
    [{ dir: inside, owner: "ann" }, join(root, USER_CACHE)],
    [{ dir: inside, owner: "ann", volume: ["other=/srv"] }, join(root, USER_CACHE)],
    [{ dir: inside, owner: "ann", volume: [`${USER_CACHE}=/srv`] }, "/srv"],
    [{ dir: inside }, undefined],
    [{ dir: outside, owner: "ann" }, undefined],
  ])("offers a cache unless a volume has that name, case %#", async (flags, path) => {
    const { config } = await readSettings({ flags });

    expect(config?.permissions.volumes[USER_CACHE]).toBe(path);
  });

  test("hides the whole cluster from jobs, and another node only its own directory", () => {
    expect(withSealed(NO_PERMISSIONS, inside).sealed).toEqual([root]);
    expect(withSealed(NO_PERMISSIONS, outside).sealed).toEqual([outside]);
  });
});

describe("a private CA", async () => {
  const [one, other] = [await createCertificates(), await createCertificates()];
  const [first = "", second = ""] = [one, other].map(({ caPem }) => `${caPem.trim()}\n`);
  const broken = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n";
  const env = { NODE_EXTRA_CA_CERTS: save("extra.pem", second) };
  const restored = dirname(save(`restored/${PRIVATE_CA_FILE}`, first));
  const added = dirname(save(`added/${PRIVATE_CA_FILE}`, first));
  const addedWithout = dirname(save(`without/${INSTALLATION_FILE}`, "{}"));
  save(`added/${INSTALLATION_FILE}`, "{}");
  const HOOK = "notify-host: a.com\n";

  test.each<[string, readonly string[] | undefined]>([
    [`notify-ca: ${save("both.pem", `${first}${one.keyPem}${second}`)}`, [first, second]],
    [`${HOOK}notify-ca: ${save("first.pem", first)}`, [first]],
    ["slots: 1", undefined],
    [HOOK, [second]],
    [MAIL, [second]],
    [`${HOOK}dir: ${restored}`, [first, second]],
    [`${HOOK}dir: ${added}`, [first]],
    [`${HOOK}dir: ${addedWithout}`, [second]],
  ])("comes from the setting, or else from a copy and the variable, case %#", async (file, ca) => {
    const { config } = await readSettings({ file, env });

    expect(config?.notifications.ca).toEqual(ca);
  });

  test("is absent without any source", async () => {
    expect((await readSettings({ file: HOOK })).config?.notifications).not.toHaveProperty("ca");
  });

  test.each([
    ["cannot be read", join(directory, "none.pem")],
    ["is not a PEM certificate", save("key.pem", one.keyPem)],
    ["is not a PEM certificate", save("broken.pem", `${first}${broken}`)],
  ])("is rejected if its file %s", async (problem, path) => {
    expect((await readSettings({ flags: { "notify-ca": path } })).printed).toEndWith(problem);
  });
});

describe("the addresses of a node", () => {
  const read = (flags: Readonly<Record<string, string>>) => listenAddresses(flags);

  test("are those given, and HTTPS is ten ports higher by default", () => {
    expect(read({})).toBeNull();
    expect(read({ listen: "a:7171" })).toEqual({ rpcAddress: "a:7171", httpAddress: "a:7181" });
    expect(read({ listen: "a:7171", http: "b:443" })?.httpAddress).toBe("b:443");
  });

  test("must be ones that other nodes can connect to", () => {
    expect(() => read({ http: "a:443" })).toThrow("--http requires --listen");
    expect(() => read({ listen: "0.0.0.0:7171" })).toThrow("--listen 0.0.0.0:7171 is not");
    expect(() => read({ listen: "a:7171", http: "[::]:443" })).toThrow("--http [::]:443 is not");
  });
});
