import { shellQuote } from "../../engine/lib/text/shell-word.ts";
import { ESCAPE_SCRIPT, FORBIDDEN_CALLS_PROGRAM } from "./escapes.ts";

/** Elements that leave a trace, and the script with which the next one looks for it. */

const IS_ARM = process.arch === "arm64";

const perl = (program: string): string => `perl -e ${shellQuote(program)}`;
const setAttribute = (path: string): string =>
  perl(`syscall ${IS_ARM ? 5 : 188}, $p = "${path}", $n = "user.a", $v = "x", 1, 0`);

/** Prints all that an element can see, except what the manual lists as different. */
export const ELEMENT_VIEW = `
id; umask; pwd; nice; ionice; echo /proc/self/fd/*; readlink /proc/self/fd/0
env | grep -vE '^(HOSTNAME|NL_ATTEMPT)='
cat /proc/self/limits /proc/self/oom_score_adj /proc/self/coredump_filter /proc/net/dev
grep -E '^(Sig[BI]|Cap|NoNew|Seccomp:|Groups|Cpus_)' /proc/self/status
set -- /proc/[0-9]*; echo $# processes
read -r pid _ _ parent group session _ </proc/$$/stat; echo $parent $((pid - group)) $session
tail -q -n +2 /proc/sysvipc/* /proc/net/tcp
own=0; grep -q nl-starter /proc/1/comm && own=2; echo $(($(wc -l </proc/net/unix) - own - 1)) sockets
find /tmp /dev /work -printf '%p %M %U:%G\\n' 2>/dev/null | sort
find /tmp /dev /work -maxdepth 1 -mtime +999 2>/dev/null
ls / /sbin/
${perl(`for $p ("/tmp", "/dev/shm", "/work") {
  open $d, "<", $p or next; ioctl $d, 0x80086601, $f = pack "q";
  print syscall(${IS_ARM ? 11 : 194}, $p, 0, 0), " ", unpack("l", $f), "\\n" }`)}
echo looked`;

/** The starter undoes these, so the container stays in use. */
export const HARMLESS: Readonly<Record<string, string>> = {
  nothing: "true",
  files: "mkdir -p /tmp/a/b; echo x >/tmp/a/b/c; chmod 0 /tmp/a/b /tmp/a; echo x >/dev/shm/.x",
  links: "ln -s /work /tmp/link; ln -s / /dev/shm/root; mkfifo /tmp/fifo",
  times: "touch -d 2001-01-01 /tmp",
  processes: "exec >/dev/null 2>&1; setsid sleep 1000 & (setsid sleep 1000 &)",
  "a message queue": perl(`syscall ${IS_ARM ? 180 : 240}, my $name = "q", 0100, 0600, 0`),
  "its own attributes": "export A=1; umask 0; trap '' TERM; cd /; ulimit -n 20; renice -n 5 $$ >&-",
  "output and an exit code": "printf '\\377\\000'; seq 30000; echo error >&2; exit 3",
  "output through init": "echo a; echo b >/proc/1/fd/1; echo c >>/proc/1/fd/2; echo d",
  "the modes of init's output": "chmod 0 /proc/1/fd/1 /proc/1/fd/2",
  "a late writer": "(sleep 0.4; echo late >/proc/1/fd/1) &",
  "a signal to all": "kill -TERM -1; kill -KILL 1; kill -STOP 1; kill -SEGV $$",
  "a signal to init": "kill -USR1 1; while :; do sleep 1; done",
  "a missing program": "exec no-such-program",
  "a full /tmp": "head -c 9M /dev/zero >/tmp/x 2>&-",
  "files in /work":
    "cd /work && mkdir -p d/e && echo x >d/e/f && ln -s / up && rm input && chmod 700 .",
  escapes: ESCAPE_SCRIPT,
  ...(IS_ARM ? {} : { "forbidden calls": perl(FORBIDDEN_CALLS_PROGRAM) }),
};

/** After these the container may have to be replaced. */
export const PERMANENT: Readonly<Record<string, string>> = {
  "System V objects": "ipcmk -M 4096 -Q -S 1",
  modes: "chmod 700 /tmp; chmod 700 /dev/shm",
  devices: "touch /dev/x; chmod 0 /dev/pts/ptmx; chmod 600 /dev/zero",
  "an attribute of /tmp": setAttribute("/tmp"),
  "an attribute of /work": setAttribute("/work"),
  "inode flags": perl('open $d, "<", "/tmp"; ioctl $d, 0x40086602, $f = pack "q", 0x40'),
  "a deep tree": `mkdir -p /tmp/${"d/".repeat(40)}`,
  "a locked directory in /work": "mkdir /work/locked && chmod 0 /work/locked",
  "the limits of init": "prlimit --pid 1 --fsize=1000000:1000000",
  "the OOM score of init": "echo 900 2>&- >/proc/1/oom_score_adj; true",
  "the priority of init": "renice -n 5 -p 1",
  "the I/O class of init": "ionice -c 3 -p 1",
  "the processors of init": "taskset -p 1 1",
  "a used port": perl(`use IO::Socket::INET;
    $server = IO::Socket::INET->new(Listen => 1, LocalAddr => "127.0.0.1:8080") or die $!;
    $client = IO::Socket::INET->new("127.0.0.1:8080"); close $server->accept`),
};

/** These depend on how the job's first process was started. */
export const OWN_PROCESS: Readonly<Record<string, string>> = {
  "a new session": "exec setsid sh -c 'exit 3'",
  "a new process group": `exec ${perl("setpgrp or die $!")}`,
  "a signal to its group": "trap 'echo caught' TERM; kill 0",
  "the priority of its session": "echo 5 2>&- >/proc/self/autogroup; true",
  "a copy to its output": "echo x >x; cp -p x /dev/stdout; stat -L -c %u:%g:%a /dev/stderr",
  "a watch on its parent": `exec ${perl("syscall(434, getppid, 0) >= 0 or die $!")}`,
  "all its processes": `exec ${perl("while ($n < 200 && ($p = fork) ne '') { $p or exit; $n++ } print $n; 1 while wait > 0")}`,
};
