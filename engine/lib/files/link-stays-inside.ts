/**
 * Whether a link that is `depth` real directories below a root cannot lead out of it, if all other
 * links there pass this test too. A later `..` could leave through one of them, so it fails.
 */
export function linkStaysInside(target: string, depth: number): boolean {
  const names = target.split("/").filter((name) => name !== "" && name !== ".");
  const upwards = names.slice(0, names.lastIndexOf("..") + 1);
  return (
    !target.startsWith("/") && upwards.length <= depth && upwards.every((name) => name === "..")
  );
}
