/** The files in /etc that nl writes for each process sandbox, instead of using the node's. */
export const OWN_ETC_FILES: readonly string[] = [
  "/etc/hosts",
  "/etc/resolv.conf",
  "/etc/nsswitch.conf",
  "/etc/passwd",
  "/etc/group",
];
