import type { JobSpec } from "../../../engine/model/job-spec.ts";

/** nl by its name, path or variable, and its arguments up to the end of that command. */
const SAVE =
  /(?:\bnl(?:-[\w.-]+)?|\$\{?NL\w*\}?)["']?[ \t]+(?:-\S+[ \t]+(?:[^-\s]\S*[ \t]+)?)?snapshot[ \t]+save\b(?<rest>(?:\$\([^)\n]*\)|`[^`\n]*`|>&|[^\n;|&])*)/g;

const CHOICE = /--(?:passphrase-file|recipient|no-secrets)\b/;

/** Whether the text of a command saves a snapshot without a passphrase, a key or `--no-secrets`. */
export function savesPlainSnapshot(spec: Pick<JobSpec, "entrypoint" | "command">): boolean {
  const text = [...spec.entrypoint, ...spec.command]
    .join(" ")
    .replaceAll("\\\n", " ")
    .replace(/^\s*#.*$/gm, "");
  const downloads = /\/v1\/snapshot\b(?!\?noSecrets)/.test(text);
  return (
    downloads || text.matchAll(SAVE).some(({ groups }) => !CHOICE.test(groups?.["rest"] ?? ""))
  );
}
