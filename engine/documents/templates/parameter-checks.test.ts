import { expect, test } from "bun:test";
import { parameterChecks } from "./parameter-checks.ts";

const parameters = [{ name: "region" }];

const mistakesIn = (document: object): readonly string[] =>
  parameterChecks(document).map(({ path, sentence }) => `${path.join(".")}: ${sentence}`);

test.each([
  [{ run: 'echo "$region" $region' }, "run: $region does not get the value of the parameter"],
  [{ run: "echo ${regoin}" }, "run: ${regoin} is not a parameter; did you mean ${region}?"],
  [{ run: "echo $((region + 1))" }, "run: the variable region is not the parameter"],
  [{ run: "sh -c 'echo ${region:-eu}'" }, "run: the variable region is not the parameter"],
  [{ run: '[ -n "${region:-}" ] || region=eu; echo $region' }, "run: $region does not get"],
  [{ command: ["bash", "-c", "echo $region"] }, "command.2: $region does not"],
  [{ command: ["echo", "$region"] }, "command.1: $region does not"],
  [{ image: "etl:${region:-eu}" }, "image: ${region:-…} stays text"],
  [{ finally: { a: { run: "echo $region" } } }, "finally.a.run: $region does not"],
])("finds one mistake in %j", (fields, mistake) => {
  expect(mistakesIn({ parameters, ...fields })).toEqual([expect.stringContaining(mistake)]);
});

test.each([
  { run: "echo ${region} ${region%x} $regions ${REGION} $NL_PARAM_region # $region" },
  { run: "echo \\$region; jq --arg region ${region} '$region'" },
  { run: "region=${region}; echo $region" },
  { run: 'region=${region:-}; [ -n "${region:-}" ] || region=eu; echo $region' },
  { run: ": ${region:=eu}; echo $region" },
  { run: "f() { :; }; region=${region:-eu}; g() { echo ${region%x}; }" },
  { run: "region=${region} sh -c 'echo $region'" },
  { run: "for regin in a; do echo ${regin}; done" },
  { run: "#!/usr/bin/perl\nprint $region" },
  { run: "echo $region", env: { region: "${region}" } },
  { defaults: { env: { region: "eu" } }, jobs: { a: { run: "echo $region" } } },
  { command: ["perl", "-e", "print $region"], files: { "/work/x": "$region" } },
])("finds no mistake in %j", (fields) => {
  expect(mistakesIn({ parameters, ...fields })).toEqual([]);
});

test("each template and schedule of a file has its own parameters", () => {
  const jobs = { a: { run: "echo $region" } };

  const mistakes = mistakesIn({
    templates: { t: { parameters, jobs } },
    schedules: { with: { parameters, jobs }, without: { jobs } },
  });

  expect(mistakes.map((mistake) => mistake.split(":")[0])).toEqual([
    "templates.t.jobs.a.run",
    "schedules.with.jobs.a.run",
  ]);
});
