/** An example of the last release's manual that no longer gives its result. */
export type Difference = {
  readonly page: string;
  /** The start of the command, or of the block if no test runs it. */
  readonly example: string;
  /** The start of its row under "Breaking changes" in `cmd/help/upgrades.md`. */
  readonly row: string;
  /** A part of what nl prints now. */
  readonly prints: string;
  /** The command after the row's upgrade step, if later examples depend on it. */
  readonly upgraded?: string;
};

/** Empty this list at a release. */
export const DIFFERENCES: readonly Difference[] = [
  {
    page: "replace-cron",
    example: "crontab -l",
    row: "An adopted line starts with `NL_LINE=NAME exit;`",
    prints: "0 3 * * * NL_LINE=backup exit; ./backup.sh",
  },
  {
    page: "alerts",
    example: "nl schedule edit backup",
    row: "An adopted line has `alert: {failing: true}`",
    prints: 'duplicate key "alert"',
    upgraded: `VISUAL="sed -i '/^    alert:/a\\      no_success_for: 26h'" nl schedule edit backup`,
  },
  {
    page: "deprecated",
    example: "here: .\nrun: seq 3 >orders.csv",
    row: "With `here`, `artifacts`",
    prints: "cannot name files in a here directory",
  },
  {
    page: "warnings",
    example: "schedules:\n  fetch:",
    row: "A schedule whose only job has an empty sandbox",
    prints: "the job would run in an empty sandbox",
  },
];

export const differenceOf = (page: string, example: string): Difference | undefined =>
  DIFFERENCES.find((one) => one.page === page && example.startsWith(one.example));
