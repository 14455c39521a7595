/* Makes the system calls that are allowed for some arguments only, and prints which succeed. */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <linux/rtnetlink.h>
#include <signal.h>
#include <stdio.h>
#include <sys/ptrace.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

static void report(const char *what, long result) {
  if (result != -1) printf("%s\n", what);
}

/* A bad address shows that the access itself was granted. */
static long copy(long call, long pid) {
  static char byte;
  struct iovec span = {&byte, 1};
  return syscall(call, pid, &span, 1, &span, 1, 0) == -1 && errno != EFAULT ? -1 : 0;
}

static long change(int type) {
  struct {
    struct nlmsghdr header;
    struct ifinfomsg link;
    struct nlmsgerr space;
  } message = {{sizeof message.header + sizeof message.link, type, NLM_F_REQUEST | NLM_F_ACK},
               {.ifi_index = 1}};
  int fd = socket(AF_NETLINK, SOCK_RAW, NETLINK_ROUTE);
  if (send(fd, &message, message.header.nlmsg_len, 0) == -1) return -1;
  if (recv(fd, &message, sizeof message, 0) == -1) return -1;
  return ((struct nlmsgerr *)NLMSG_DATA(&message.header))->error == -EPERM ? -1 : 0;
}

/* A container has /dev/null at this path. */
static long open_memory(const char *path) {
  struct stat file;
  return fstat(open(path, O_RDWR), &file) == 0 && S_ISREG(file.st_mode) ? 0 : -1;
}

int main() {
  struct ifaddrs *interfaces;
  report("list interfaces", getifaddrs(&interfaces));
  report("change an interface", change(RTM_SETLINK));
  report("change a route", change(RTM_NEWROUTE));
  for (int protocol = 1; protocol < 32; protocol++)
    report("open another netlink protocol", socket(AF_NETLINK, SOCK_RAW, protocol));

  pid_t child = fork();
  if (child == 0) return pause();
  report("read its child", copy(SYS_process_vm_readv, child));
  report("trace its child", ptrace(PTRACE_SEIZE, child, nullptr, nullptr));
  kill(child, SIGKILL);

  /* The kernel ignores the upper half of a pid. */
  constexpr long pids[] = {1, 1 + (1L << 32), 1 - (1L << 32)};
  for (int at = 0; at < 3; at++) {
    report("trace process 1", syscall(SYS_ptrace, PTRACE_SEIZE, pids[at], nullptr, nullptr));
    report("read process 1", copy(SYS_process_vm_readv, pids[at]));
    report("write to process 1", copy(SYS_process_vm_writev, pids[at]));
  }
  report("open the memory of process 1", open_memory("/proc/1/mem"));
  report("open the memory of its thread", open_memory("/proc/1/task/1/mem"));
  return 0;
}
