import { bubblewrapSandbox } from "../../engine/task-host/drivers/process/bubblewrap.ts";
import { unshareSandbox } from "../../engine/task-host/drivers/process/unshare.ts";

/** Both keep the same promises. Each name is also a requirement of `isMissing`. */
export const SANDBOXES = [
  ["unshare", unshareSandbox],
  ["bubblewrap", bubblewrapSandbox],
] as const;

/** Prints what a job sees. It omits the parts of /proc that bubblewrap covers only for root. */
export const SANDBOX_VIEW = `
id; umask; ls /proc/self/fd; cat /proc/self/limits /proc/sys/kernel/hostname
grep -E '^(Sig[BI]|Cap|NoNew|Seccomp:|Groups)' /proc/self/status
env | grep -v ^NL_ | sort
stat -c '%N %A %u' / /* /dev/* /etc/*
cut -d ' ' -f 5,6 /proc/self/mountinfo | grep -vE '^/proc/(sys|irq|bus)' | sort`;
