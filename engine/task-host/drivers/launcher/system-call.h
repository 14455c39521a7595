/* System calls without a library, for the launcher and process 1 of containers. An error is negative. */

#if defined(__x86_64__)
enum {
  CHDIR = 80, CLONE = 56, CLOSE = 3, DUP3 = 292, EXECVE = 59, EXIT = 60, FCHMODAT = 268, FCNTL = 72,
  FLISTXATTR = 196, GETDENTS64 = 217, GETPID = 39, IOCTL = 16, IOPRIO_GET = 252, KILL = 62,
  LSEEK = 8, MMAP = 9, NEWFSTATAT = 262, OPENAT = 257, PIPE2 = 293, PPOLL = 271, PRCTL = 157,
  READ = 0, RT_SIGPROCMASK = 14, SCHED_GETAFFINITY = 204, SCHED_GETATTR = 315, SETPGID = 109,
  SIGNALFD4 = 289, STATFS = 137, UNLINKAT = 263, UTIMENSAT = 280, WAIT4 = 61, WRITE = 1,
  CLOCK_GETTIME = 228, CONNECT = 42, SOCKET = 41, WAITID = 247, FCHOWN = 93, MOUNT = 165, UMOUNT2 = 166
};

/* The child calls `run`, which must not return, on its own stack. */
[[maybe_unused]] static long clone_to(long flags, void *stack_end, void run()) {
  long result = CLONE;
  __asm__ volatile("syscall\n test %%rax, %%rax\n jnz 1f\n call *%%rbx\n1:"
                   : "+a"(result)
                   : "D"(flags), "S"(stack_end), "b"(run)
                   : "rcx", "r11", "memory", "cc");
  return result;
}

static long call(long number, const long a[6]) {
  register long r10 __asm__("r10") = a[3], r8 __asm__("r8") = a[4], r9 __asm__("r9") = a[5];
  __asm__ volatile("syscall"
                   : "+a"(number)
                   : "D"(a[0]), "S"(a[1]), "d"(a[2]), "r"(r10), "r"(r8), "r"(r9)
                   : "rcx", "r11", "memory");
  return number;
}
#elif defined(__aarch64__)
enum {
  CHDIR = 49, CLONE = 220, CLOSE = 57, DUP3 = 24, EXECVE = 221, EXIT = 93, FCHMODAT = 53,
  FCNTL = 25, FLISTXATTR = 13, GETDENTS64 = 61, GETPID = 172, IOCTL = 29, IOPRIO_GET = 31,
  KILL = 129, LSEEK = 62, MMAP = 222, NEWFSTATAT = 79, OPENAT = 56, PIPE2 = 59, PPOLL = 73,
  PRCTL = 167, READ = 63, RT_SIGPROCMASK = 135, SCHED_GETAFFINITY = 123, SCHED_GETATTR = 275,
  SETPGID = 154, SIGNALFD4 = 74, STATFS = 43, UNLINKAT = 35, UTIMENSAT = 88, WAIT4 = 260,
  WRITE = 64, CLOCK_GETTIME = 113, CONNECT = 203, SOCKET = 198, WAITID = 95, FCHOWN = 55, MOUNT = 40,
  UMOUNT2 = 39
};

[[maybe_unused]] static long clone_to(long flags, void *stack_end, void run()) {
  register long x0 __asm__("x0") = flags, x1 __asm__("x1") = (long)stack_end;
  register long x8 __asm__("x8") = CLONE, x9 __asm__("x9") = (long)run;
  __asm__ volatile("svc 0\n cbnz x0, 1f\n blr x9\n1:" : "+r"(x0) : "r"(x1), "r"(x8), "r"(x9) : "memory");
  return x0;
}

static long call(long number, const long a[6]) {
  register long x0 __asm__("x0") = a[0], x1 __asm__("x1") = a[1], x2 __asm__("x2") = a[2];
  register long x3 __asm__("x3") = a[3], x4 __asm__("x4") = a[4], x5 __asm__("x5") = a[5];
  register long x8 __asm__("x8") = number;
  __asm__ volatile("svc 0"
                   : "+r"(x0)
                   : "r"(x1), "r"(x2), "r"(x3), "r"(x4), "r"(x5), "r"(x8)
                   : "memory");
  return x0;
}
#endif

enum { LANDLOCK_ADD_RULE = 445, LANDLOCK_RESTRICT_SELF = 446 };

#define CALL(number, ...) call(number, (const long[6]){__VA_ARGS__})

[[noreturn]] static void exit_with(long code) {
  for (;;) CALL(EXIT, code);
}
