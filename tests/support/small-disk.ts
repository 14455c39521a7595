/**
 * Mounts a small tmpfs on `directory`. Throws where that is not allowed, as in most containers,
 * because the test would otherwise fill the machine's disk.
 */
export function mountSmallDisk(directory: string, options: string): void {
  const mounted = Bun.spawnSync(["mount", "-t", "tmpfs", "-o", options, "nl-test", directory]);
  if (mounted.exitCode !== 0) throw new Error(`no small disk: ${mounted.stderr}`);
}
