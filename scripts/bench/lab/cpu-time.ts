import { dlopen, FFIType, ptr } from "bun:ffi";

const CLOCK_THREAD_CPUTIME_ID = 3;

const { symbols } = dlopen("libc.so.6", {
  clock_getcpuclockid: { args: [FFIType.i32, FFIType.ptr], returns: FFIType.i32 },
  clock_gettime: { args: [FFIType.i32, FFIType.ptr], returns: FFIType.i32 },
});
const time = new BigInt64Array(2);

/**
 * CPU time of the calling thread (Linux). `process.threadCpuUsage` is only updated on kernel
 * ticks: at 250 Hz a turn of 1 ms may look like 5 ms.
 */
export const threadCpuMillis = (): number => readMillis(CLOCK_THREAD_CPUTIME_ID);

/**
 * CPU time of another process, including its threads that have exited. In `/proc`, `schedstat`
 * omits those, and `stat` counts in ticks of 10 ms.
 */
export function processCpuMillis(pid: number): number {
  const clock = new Int32Array(1);
  if (symbols.clock_getcpuclockid(pid, ptr(clock)) !== 0) throw new Error(`no process ${pid}`);
  return readMillis(clock[0] ?? 0);
}

function readMillis(clock: number): number {
  if (symbols.clock_gettime(clock, ptr(time)) !== 0) throw new Error(`no clock ${clock}`);
  const [seconds = 0n, nanos = 0n] = time;
  return Number(seconds) * 1000 + Number(nanos) / 1e6;
}
