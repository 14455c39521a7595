/** The timeout of every test and hook. Only one that hangs may reach it, even on a busy machine. */
export const TEST_MILLIS = 300_000;

/** A proxy that the machine names does not lead to what a test has started here. No failure is mailed. */
export const TEST_ENVIRONMENT = {
  NL_SENDMAIL: "",
  NO_PROXY: "localhost,127.0.0.1",
  no_proxy: "localhost,127.0.0.1",
} as const;
