import type { Client, Schedule } from "../../../engine/client/client.ts";
import { assert } from "../../../engine/lib/assert.ts";
import { cleanLine } from "../../../engine/lib/text/clean-text.ts";
import { shellWord } from "../../../engine/lib/text/shell-word.ts";
import { toYaml } from "../../../engine/lib/text/to-yaml.ts";
import type { ErrorCode } from "../../../engine/model/error-code.ts";
import type { Values } from "../../../engine/model/job-fields/field.ts";
import { withMachineChecks } from "../../apply/check-machines.ts";
import { type DesiredFiles, readDesiredText } from "../../apply/desired-set.ts";
import { readStream } from "../../apply/input-files.ts";
import { plan } from "../../apply/plan.ts";
import { printSteps } from "../../apply/print-steps.ts";
import { schedules } from "../../apply/schedules.ts";
import { withZones } from "../../apply/with-zones.ts";
import { firstArgument } from "../../cli/args.ts";
import { command } from "../../cli/command.ts";
import { findEditor } from "../../cli/input/run-editor.ts";
import { NlFailure, nlFailure, orFail } from "../../cli/nl-failure.ts";
import { asTyped } from "../../cli/program-name.ts";
import type { CommandContext } from "../../cli/world.ts";
import { withClient } from "../../connection/with-client.ts";
import { withScheduleClient } from "../../connection/with-schedule-client.ts";
import { isForPeople, outputFormat } from "../../print/print.ts";
import { readableDefinition } from "../readable-definition.ts";
import { shortForm } from "../short-form.ts";
import { requireTimesRight, saveTimes, timeFields, timesOnlyNote } from "./edit-times.ts";
import { EditedFile } from "./edited-file.ts";
import { originNote } from "./origin-note.ts";

type Editing = CommandContext & {
  readonly name: string;
  readonly file: EditedFile;
  /** The definition that was opened. */
  readonly opened: Values;
};

/** Errors that another edit can correct. */
const OF_THE_TEXT: readonly ErrorCode[] = ["invalid_spec", "invalid_argument"];

export const scheduleEdit = command({
  name: "edit",
  summary: "Edit a schedule in $EDITOR, and apply the change",
  operation: "Schedules.PutSchedule",
  examples: ["nl schedule edit nightly"],
  positionals: { name: "NAME", min: 1, max: 1 },
  async run(args, world) {
    const name = firstArgument(args);
    const context = { args, world };
    const { schedule, isTimesOnly } = await withClient(context, (client) => open(client, name));
    const opened = orFail(readableDefinition(name, schedule, "edit"));
    const edit = findEditor(world);
    const origin = originNote(schedule);
    if (origin) world.err(`warning: ${asTyped(cleanLine(origin), world.env)}\n`);
    if (isTimesOnly) world.err(`nl: ${timesOnlyNote(name, schedule)}\n`);
    const header = [
      origin || "If you keep this schedule in a file, the next nl apply reverts this edit.",
      "Save and quit to apply your changes. To cancel, leave the file unchanged or empty.",
      isTimesOnly ? timesOnlyNote(name, schedule) : `Relative paths start in ${process.cwd()}.`,
    ] as const;
    const fields = isTimesOnly
      ? timeFields(schedule)
      : { schedules: { [name]: shortForm(name, opened) } };
    const file = new EditedFile(name, header, toYaml(fields));
    const editing = { ...context, name, file, opened };
    const apply = () => (isTimesOnly ? applyTimes(editing, schedule) : applyEdit(editing));
    try {
      await editUntilValid({ edit, apply }, editing);
    } catch (failure) {
      const mayApply = !isTimesOnly && schedule.origin === undefined;
      if (file.isChanged) world.err(asTyped(keptNote(file.path, mayApply), world.env));
      else file.remove();
      throw failure;
    }
    file.remove();
  },
});

/** Throws if the caller could save no edit, so that she does not write one in vain. */
async function open(
  client: Client,
  name: string,
): Promise<{ readonly schedule: Schedule; readonly isTimesOnly: boolean }> {
  const [found, caller] = await Promise.all([client.getSchedule(name), client.whoAmI()]);
  const { schedule } = orFail(found);
  assert(schedule !== undefined, "a schedule that was found is in the response");
  const { user, role, shared } = orFail(caller);
  // No role may edit the schedule of another user's Unix account, but membership moves its times.
  const needsTeam =
    Object.hasOwn(shared?.owners ?? {}, name) &&
    schedule.definition?.jobs.some(({ spec }) => spec?.here);
  const isOwner = schedule.principal === `user/${user}` && role !== "viewer";
  if (isOwner || (role === "admin" && !needsTeam)) return { schedule, isTimesOnly: false };
  await requireTimesRight(client, name, schedule);
  return { schedule, isTimesOnly: true };
}

const keptNote = (path: string, mayApply: boolean): string =>
  mayApply
    ? `nl: your edit is saved; to apply it later: nl apply -f - <${shellWord(path)}\n`
    : `nl: your edit is saved in ${path}\n`;

/** As in kubectl, an invalid file opens again with its error, until it is saved unchanged. */
async function editUntilValid(
  { edit, apply }: { edit(path: string): Promise<void>; apply(): Promise<void> },
  { file, world }: Editing,
): Promise<void> {
  for (let rejected: string | null = null; ; rejected = file.body) {
    await edit(file.path);
    if (!file.isChanged || file.body.trim() === "") return world.err("nothing was changed\n");
    try {
      return await apply();
    } catch (failure) {
      const isOfText = failure instanceof NlFailure && OF_THE_TEXT.includes(failure.error.code);
      if (!isOfText || !world.inIsTerminal || file.body === rejected) throw failure;
      const { message, hint } = failure.error;
      file.setHeader([`ERROR: ${message}`, hint, "Correct it, or quit without saving to stop."]);
    }
  }
}

async function applyEdit(editing: Editing): Promise<void> {
  const { args, world, name, file } = editing;
  const text = await readStream(file.path, world);
  const files = await readDesiredText({ file: `${name}.yaml`, text }, editing);
  requireOnly(name, files);
  await withScheduleClient(editing, async (client) => {
    await requireUnchanged(client, editing);
    const planned = await plan(client, await withZones(client, files, world), {
      takeOver: false,
      prune: false,
      shell: world.env,
    });
    const { interrupted } = world;
    const [step] = await withMachineChecks(client, planned, { isPreview: false, interrupted });
    await files.uploads.send(client);
    const isSame = step === undefined || step.change === "same";
    const steps = isSame ? planned : [{ ...step, effects: await step.take() }];
    printSteps(steps, { ...editing, withValues: true });
    if (!isForPeople(outputFormat(args))) return;
    const outcome = isSame ? "nothing to change" : `applied; to undo: nl schedule undo ${name}`;
    world.err(`${asTyped(outcome, world.env)}\n`);
  });
}

async function applyTimes(editing: Editing, schedule: Schedule): Promise<void> {
  const { name, file, world } = editing;
  const text = await readStream(file.path, world);
  await withScheduleClient(editing, async (client) => {
    await requireUnchanged(client, editing);
    await saveTimes(client, { name, schedule, text }, editing);
  });
}

/** Another name would create a second schedule, while the first one keeps running. */
function requireOnly(name: string, { sections }: DesiredFiles): void {
  const named = sections.get(schedules);
  if (sections.size === 1 && named?.size === 1 && named.has(name)) return;
  const hint = "to rename it or to add others, use nl schedule export and nl apply";
  throw nlFailure("invalid_spec", `the file must define only the schedule ${name}`, hint);
}

async function requireUnchanged(client: Client, { name, opened }: Editing): Promise<void> {
  const { schedule } = orFail(await client.getSchedule(name));
  if (Bun.deepEquals(orFail(readableDefinition(name, schedule, "edit")), opened)) return;
  const message = `schedule ${name} was changed while you edited it, so your edit was not applied`;
  throw nlFailure("wrong_state", message, `to see that change: nl schedule changes ${name}`);
}
