const LOOPBACK = /^(?:localhost|127(?:\.\d+){3}|::1|\[::1\])(?::\d+)?$/i;

/** Whether a host, or HOST:PORT, means the machine on which it is used. */
export const isLoopback = (address: string): boolean => LOOPBACK.test(address);
