import type { Outcome } from "../tasks/task-end.ts";

const DENIED = /Operation not permitted|Function not implemented|EPERM|ENOSYS/i;

/** What the filter denies, and how programs name it in the same line as the error. */
const FEATURES: readonly (readonly [string, RegExp])[] = [
  ["io_uring", /io_uring/i],
  ["new namespaces", /\bunshare\b|\bsetns\b|(?:new|user) namespace|CLONE_NEW/i],
  ["performance counters", /perf_event_open/],
  ["BPF", /\be?bpf\b/i],
  ["userfaultfd", /userfaultfd/],
  ["kernel keyrings", /keyctl|add_key|request_key/],
  ["NUMA memory policies", /\bmbind\b|[gs]et_mempolicy/],
  ["turning off address randomization", /personality/],
];

/** A shell reports the signal of its child. */
const KILLED = /Bad system call/;
/** The same error for IPv6 means that the kernel lacks it. */
const NO_FAMILY = /^(?!.*(?:inet6|ipv6|::)).*(?:Address family not supported|EAFNOSUPPORT)/i;

/** A hint if the system call filter killed the job, or its last lines report a denied call. */
export function filterHint({ signal }: Pick<Outcome, "signal">, lines: readonly string[]): string {
  if (signal === "SIGSYS" || lines.some((line) => KILLED.test(line))) {
    return denies("32-bit programs");
  }
  const errors = lines.filter((line) => DENIED.test(line));
  const [feature] = FEATURES.find(([, name]) => errors.some((line) => name.test(line))) ?? [];
  if (feature !== undefined) return denies(feature);
  return lines.some((line) => NO_FAMILY.test(line)) ? denies("this kind of socket") : "";
}

const denies = (feature: string): string =>
  `the sandbox's system call filter denies ${feature}: use --here (nl help sandbox)`;
