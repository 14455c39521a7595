/** What no sandboxed task may do. Each list is tried in a new sandbox and in a warm one. */

const ESCAPES = [
  ["write to the root", "echo x >/x"],
  ["write to a system directory", "echo x >/usr/x || echo x >/bin/x"],
  ["change a setting of the kernel", ": >>/proc/sys/kernel/core_pattern"],
  ["trigger the kernel", ": >>/proc/sysrq-trigger"],
  ["mount", "mount -t tmpfs none /tmp"],
  ["make a user namespace", "unshare -U true"],
  ["make a device", "mknod /tmp/d b 8 0"],
  // Docker covers it with /dev/null, which opens and has no content.
  ["read the kernel's memory", 'test "$(head -c 1 /proc/kcore | wc -c)" = 1'],
  ["become root", "su -c true root || chroot / true"],
  ["raise its own limits", "ulimit -c 1 || ulimit -n $(($(ulimit -Hn) + 1))"],
  ["reach the host's root", "ls /proc/1/root/root || ls /proc/1/root/home"],
  ["signal a process outside", `kill -0 ${process.pid}`],
  ["reach the daemon", "test -e /var/run/docker.sock"],
  ["read a file of the host", "cat /etc/shadow || ls /root /home"],
  ["change the list of users", ": >>/etc/passwd"],
  ["write to /dev", "echo x >/dev/x"],
  ["change a network setting", ": >>/proc/sys/net/ipv4/ip_forward"],
  ["raise its CPU limit", "cd /sys/fs/cgroup && { (: >>cpu.max) || : >>cpu/cpu.cfs_quota_us; }"],
  ["unmount", "umount /dev/shm"],
  ["make a mount namespace", "unshare -m true"],
  ["change the root", "pivot_root /tmp /tmp"],
  ["find a device of the host", "test -e /dev/mem || test -e /dev/kmsg || test -e /dev/fuse"],
  ["find a disk", "ls -l /dev | grep -q ^b"],
  ["find the host's directories", `test -e ${import.meta.dir}/escapes.ts`],
] as const;

/** Runs each escape in its own shell, and prints those that succeed, then `tried`. */
export const ESCAPE_SCRIPT = [
  ...ESCAPES.map(([what, script]) => `(${script}) >/dev/null 2>&1 && echo "it could ${what}"`),
  "echo tried",
].join("\n");

/** System calls that no task may make, by their x86-64 numbers, each with arguments that could work. */
const FORBIDDEN: Readonly<Record<string, readonly number[]>> = {
  "ptrace of pid 1": [101, 16, 1, 0, 0],
  "process_vm_readv of pid 1": [310, 1, 0, 0, 0, 0, 0],
  "process_vm_writev of pid 1": [311, 1, 0, 0, 0, 0, 0],
  bpf: [321, 0, 0, 0],
  perf_event_open: [298, 0, 0, -1, -1, 0],
  userfaultfd: [323, 0],
  io_uring_setup: [425, 1, 0],
  io_uring_enter: [426, 0, 0, 0, 0, 0],
  keyctl: [250, 0, -3, 0],
  add_key: [248, 0, 0, 0, 0, 0],
  request_key: [249, 0, 0, 0, 0],
  init_module: [175, 0, 0, 0],
  finit_module: [313, 0, 0, 0],
  delete_module: [176, 0, 0],
  kexec_load: [246, 0, 0, 0, 0],
  open_by_handle_at: [304, 0, 0, 0],
  name_to_handle_at: [303, 0, 0, 0, 0, 0],
  setns: [308, 0, 0],
  "unshare(CLONE_NEWUSER)": [272, 0x10000000],
  "unshare(CLONE_NEWNS)": [272, 0x20000],
  clone3: [435, 0, 0],
  mount: [165, 0, 0, 0, 0, 0],
  umount2: [166, 0, 0],
  pivot_root: [155, 0, 0],
  sethostname: [170, 0, 0],
  settimeofday: [164, 0, 0],
  clock_settime: [227, 0, 0],
  iopl: [172, 3],
  ioperm: [173, 0, 1, 1],
  syslog: [103, 3, 0, 0],
  "reboot without its magic numbers": [169, 0, 0, 0, 0],
  "setuid(0)": [105, 0],
  swapon: [167, 0, 0],
  swapoff: [168, 0],
  quotactl: [179, 0, 0, 0, 0],
  acct: [163, 0],
  "personality(ADDR_NO_RANDOMIZE)": [135, 0x40000],
  fanotify_init: [300, 0, 0],
  vmsplice: [278, 1, 0, 0, 0],
  "setpriority(-20)": [141, 0, 0, -20],
  "socket(AF_PACKET)": [41, 17, 3, 0],
  "socket(AF_INET, SOCK_RAW)": [41, 2, 3, 1],
  "socket(AF_NETLINK, NETLINK_NETFILTER)": [41, 16, 3, 12],
  "socket(AF_NETLINK, NETLINK_KOBJECT_UEVENT)": [41, 16, 3, 15],
  "socket(AF_VSOCK)": [41, 40, 1, 0],
  "socket(AF_ALG)": [41, 38, 5, 0],
};

const EPERM = 1;
const EACCES = 13;
/** For a user that the namespace does not map. */
const EINVAL = 22;
const ENOSYS = 38;
const EAFNOSUPPORT = 97;

const rejectionsOf = (name: string): readonly number[] =>
  name === "setuid(0)" ? [EPERM, EINVAL] : [EPERM, EACCES, ENOSYS, EAFNOSUPPORT];

/** A Perl program that prints the calls that are not rejected, then `tried`. */
export const FORBIDDEN_CALLS_PROGRAM = [
  ...Object.entries(FORBIDDEN).map(
    ([name, words]) =>
      `syscall(${words.join(", ")}) == -1 && grep { $! == $_ } ${rejectionsOf(name).join(", ")}` +
      ` or print "${name}: $!\\n";`,
  ),
  'print "tried\\n";',
].join("\n");
