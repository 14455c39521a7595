import { Lab } from "../cluster/harness/lab.ts";
import { Site } from "../integrations/machines/site.ts";

/** The agent of a worker's clone has never started, so its directory is not marked as a copy. */

const lab = new Lab();
try {
  const site = await Site.create(lab, { desk: "systemd", w: "systemd", clone: "systemd" });
  const [desk, original, clone] = [site.host("desk"), site.host("w"), site.host("clone")];
  await site.type("desk", `nl up --nodes 1 --driver process --listen ${desk.address}`);
  await site.type("desk", "nl cluster add --driver process w");
  await Bun.$`cp -a ${original.path("ann/.local")} ${clone.path("ann")}`.nothrow();
  await Bun.write(clone.path("machine-id"), await Bun.file(original.path("machine-id")).text());
  const { code, output } = await site.attempt("desk", "nl cluster add clone");
  console.log(output);
  process.exitCode = code === 0 ? 1 : 0;
} finally {
  await lab.close();
}
