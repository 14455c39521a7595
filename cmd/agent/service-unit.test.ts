import { expect, test } from "bun:test";
import { join } from "node:path";
import { serviceUnit, userManager } from "./service-unit.ts";

test("matches the unit file in the repository", async () => {
  const command = ["/usr/local/bin/nl", "agent", "--dir", "/var/lib/nl/n1"];
  const file = await Bun.file(join(import.meta.dir, "../../scripts/nl.service")).text();

  const unit = serviceUnit({ command, user: null, hasSelinux: false });

  expect(file.replace(/^#.*\n#.*\n/, "")).toBe(unit);
});

test.each(["system", "user"] as const)(
  "a %s unit retries, unless the node was removed",
  (manager) => {
    const unit = serviceUnit({ manager, command: ["nl", "agent"], user: null });

    expect(unit).toMatch(/^RestartSec=5\n.*\nRestartPreventExitStatus=78$/m);
    expect(unit).not.toContain("StartLimit");
  },
);

test("extends the stop timeout for --drain-on-exit", () => {
  const unit = serviceUnit({ command: ["nl", "agent"], user: null, drainMillis: 600_000 });

  expect(unit).toContain("\nTimeoutStopSec=630\n");
});

test("sets the user, and quotes words that systemd would split or expand", () => {
  const command = ["/opt/my nl/nl", "agent", "--name", 'a"b', "100%", "$HOME"];

  const unit = serviceUnit({ command, user: "nl", hasSelinux: false });

  expect(unit).toContain('User=nl\nExecStart="/opt/my nl/nl" agent --name "a\\"b" 100%% $$HOME\n');
});

test.each(["/home/o'brien/nl", "/home/CORP\\ann/nl", "/home/pc$/nl"])(
  "a shell starts %s, which systemd cannot",
  (program) => {
    const unit = serviceUnit({ manager: "user", command: [program, "agent"], user: null });

    expect(unit).toContain("\nExecStart=/bin/sh -c ");
  },
);

test("with SELinux, a shell starts a system service and opens its log", () => {
  const node = { command: ["/root/nl", "agent"], user: null, log: "/root/my data/nl.log" };

  const unit = serviceUnit({ ...node, hasSelinux: true });

  expect(unit).toContain(
    `\nExecStart=/bin/sh -c "exec \\"$$@\\" >>'/root/my data/nl.log' 2>&1" nl /root/nl agent\n`,
  );
  expect(unit).not.toContain("StandardOutput");
  expect(serviceUnit({ ...node, manager: "user", hasSelinux: true })).toContain(
    "\nExecStart=/root/nl agent\nStandardOutput=append:/root/my data/nl.log\n",
  );
});

test("an unprivileged unit, also the Debian package's, starts the user's service manager", async () => {
  const script = await Bun.file(join(import.meta.dir, "../../scripts/debian/postinst")).text();

  const unit = serviceUnit({ command: ["nl", "agent"], user: "nl", uid: 998 });

  expect(unit).toContain("\nWants=user@998.service\n");
  expect(script).toContain(userManager("$uid"));
});
