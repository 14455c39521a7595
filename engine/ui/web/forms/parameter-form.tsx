import {
  type ChangeEvent,
  type SubmitEvent,
  useEffect,
  useId,
  useMemo,
  useRef,
  useState,
} from "react";
import { shellWord } from "../../../lib/text/shell-word.ts";
import type { ScheduleRecord } from "../../../records/schedule-record.ts";

export type Parameter = ScheduleRecord["parameters"][number];
export type Values = Readonly<Record<string, string>>;

type FormProps = {
  readonly title: string;
  /** The label of the button that submits the form. */
  readonly verb?: string;
  readonly parameters: readonly Parameter[];
  /** The equivalent CLI command, without its `-p` flags, or all of it for the changed values. */
  readonly command: string | ((values: Values) => string);
  /** Gets the changed values and an idempotency key. Resolves to an error, or to "" on success. */
  readonly onRun: (values: Values, key: string) => Promise<string>;
  readonly onClose: () => void;
};

/** A dialog that starts a run with parameter values. The server validates them. */
export function ParameterForm(props: FormProps) {
  const { title, verb = "Run", parameters, command, onRun, onClose } = props;
  const dialog = useRef<HTMLDialogElement>(null);
  const heading = useId();
  const [typed, setTyped] = useState<ReadonlyMap<string, string>>(new Map());
  const [error, setError] = useState("");
  // biome-ignore lint/correctness/useExhaustiveDependencies: other values are another run
  const key = useMemo(() => crypto.randomUUID(), [typed]);
  useEffect(() => dialog.current?.showModal(), []);
  const changed = parameters.flatMap(({ name, default: initial }) => {
    const value = typed.get(name) ?? initial;
    return value === initial ? [] : [[name, value] as const];
  });
  const flags = changed.map(([name, value]) => ` -p ${shellWord(`${name}=${value}`)}`);
  const values = Object.fromEntries(changed);
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    const problem = await onRun(values, key);
    if (problem === "") dialog.current?.close();
    else setError(problem);
  };
  return (
    <dialog ref={dialog} onClose={onClose} aria-labelledby={heading}>
      <h2 id={heading}>{title}</h2>
      <form className="parameters" onSubmit={(event) => void submit(event)}>
        {parameters.map((parameter) => (
          <Field
            key={parameter.name}
            parameter={parameter}
            value={typed.get(parameter.name) ?? parameter.default}
            onChange={({ target }) => setTyped(new Map(typed).set(parameter.name, target.value))}
          />
        ))}
        <p>
          <code>{typeof command === "string" ? command + flags.join("") : command(values)}</code>
        </p>
        <p className="tone-error" role="alert">
          {error}
        </p>
        <div className="actions">
          <button type="button" onClick={() => dialog.current?.close()}>
            Cancel
          </button>
          <button type="submit" className="strong">
            {verb}
          </button>
        </div>
      </form>
    </dialog>
  );
}

/** A field of a form that is not about a schedule's own parameters. */
export const formField = (name: string, more: Partial<Parameter>): Parameter => ({
  name,
  type: "string",
  required: false,
  default: more.choices?.[0] ?? "",
  choices: [],
  description: "",
  ...more,
});

type FieldProps = {
  readonly parameter: Parameter;
  readonly value: string;
  readonly onChange: (event: ChangeEvent<HTMLInputElement | HTMLSelectElement>) => void;
};

function Field({ parameter, value, onChange }: FieldProps) {
  const { name, type, required, description } = parameter;
  const id = useId();
  const choices = type === "boolean" ? ["true", "false"] : parameter.choices;
  const control = { id, value, required, onChange, "aria-describedby": `${id}-help` };
  return (
    <div>
      <label htmlFor={id}>{name}</label>
      {choices.length === 0 ? (
        <input {...control} placeholder={type === "string" ? "" : type} />
      ) : (
        <select {...control}>
          {[...new Set([...choices, parameter.default])].map((choice) => (
            <option key={choice}>{choice}</option>
          ))}
        </select>
      )}
      <small id={`${id}-help`} className="muted">
        {description}
      </small>
    </div>
  );
}
