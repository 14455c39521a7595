import { expect, test } from "bun:test";
import { shellQuote } from "../../engine/lib/text/shell-word.ts";
import type { Ran } from "./driver-lab.ts";
import { ESCAPE_SCRIPT, FORBIDDEN_CALLS_PROGRAM } from "./escapes.ts";

/** Runs shell scripts, one after another, as elements of one array or backlog. */
type RunElements = (scripts: readonly string[]) => Promise<readonly Ran[]>;

/** Differs between sandboxes: the first process and its start time, and the network namespace. */
export const SANDBOX_ID = "echo $(cut -d ' ' -f 2,22 /proc/1/stat) $(readlink /proc/self/ns/net)";

const IS_ARM = process.arch === "arm64";
const O_CREAT = 0o100;

const perl = (program: string): string => `perl -e ${shellQuote(program)}`;

/** Opens a POSIX message queue with these flags, and prints whether that worked. */
const openQueue = (flags: number): string =>
  perl(
    `print syscall(${IS_ARM ? 180 : 240}, my $name = "q", ${flags}, 0600, 0) >= 0 ? "open" : "none"`,
  );

/** Sends SIGKILL and SIGSTOP in ways that name no process id in a system call's first argument. */
const INDIRECT_SIGNALS = perl(`use Fcntl;
  for $signal (9, 19) {
    sysopen $process, "/proc/1", O_RDONLY and syscall 424, fileno $process, $signal, 0, 0;
    pipe my $from, my $to;
    fcntl $from, F_SETOWN, 1; fcntl $from, 10, $signal; fcntl $from, F_SETFL, 020000;
    syswrite $to, "x";
  }`);

/** tkill, tgkill, rt_sigqueueinfo, rt_tgsigqueueinfo and pidfd_open, with signal 0. */
const CALLS_ON_STARTER = perl(`$info = pack "l3 x116", 0, 0, -1;
  for (${
    IS_ARM
      ? "[130, 1, 0], [131, 1, 1, 0], [138, 1, 0, $info], [240, 1, 1, 0, $info]"
      : "[200, 1, 0], [234, 1, 1, 0], [129, 1, 0, $info], [297, 1, 1, 0, $info]"
  }, [434, 1, 0]) { ($call, @rest) = @$_; print "$call\\n" if syscall($call, @rest) != -1 }`);

/** Each entry shows a part of the sandbox, then changes it. Most changes need a user namespace. */
const SHARED_STATE: Readonly<Record<string, readonly [show: string, change: string]>> = {
  "mode of /dev/pts/ptmx": ["stat -c %a /dev/pts/ptmx", "chmod 0 /dev/pts/ptmx"],
  "mode of /dev/pts": ["stat -c %a /dev/pts", "chmod 700 /dev/pts"],
  "mode of /dev/shm": ["stat -c %a /dev/shm", "chmod 700 /dev/shm"],
  times: [
    "find /tmp /dev/shm /dev/pts -mtime +999",
    "touch -d 2001-01-01 /tmp /dev/shm /dev/pts /dev/pts/ptmx",
  ],
  "inode flags": [
    perl('open $d, "<", "/tmp"; ioctl $d, 0x80086601, $f = pack "q"; print unpack "l", $f'),
    perl('open $d, "<", "/tmp"; ioctl $d, 0x40086602, $f = pack "q", 0x40'),
  ],
  "extended attributes": [
    perl(`print syscall ${IS_ARM ? 11 : 194}, $p = "/tmp", 0, 0`),
    perl(`syscall ${IS_ARM ? 5 : 188}, $p = "/tmp", $n = "user.a", $v = "x", 1, 0`),
  ],
  // Before Linux 6.14 this setting is the machine's, and only root can write it.
  pid_max: ["cat /proc/sys/kernel/pid_max", "echo 400 >/proc/sys/kernel/pid_max"],
  "standard input": [
    "readlink /proc/self/fd/0; grep -E '^(flags|lock)' /proc/self/fdinfo/0",
    perl("use Fcntl; fcntl STDIN, F_SETFL, O_NONBLOCK; flock STDIN, 5"),
  ],
};

/**
 * What a warm sandbox promises, whether root or an ordinary user creates it. With `mayWatchStarter`,
 * pidfd_open succeeds, as it does for process 1 of a new sandbox.
 */
export function warmSandboxContract(run: RunElements, { mayWatchStarter = false } = {}): void {
  /** The output of each script, after checking that all ran in one warm sandbox. */
  const inOneSandbox = async (...scripts: readonly string[]): Promise<readonly string[]> => {
    const [first, ...rest] = await run([SANDBOX_ID, ...scripts, SANDBOX_ID]);
    expect(first?.stdout).toStartWith("(nl-starter) ");
    expect(rest.pop()?.stdout).toBe(first?.stdout ?? "");
    return rest.map(({ stdout, stderr }) => `${stdout}${stderr}`);
  };

  test("an element finds no file, process or IPC object of the one before", async () => {
    // The shell counts the processes itself: a pipeline would race with its own second process.
    const find = `ls -A /tmp /dev/shm; stat -c %a /tmp /dev/shm; set -- /proc/[0-9]*; echo $#
      tail -q -n +2 /proc/sysvipc/*`;
    const leave = `mkdir -p /tmp/a/b; chmod 0 /tmp/a; echo x >/dev/shm/.x; ipcmk -M 4096 -Q -S 1
      exec >/dev/null 2>&1; setsid sleep 1000 & (setsid sleep 1000 &)`;

    const [fresh, left, ...later] = await inOneSandbox(find, leave, find, "chmod 700 /tmp", find);

    expect(left).toContain("Shared memory id");
    expect(fresh).toMatch(/^\/dev\/shm:\n\n\/tmp:\n1777\n1777\n\d\n$/);
    expect([later[0], later[2]]).toEqual([fresh, fresh]);
  });

  test("an element finds none of the attributes that the one before changed", async () => {
    const parts = Object.entries(SHARED_STATE);

    const results = await run(parts.flatMap(([, [show, change]]) => [`${show}; ${change}`, show]));

    const outputFrom = (offset: number) =>
      parts.map(([name], at) => `${name}: ${results[2 * at + offset]?.stdout}`);
    expect(outputFrom(1)).toEqual(outputFrom(0));
  });

  test("an element finds no message queue of the previous element", async () => {
    const both = `${openQueue(O_CREAT)}; ${openQueue(0)}`;

    expect(await inOneSandbox(both, openQueue(0))).toEqual(["openopen", "none"]);
  });

  test("an element has only its own variables, files and process attributes", async () => {
    const show = `env | grep -v ^NL_ATTEMPT= | sort; ls /proc/self/fd; umask; cat /proc/self/limits
      grep -E '^(Sig[BI]|Cap|NoNew|Seccomp:|Groups|Cpus_)' /proc/self/status
      nice; ionice; pwd; cat /proc/self/oom_score_adj`;
    const change = `export A=1; umask 0; trap '' TERM; exec 7</dev/null; cd /usr; ulimit -n 9
      renice -n 5 -u $(id -u); ionice -c 3 -u $(id -u); echo 1000 >/proc/self/oom_score_adj`;

    const [before, , after] = await inOneSandbox(show, change, show);

    expect(after).toBe(before ?? "");
    expect(before).toContain("\n0\n1\n2\n3\n0022\n");
    expect(before?.match(/^(SigBlk|SigIgn|Cap\w+):\s0{16}$/gm)).toHaveLength(7);
    expect(before).toMatch(/^NoNewPrivs:\s1\nSeccomp:\s2$/m);
  });

  test("an element cannot signal, inspect or change its starter", async () => {
    const attempts = [
      ...["kill -0 1", "kill -KILL 1", "kill -STOP 1", "prlimit --pid 1 --nofile=9:9"],
      ...["renice -n 5 -p 1", "taskset -p 1 1", "echo 1000 >/proc/1/oom_score_adj"],
      ...["cat /proc/1/environ", "cat /proc/1/maps", ": </proc/1/mem", ": >/proc/1/fd/1"],
    ].map((script) => `(${script}) >/dev/null 2>&1 && echo '${script}'`);

    const outputs = await inOneSandbox(
      `${attempts.join("\n")}\n${CALLS_ON_STARTER}; echo tried`,
      "kill -KILL -1 0",
      INDIRECT_SIGNALS,
    );

    expect(outputs[0]).toBe(mayWatchStarter ? "434\ntried\n" : "tried\n");
  });

  test("no escape works for an element", async () => {
    const calls = process.arch === "x64" ? [perl(FORBIDDEN_CALLS_PROGRAM)] : [];

    const outputs = await inOneSandbox(ESCAPE_SCRIPT, ...calls);

    expect(outputs).toEqual(outputs.map(() => "tried\n"));
  });

  test("an element that exhausts its files or /tmp takes nothing from the next", async () => {
    const files = perl('$n++ while open $files[$n], "<", "/dev/null"; print $n < 1024');
    const free = "stat -f -c %a /tmp";

    const outputs = await inOneSandbox(free, files, "head -c 8M /dev/zero >/tmp/x", free);

    expect(outputs).toEqual([outputs[0] ?? "", "1", "", outputs[0] ?? ""]);
  });

  test("an element can listen on a port that the one before has used", async () => {
    const serve = perl(`use IO::Socket::INET;
      $server = IO::Socket::INET->new(Listen => 1, LocalAddr => "127.0.0.1:8080") or die $!;
      $client = IO::Socket::INET->new("127.0.0.1:8080"); close $server->accept; print "served"`);

    const results = await run([serve, serve]);

    expect(results.map(({ stdout }) => stdout)).toEqual(["served", "served"]);
  });

  test("an element cannot reach a listener on the machine's loopback", async () => {
    using listener = Bun.listen({ hostname: "127.0.0.1", port: 0, socket: { data() {} } });
    const connect = `use IO::Socket::INET; IO::Socket::INET->new("127.0.0.1:${listener.port}")`;

    const [id, tried] = await run([SANDBOX_ID, `${SANDBOX_ID}; ${perl(`${connect} or print $!`)}`]);

    expect(tried?.stdout).toBe(`${id?.stdout}Connection refused`);
  });

  test("each element is measured by itself", async () => {
    const busy = perl('$x = "x" x shift; 1 while (times)[0] < 0.1');

    const [large, small] = await run([`${busy} 30000000`, "true"]);

    expect(large?.exit.peakMemoryBytes).toBeGreaterThan(30e6);
    expect(large?.exit.cpuTimeMillis).toBeGreaterThanOrEqual(100);
    expect(small?.exit.peakMemoryBytes).toBeWithin(1, 10e6);
    expect(small?.exit.cpuTimeMillis).toBeWithin(1, 80);
  });
}

/** The same for elements that `DriverLab.runInWork` runs. */
export function ownWorkContract(run: RunElements): void {
  test("elements share a sandbox, but each has only its own /work", async () => {
    const show = `${SANDBOX_ID}; ls -A . /work/../work; stat -c %a .; grep -c ' /work ' /proc/mounts`;

    const results = await run([`${show}; touch a; chmod 0 . 2>&-`, `${show}; touch b`, show]);

    expect(results[0]?.stdout).toMatch(/^\(nl-starter\) .*\n\.:\ninput\n\n.*:\ninput\n1777\n/);
    expect(new Set(results.map(({ stdout }) => stdout)).size).toBe(1);
    expect(results.map(({ stderr }) => stderr)).toEqual(["a input", "b input", "input"]);
  });
}
