import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { bubblewrapSandbox } from "../../engine/task-host/drivers/process/bubblewrap.ts";
import { ProcessDriver } from "../../engine/task-host/drivers/process/process-driver.ts";
import { unshareSandbox } from "../../engine/task-host/drivers/process/unshare.ts";
import { DriverLab } from "./driver-lab.ts";
import { commandLines } from "./process-list.ts";

/**
 * Runs in its own network and mount namespaces. Sets up a machine with a neighbour that serves DNS
 * and a web page, and runs a job with `--network bridge` on it, as root or an ordinary user.
 * A third argument moves the name server to that address of the machine.
 * Prints what the job reached and how many helper processes it left.
 */
const OUTSIDE = "10.77.0.1";
const MACHINE = "10.77.0.2";
const LINK_LOCAL = "169.254.7.7";

const [part = "", sandboxName = "", detail = ""] = process.argv.slice(2);
if (part === "outside") await serveOutside();
else if (part === "job") await runJob(sandboxName, Number(detail));
else await makeMachine(sandboxName, part === "user", detail || OUTSIDE);

async function makeMachine(name: string, isUser: boolean, resolver: string): Promise<void> {
  const outside = Bun.spawn(["unshare", "--net", process.execPath, import.meta.path, "outside"], {
    stdin: "pipe",
    stdout: "pipe",
  });
  await line(outside.stdout);
  // Nothing is ever sent to the link-local address. Only its route is looked up.
  run(`ip link set lo up; ip link add d0 type veth peer name d1 netns ${outside.pid}
    ip addr add ${MACHINE}/24 dev d0; ip link set d0 up; ip route add default via ${OUTSIDE}
    ip route add ${LINK_LOCAL} dev d0`);
  outside.stdin.write("\n");
  await outside.stdin.flush();
  await line(outside.stdout);
  const directory = mkdtempSync(join(tmpdir(), "nl-bridge-"));
  writeFileSync(join(directory, "resolv.conf"), `nameserver ${resolver}\n`);
  if (resolver !== OUTSIDE) {
    if (resolver !== MACHINE) run(`ip addr replace ${resolver}/32 dev lo`);
    await serveNames(resolver);
  }
  run(`mount --bind ${join(directory, "resolv.conf")} "$(readlink -f /etc/resolv.conf)"`);
  const own = Bun.listen({ hostname: "0.0.0.0", port: 0, socket: { data: () => undefined } });
  // Appears to itself and to nl as an ordinary user, but owns this machine's files.
  const asUser = ["unshare", "--user", "--map-user=12345", "--map-group=12345"];
  const job = [process.execPath, import.meta.path, "job", name, `${own.port}`];
  const child = Bun.spawn([...(isUser ? asUser : []), ...job], {
    stdio: ["ignore", "inherit", "inherit"],
  });
  await child.exited;
  rmSync(directory, { recursive: true });
  outside.kill();
  process.exit(0);
}

async function runJob(name: string, ownPort: number): Promise<void> {
  const lab = new DriverLab((hostDirectory) => {
    const sandbox = name === "unshare" ? unshareSandbox() : bubblewrapSandbox();
    return new ProcessDriver({ sandbox, cgroups: null, hostDirectory });
  });
  // A reachable host may respond late on a busy machine. Two seconds suffice for an unreachable
  // one.
  const reach = (what: string, host: string, port: number, seconds = 2) =>
    `timeout ${seconds} bash -c "exec 3<>/dev/tcp/${host}/${port}" 2>/dev/null && echo ${what}`;
  const script = [
    reach("by-address", OUTSIDE, 80, 20),
    reach("by-name", "neighbour.test", 80, 20),
    reach("loopback", "127.0.0.1", ownPort),
    reach("gateway", OUTSIDE, ownPort),
    reach("machine", MACHINE, ownPort),
    reach("resolver", "$(sed -n 's/^nameserver //p' /etc/resolv.conf)", ownPort),
    `ip route get ${LINK_LOCAL} 2>&1`,
    "exit 7",
  ].join("\n");
  const { exit, stdout, stderr } = await lab.run(["bash", "-c", script], { network: "bridge" });
  const started = await lab.start(["sleep", "1000"], { network: "bridge" });
  const execResult = await lab.open(started, ["bash", "-c", reach("by-address", OUTSIDE, 80, 20)]);
  await started.task.kill();
  await lab.end(started);
  const helpers = () => commandLines().filter((command) => command.startsWith("pasta ")).length;
  // They are killed with the job, which takes the kernel a moment.
  for (let round = 0; round < 500 && helpers() > 0; round++) await Bun.sleep(20);
  console.log(
    JSON.stringify({ exitCode: exit.exitCode, stdout, stderr, execResult, left: helpers() }),
  );
  lab.remove();
}

/** The neighbour, which reports when it has started and when it is serving. */
async function serveOutside(): Promise<void> {
  console.log("here");
  for await (const _ of console) break;
  run(`ip link set lo up; ip addr add ${OUTSIDE}/24 dev d1; ip link set d1 up`);
  Bun.listen({ hostname: OUTSIDE, port: 80, socket: { data: () => undefined } });
  await serveNames(OUTSIDE);
  console.log("serves");
}

async function serveNames(hostname: string): Promise<void> {
  await Bun.udpSocket({
    hostname,
    port: 53,
    socket: { data: (socket, query, port, from) => void socket.send(answer(query), port, from) },
  });
}

/** Every name resolves to the neighbour's IPv4 address, and has no IPv6 address. */
function answer(query: Buffer): Buffer {
  const end = query.indexOf(0, 12) + 5;
  const isAddress = query.readUInt16BE(end - 4) === 1;
  const header = Buffer.from(query.subarray(0, 12));
  header.writeUInt16BE(0x8180, 2);
  header.writeUInt16BE(isAddress ? 1 : 0, 6);
  header.writeUInt32BE(0, 8);
  const record = [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 9, 0, 4, ...OUTSIDE.split(".").map(Number)];
  return Buffer.concat([header, query.subarray(12, end), Buffer.from(isAddress ? record : [])]);
}

async function line(stream: ReadableStream<Uint8Array>): Promise<void> {
  const reader = stream.getReader();
  await reader.read();
  reader.releaseLock();
}

function run(script: string): void {
  const { exitCode, stderr } = Bun.spawnSync(["sh", "-ec", script]);
  if (exitCode !== 0) throw new Error(stderr.toString());
}
