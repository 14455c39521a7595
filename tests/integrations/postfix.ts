import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { machine, tmpdir } from "node:os";
import { join } from "node:path";
import PostalMime from "postal-mime";
import { freePorts } from "../../engine/api/testing/live-cluster.ts";
import { createCertificates } from "../../engine/notifications/testing/mail-server.ts";
import { until } from "../cluster/harness/until.ts";
import { ENVIRONMENTS, toolPath } from "../support/requirements.ts";

type Settings = Readonly<Record<string, string>>;

export type Postfix = Awaited<ReturnType<typeof startPostfix>>;

const UNPACKED = ENVIRONMENTS.unpacked;
const QUEUES = "active bounce corrupt defer deferred flush hold incoming private public trace";

/** There is no SMTP client among these services, so no message can leave. */
const SERVICES = `cleanup unix n - n - 0 cleanup
qmgr unix n - n 300 1 qmgr
tlsmgr unix - - n - 1 tlsmgr
rewrite unix - - n - - trivial-rewrite
proxymap unix - - n - - proxymap
virtual unix - n n - - virtual
postlog unix-dgram n - n - 1 postlogd`;

/** A private Postfix on loopback, with a mailbox for `ann@example.com`. It needs root. */
export async function startPostfix() {
  const directory = mkdtempSync(join(tmpdir(), "nl-postfix-"));
  const path = (name: string): string => join(directory, name);
  const [port = 0, tlsPort = 0] = await freePorts(2);
  await createFiles(directory);
  const listeners = `127.0.0.1:${port} inet n - n - - smtpd
127.0.0.1:${tlsPort} inet n - n - - smtpd -o smtpd_tls_wrappermode=yes`;
  writeFileSync(path("master.cf"), `${listeners}\n${SERVICES}\n`);
  /** Replaces the settings of the previous call, from the next connection on. */
  const configure = (settings: Settings = {}): void => {
    const all = Object.entries({ ...baseSettings(directory), ...settings });
    writeFileSync(path("main.cf"), all.map(([name, value]) => `${name} = ${value}\n`).join(""));
    // Postfix waits until a file is a second old before it reads it.
    utimesSync(path("main.cf"), 0, 0);
  };
  configure();
  const libraries = ["usr/lib/postfix", `usr/lib/${machine()}-linux-gnu`];
  const master = Bun.spawn([toolPath("postfix"), "-c", directory], {
    env: { LD_LIBRARY_PATH: libraries.map((one) => join(UNPACKED, one)).join(":") },
    // On exit, it signals its whole process group.
    detached: true,
    stderr: "inherit",
  });
  const log = () => Bun.file(path("log")).text();
  await until("Postfix starts", async () => {
    if (master.exitCode !== null) throw new Error(`Postfix did not start: ${await log()}`);
    return (await log()).includes("daemon started") || null;
  });
  const inbox = () =>
    Promise.all(
      readdirSync(path("mail/ann/new")).map(async (name) =>
        PostalMime.parse(await Bun.file(path(`mail/ann/new/${name}`)).text()),
      ),
    );
  const stop = async (): Promise<void> => {
    master.kill();
    await master.exited;
    rmSync(directory, { recursive: true, force: true });
  };
  return { port, tlsPort, configure, inbox, stop };
}

async function createFiles(directory: string): Promise<void> {
  chmodSync(directory, 0o755);
  const owned = [
    ...QUEUES.split(" ").map((queue) => `queue/${queue}`),
    ...["data", "mail/ann/new", "mail/ann/tmp"],
  ];
  for (const name of [...owned, "queue/pid"]) mkdirSync(join(directory, name), { recursive: true });
  await Bun.$`chown daemon ${owned} && chown -R nobody mail`.cwd(directory);
  const { keyPem, certificatePem } = await createCertificates();
  writeFileSync(join(directory, "tls.pem"), `${keyPem}\n${certificatePem}`);
  writeFileSync(join(directory, "log"), "");
}

const baseSettings = (directory: string): Settings => ({
  compatibility_level: "3.6",
  daemon_directory: join(UNPACKED, "usr/lib/postfix/sbin"),
  meta_directory: directory,
  queue_directory: join(directory, "queue"),
  data_directory: join(directory, "data"),
  maillog_file: join(directory, "log"),
  maillog_file_prefixes: directory,
  import_environment: "MAIL_CONFIG LD_LIBRARY_PATH",
  // The package is not installed, so its own user and group do not exist.
  mail_owner: "daemon",
  setgid_group: "mail",
  // Each connection gets a new process, which reads the settings again.
  max_use: "1",
  myhostname: "mail.example.com",
  inet_interfaces: "127.0.0.1",
  inet_protocols: "ipv4",
  mydestination: "",
  alias_maps: "",
  smtpd_error_sleep_time: "0",
  smtpd_peername_lookup: "no",
  smtpd_relay_restrictions: "reject_unauth_destination",
  smtpd_helo_restrictions: "reject_non_fqdn_helo_hostname",
  smtpd_tls_chain_files: join(directory, "tls.pem"),
  virtual_mailbox_domains: "example.com",
  virtual_mailbox_base: join(directory, "mail"),
  virtual_mailbox_maps: "inline:{ann@example.com=ann/}",
  virtual_uid_maps: "static:65534",
  virtual_gid_maps: "static:65534",
});
