import { useEffect, useRef, useState } from "react";
import { type Action, BINDINGS, keyName } from "../../view/keymap.ts";
import { areKeysOn, PAGE_KEYS, switchKeys } from "../use-keys.ts";

const HERE: readonly Action[] = [
  ...(["open", "cancel-job", "flow", "filter", "search"] as const),
  ...(["up", "down", "back", "help"] as const),
];

/** Lists the dashboard's shortcuts, from the keymap that dispatches them. */
export function Help({ onClose }: { readonly onClose: () => void }) {
  const dialog = useRef<HTMLDialogElement>(null);
  const [isOn, setOn] = useState(areKeysOn);
  useEffect(() => dialog.current?.showModal(), []);
  // An action can be bound in several views with different labels; list it once.
  const rows = new Map<string, { readonly keys: readonly string[]; readonly label: string }>(
    BINDINGS.filter(({ action }) => HERE.includes(action)).map(({ keys, action, label }) => [
      action,
      { keys, label },
    ]),
  );
  for (const { key, label } of PAGE_KEYS) rows.set(key, { keys: [key], label });
  return (
    <dialog ref={dialog} onClose={onClose} aria-labelledby="keys">
      <h2 id="keys">Keyboard shortcuts</h2>
      <dl className="keys">
        {[...rows].map(([action, { keys, label }]) => (
          <div key={action}>
            <dt>
              {keys.slice(0, 2).map((key) => (
                <kbd key={key}>{keyName(key)}</kbd>
              ))}
            </dt>
            <dd>{label}</dd>
          </div>
        ))}
      </dl>
      <label>
        <input
          type="checkbox"
          checked={isOn}
          onChange={({ target }) => {
            switchKeys(target.checked);
            setOn(target.checked);
          }}
        />
        Enable single-key shortcuts
      </label>
      <div className="actions">
        <button type="button" onClick={() => dialog.current?.close()}>
          Close
        </button>
      </div>
    </dialog>
  );
}
