import { afterAll, beforeAll, describe, test } from "bun:test";
import { mkdirSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import { GUIDE_NEEDS, GuideReader, PAGE_MILLIS } from "../cluster/harness/guide-reader.ts";
import { Lab } from "../cluster/harness/lab.ts";
import { LocalCluster } from "../cluster/harness/local-cluster.ts";
import {
  blocksIn,
  MANUAL,
  quoted,
  runSteps,
  type Step,
  shellEnv,
  stepsIn,
  stepsOfBlock,
} from "../cluster/harness/manual-page.ts";
import { ENVIRONMENTS, isMissing } from "../support/requirements.ts";
import { differenceOf } from "../surface/manual/differences.ts";
import { useOf } from "../surface/manual/other-blocks.ts";
import { releasedPages } from "../surface/manual/released-pages.ts";

/** Runs the examples of the last release's manual with today's nl. See tests/surface/README.md. */

/** The guide of 1.6.0, and the two pages that continue its example. */
const GUIDE = [
  ...["getting-started", "replace-cron", "alerts", "write-schedules", "job-settings", "many-files"],
  ...["pipelines", "repairs", "connect-runs", "colleagues", "second-machine", "operations"],
  ...["incremental", "git"],
];
/** These change their cluster. The runbook ends with a lost node. */
const LAST = ["projects", "README", "runbook"];

const pages = await releasedPages();
if (pages.size === 0) throw new Error("git cannot read the last release: git fetch --unshallow");

const blocksOf = (page: string) => blocksIn(pages.get(page) ?? "");

/** The steps of a page, and then those of the other blocks that run after it. */
function stepsOfPage(page: string): readonly Step[] {
  const others = [...pages.keys()].flatMap((source) =>
    blocksOf(source).flatMap((block) => {
      const use = useOf(source, block);
      if (use?.kind !== "run" || (use.after ?? source) !== page) return [];
      return stepsOfBlock({ file: undefined, language: "console", body: use.script(block.body) });
    }),
  );
  return [...ownSteps(page), ...others].flatMap((step) => withDifference(page, step));
}

/** Before its examples, the README builds and tests the source. Its colleague has no link. */
function ownSteps(page: string): readonly Step[] {
  const text = pages.get(page) ?? "";
  if (page !== "README") return stepsIn(text);
  const files = ": >a.csv; echo '#!/bin/sh' >tidy.sh; chmod +x tidy.sh";
  const examples = stepsIn(text.slice(text.indexOf("\n## Examples\n")));
  return [{ command: files, expected: [] }, ...examples.filter(({ user }) => !user)];
}

/** An example that differs must fail or lack a line, with the stated message. Its upgrade follows. */
function withDifference(page: string, step: Step): readonly Step[] {
  const difference = differenceOf(page, step.command);
  if (difference === undefined) return [step];
  const has = (flags: string, text: string): string =>
    `printf '%s\\n' "$now" | grep ${flags} -e ${quoted(text)}`;
  const asReleased = [
    `now=$( (${step.command}) 2>&1)`,
    ...step.expected.map((one) => has("-qxF", one)),
  ];
  const command = `if ${asReleased.join(" && ")}; then echo 'it no longer differs'; exit 1; fi
    printf '%s\\n' "$now"; ${has("-qF", difference.prints)}`;
  const { upgraded } = difference;
  return [
    { ...step, command, expected: [] },
    ...(upgraded ? [{ ...step, command: upgraded }] : []),
  ];
}

describe.skipIf(isMissing(...GUIDE_NEEDS, "jq"))("the guide of the last release", () => {
  let lab: Lab;
  let reader: GuideReader;

  const lineOf = (page: string, language: string): string =>
    blocksOf(page)
      .find((block) => block.language === language)
      ?.body.trim() ?? "";

  beforeAll(async () => {
    lab = new Lab();
    reader = await GuideReader.create(lab, {
      crontabLine: lineOf("replace-cron", "text"),
      editor: `sed -i '/^    cron:/a\\    ${lineOf("alerts", "yaml")}'`,
    });
    await reader.install();
  }, PAGE_MILLIS);
  afterAll(async () => {
    await lab.close();
    await reader.close();
  });

  test.each(GUIDE)(
    "%s gives its results, except for the listed differences",
    (page) => reader.follow(page, stepsOfPage(page)),
    PAGE_MILLIS,
  );
});

const REFERENCE_NEEDS = ["sandbox", "curl", "make", "openapi-python-client"] as const;

describe.skipIf(isMissing(...REFERENCE_NEEDS))("the reference of the last release", () => {
  let lab: Lab;
  let env: Readonly<Record<string, string>>;

  beforeAll(async () => {
    lab = new Lab();
    const cluster = await LocalCluster.allocate(lab, "dev");
    const shell = shellEnv(lab, cluster);
    const tools = [join(ENVIRONMENTS.python, "bin"), dirname(process.execPath)];
    const NL_URL = `http://127.0.0.1:${cluster.portBase + 20}`;
    env = { ...shell, PATH: [...tools, shell["PATH"]].join(":"), NL_URL, TZ: "UTC" };
    mkdirSync(lab.path("node_modules"));
    symlinkSync(join(MANUAL, "../.."), lab.path("node_modules/nl"));
    await cluster.up("--driver", "process");
  });
  afterAll(() => lab.close());

  const others = [...pages.keys()].filter((page) => ![...GUIDE, ...LAST].includes(page));

  test.each([...others, ...LAST].filter((page) => stepsOfPage(page).length > 0))(
    "%s gives its results, except for the listed differences",
    async (page) => {
      const cwd = lab.path(`page-${page}`);
      mkdirSync(cwd);

      await runSteps(stepsOfPage(page), { cwd, env });
    },
  );
});
