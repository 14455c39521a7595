import { shellWord } from "../cli/program-name.ts";

/** What a command got from the program that has started it. */
export type Measurement = {
  readonly uid: string;
  readonly groups: readonly string[];
  readonly umask: string;
  readonly niceness: number;
  /** The soft limits, by the option of `ulimit` in /bin/sh. */
  readonly limits: Readonly<Record<string, string>>;
  readonly variables: Readonly<Record<string, string>>;
  /** What has become of `ESCAPES`. */
  readonly escapes: string;
  /** The error of `crontab -l`, or empty. */
  readonly crontabError: string;
};

/**
 * Crons differ in the backslashes that they remove from a command. `written` goes between single
 * quotes. Its own quotes keep it from looking like a backspace in `crontab -l`.
 */
export const ESCAPES = { written: "a\\\\''b\\%", debian: "a\\b%", cronie: "a\\\\b%" } as const;

/** Shells name the limit of processes `p` or `u`. Core dumps are missing, because no job has them. */
const LIMIT_OPTIONS = "d f l m n p r s t u v";

/** A shell reads this with `.`, and has the path of the result in `$1`. */
export const probeScript = (path: string): string => `\
PATH=${shellWord(path)}
{
  printf '%s\\0' "$(id -u)" "$(id -G)" "$(umask)" "$(nice)" "$2" \\
    "$(crontab -l 2>&1 >/dev/null && echo readable)" \\
    "$(for option in ${LIMIT_OPTIONS}; do echo $option $(ulimit -S -$option 2>/dev/null); done)"
  cat /proc/$$/environ
} >"$1.part" && mv "$1.part" "$1"
`;

export function parseMeasurement(text: string): Measurement {
  const [uid = "", groups = "", umask = "", nice, escapes = "", error = "", limits = "", ...env] =
    text.split("\0");
  const pairs = (lines: readonly string[], pattern: RegExp): Record<string, string> =>
    Object.fromEntries(
      lines.flatMap((line) => [pattern.exec(line)?.slice(1)].filter((one) => !!one)),
    );
  return {
    uid,
    groups: groups.split(" "),
    umask: umask.slice(-3),
    niceness: Number(nice),
    limits: pairs(limits.split("\n"), /^(\w) (\w+)$/),
    variables: pairs(env, /^([^=]+)=(.*)$/s),
    escapes,
    crontabError: error.endsWith("readable") ? "" : error || "crontab failed",
  };
}

/** What a job lacks of cron's surroundings, as parts of a sentence. */
export function differences(cron: Measurement, job: Measurement): readonly string[] {
  const compared = [
    ["user ID", cron.uid, job.uid],
    ["umask", cron.umask, job.umask],
    ["niceness", cron.niceness, job.niceness],
    ...Object.entries(cron.limits).map(([one, value]) => [
      `ulimit -${one}`,
      value,
      job.limits[one],
    ]),
  ];
  return [
    ...compared.flatMap(([name, wanted, got]) =>
      wanted === got ? [] : `${name} ${got} instead of ${wanted}`,
    ),
    ...cron.groups.filter((one) => !job.groups.includes(one)).map((one) => `no group ${one}`),
  ];
}
