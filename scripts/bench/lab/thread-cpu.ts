import { dlopen, FFIType, ptr } from "bun:ffi";

const CLOCK_THREAD_CPUTIME_ID = 3;

const { symbols } = dlopen("libc.so.6", {
  clock_gettime: { args: [FFIType.i32, FFIType.ptr], returns: FFIType.i32 },
});
const time = new BigInt64Array(2);

/**
 * CPU time of the calling thread (Linux). `process.threadCpuUsage` is only updated on kernel
 * ticks: at 250 Hz a turn of 1 ms may look like 5 ms.
 */
export function threadCpuMillis(): number {
  symbols.clock_gettime(CLOCK_THREAD_CPUTIME_ID, ptr(time));
  const [seconds = 0n, nanos = 0n] = time;
  return Number(seconds) * 1000 + Number(nanos) / 1e6;
}
