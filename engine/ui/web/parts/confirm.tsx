import { type ReactNode, useEffect, useId, useRef, useSyncExternalStore } from "react";
import { SharedValue } from "../shared-value.ts";

export type Question = {
  readonly title: string;
  readonly facts: readonly string[];
  /** The equivalent CLI command. */
  readonly command: string;
  readonly verb: string;
  readonly onYes: () => void;
  /** Enter confirms. Otherwise it answers no. */
  readonly isDefault?: boolean;
  /** A second way to confirm. */
  readonly alternative?: Pick<Question, "command" | "verb" | "onYes">;
};

/** The question that waits for an answer. */
export const openQuestion = new SharedValue<Question | null>(null);

/** Confirms actions that move or stop jobs. The native dialog traps and restores focus. */
export function Confirm(): ReactNode {
  const question = useSyncExternalStore(openQuestion.subscribe, openQuestion.now);
  const dialog = useRef<HTMLDialogElement>(null);
  const title = useId();
  useEffect(() => {
    if (question !== null) dialog.current?.showModal();
    if (question?.isDefault) dialog.current?.querySelector<HTMLElement>(".strong")?.focus();
  }, [question]);
  if (question === null) return null;
  const close = (): void => dialog.current?.close();
  // The event comes after the answer, which may have opened the next question.
  const onClose = (): void => {
    if (openQuestion.now() === question && !dialog.current?.open) openQuestion.set(null);
  };
  const answers = question.alternative ? [question, question.alternative] : [question];
  return (
    <dialog ref={dialog} onClose={onClose} aria-labelledby={title}>
      <h2 id={title}>{question.title}</h2>
      {question.facts.map((fact) => (
        <p key={fact}>{fact}</p>
      ))}
      {answers.map(({ command }) => (
        <p key={command}>
          <code>{command}</code>
        </p>
      ))}
      <div className="actions">
        <button type="button" onClick={close}>
          No
        </button>
        {answers.map(({ verb, onYes }) => (
          <button
            key={verb}
            type="button"
            className="strong"
            onClick={() => {
              close();
              onYes();
            }}
          >
            {verb}
          </button>
        ))}
      </div>
    </dialog>
  );
}
