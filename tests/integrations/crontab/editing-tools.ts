import { join } from "node:path";
import { ENVIRONMENTS, toolPath } from "../../support/requirements.ts";

/**
 * A program that edits crontabs, and a command line for each of its steps. It manages two lines that
 * run in every minute: `./note app VERSION`, and from `change` on also `./note added`.
 */
export type EditingTool = {
  readonly name: string;
  readonly files: Readonly<Record<string, string>>;
  readonly install: string;
  readonly change: string;
  readonly remove: string;
  /** Whether a change edits the line that is there, instead of writing it again. */
  readonly keepsPrefix: boolean;
};

const PYTHON = join(ENVIRONMENTS.python, "bin", "python");

const withLibrary = (code: string): string =>
  `${PYTHON} -c 'from crontab import CronTab\nwith CronTab(user=True) as tab:\n ${code}'`;

const MANAGE = `import os, sys
from django.core.management import execute_from_command_line
os.environ["DJANGO_SETTINGS_MODULE"] = "shop"
execute_from_command_line(sys.argv)`;

const SETTINGS = `import os
SECRET_KEY = "none"
INSTALLED_APPS = ["django_crontab"]
CRONTAB_DJANGO_MANAGE_PATH = os.path.expanduser("~/manage.py")
CRONJOBS = [("* * * * *", "os.system", [line.strip()]) for line in open("jobs")]`;

const django = (verb: string): string => `${PYTHON} manage.py crontab ${verb}`;

const SCHEDULE_RB = `set :job_template, nil
env "MAILTO", "ops@example.com"
env "RELEASE", ENV["RELEASE"]
every(1.minute) { command "./note app #{ENV["RELEASE"]}" }
every(1.minute) { command "./note added" } if ENV["RELEASE"] == "2"`;

const whenever = (flag: string): string =>
  `${toolPath("whenever")} --load-file schedule.rb ${flag} shop`;

/** The module runs as it does on a managed host, which has no controller. */
const ansible = (...tasks: readonly object[]): string =>
  tasks
    .map((task) => JSON.stringify({ ANSIBLE_MODULE_ARGS: task }))
    .map((json) => `echo '${json}' | ${PYTHON} -m ansible.modules.cron`)
    .join("; ");

export const EDITING_TOOLS: readonly EditingTool[] = [
  {
    name: "python-crontab",
    files: {},
    install: withLibrary('tab.new("./note app 1", "app")'),
    change: withLibrary(
      'for job in tab.find_comment("app"): job.command = job.command[:-1] + "2"\n tab.new("./note added", "app")',
    ),
    remove: withLibrary('tab.remove_all(comment="app")'),
    keepsPrefix: true,
  },
  {
    name: "django-crontab",
    files: { "manage.py": MANAGE, "shop.py": SETTINGS },
    install: `echo ./note app 1 >jobs; ${django("add")}`,
    change: `${django("remove")}; printf './note %s\\n' 'app 2' added >jobs; ${django("add")}`,
    remove: django("remove"),
    keepsPrefix: false,
  },
  {
    name: "whenever",
    files: { "schedule.rb": SCHEDULE_RB },
    install: `RELEASE=1 ${whenever("--update-crontab")}`,
    change: `RELEASE=2 ${whenever("--update-crontab")}`,
    remove: whenever("--clear-crontab"),
    keepsPrefix: false,
  },
  {
    name: "Ansible",
    files: {},
    install: ansible({ name: "app", job: "./note app 1" }),
    change: ansible(
      { name: "app", job: "./note app 2" },
      { name: "added", job: "./note added" },
      { name: "REGION", job: "north", env: true },
    ),
    remove: ansible(
      ...["app", "added", "REGION"].map((name) => ({
        name,
        state: "absent",
        env: name === "REGION",
      })),
    ),
    keepsPrefix: false,
  },
];
