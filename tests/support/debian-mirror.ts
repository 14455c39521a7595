import { $ } from "bun";

/** The address from which this machine gets Debian's packages. */
export async function debianMirror(): Promise<string> {
  const query = ["--format", "$(REPO_URI)", "Origin: Debian", "Label: Debian"];
  const [mirror = ""] = (await $`apt-get indextargets ${query}`.text()).split("\n");
  if (mirror === "") throw new Error("apt knows no Debian mirror: run apt-get update on Debian");
  return mirror;
}
