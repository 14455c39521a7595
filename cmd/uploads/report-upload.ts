import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { counted, formatBytes, formatCount } from "../../engine/ui/view/format.ts";
import type { World } from "../cli/world.ts";
import type { Listing } from "./directory-files.ts";
import type { PackedUpload } from "./pack-upload.ts";

/** In a script the stderr of `nl run` is the job's, so a small upload adds nothing to it. */
const QUIET_BYTES_MAX = 1024 * 1024;
const NAMED_LINKS_MAX = 3;

/** Prints the size, and names everything that is left out for another reason than an ignore rule. */
export function reportUpload({ path, totalBytes, listing }: PackedUpload, world: World): void {
  const print = (text: string): void => world.err(`upload ${cleanLine(`${path}: ${text}`)}\n`);
  for (const { name, reason } of listing?.omitted ?? []) print(`left out ${name} (${reason})`);
  for (const name of listing?.outwardLinks.slice(0, NAMED_LINKS_MAX) ?? [])
    print(
      `the link ${name} leads out of the upload; to include its target, upload a parent directory`,
    );
  const isEmpty = listing !== null && fileCountOf(listing) === 0;
  if (world.errIsTerminal || isEmpty || totalBytes > QUIET_BYTES_MAX) {
    print([formatBytes(totalBytes), ...(listing === null ? [] : countsOf(listing))].join(", "));
  }
}

const fileCountOf = ({ names }: Listing): number =>
  names.filter((name) => !name.endsWith("/")).length;

function countsOf(listing: Listing): readonly string[] {
  const count = fileCountOf(listing);
  const files = counted(count, "file");
  const ignoredCount = listing.ignored.length;
  return ignoredCount === 0 ? [files] : [files, `${formatCount(ignoredCount)} ignored`];
}
