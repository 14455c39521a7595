import { toasts } from "./toasts.ts";

/** Copies to the clipboard. Pages served remotely over plain HTTP only have the legacy API. */
export async function copy(text: string): Promise<void> {
  const isCopied =
    window.isSecureContext && (await navigator.clipboard.writeText(text).then(yes, () => false));
  if (isCopied || copySelected(text)) toasts.show("Copied", "ok");
  else toasts.show("Clipboard access is blocked. Select the text to copy it.", "warn");
}

const yes = (): boolean => true;

function copySelected(text: string): boolean {
  const area = document.createElement("textarea");
  area.value = text;
  area.className = "hidden";
  document.body.append(area);
  area.select();
  const isCopied = document.execCommand("copy");
  area.remove();
  return isCopied;
}
