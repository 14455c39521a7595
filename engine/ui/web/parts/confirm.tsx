import { type ReactNode, useEffect, useId, useRef } from "react";

export type Question = {
  readonly title: string;
  readonly facts: readonly string[];
  /** The equivalent CLI command. */
  readonly command: string;
  readonly verb: string;
  readonly onYes: () => void;
};

type ConfirmProps = { readonly question: Question | null; readonly onClose: () => void };

/** Confirms actions that move or stop jobs. The native dialog traps and restores focus. */
export function Confirm({ question, onClose }: ConfirmProps): ReactNode {
  const dialog = useRef<HTMLDialogElement>(null);
  const title = useId();
  useEffect(() => {
    if (question !== null) dialog.current?.showModal();
  }, [question]);
  if (question === null) return null;
  const close = (): void => dialog.current?.close();
  return (
    <dialog ref={dialog} onClose={onClose} aria-labelledby={title}>
      <h2 id={title}>{question.title}</h2>
      {question.facts.map((fact) => (
        <p key={fact}>{fact}</p>
      ))}
      <p>
        <code>{question.command}</code>
      </p>
      <div className="actions">
        <button type="button" onClick={close}>
          No
        </button>
        <button
          type="button"
          className="strong"
          onClick={() => {
            close();
            question.onYes();
          }}
        >
          {question.verb}
        </button>
      </div>
    </dialog>
  );
}
