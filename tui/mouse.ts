import { clickKey } from "../engine/ui/view/mouse.ts";

type Terminal = { readonly stdin: NodeJS.ReadStream; readonly stdout: NodeJS.WriteStream };

/** Makes the terminal report buttons and the wheel, in the SGR format. */
const [ON, OFF] = ["\u001b[?1000h\u001b[?1006h", "\u001b[?1006l\u001b[?1000l"];
// biome-ignore lint/suspicious/noControlCharactersInRegex: a report is an escape sequence.
const BUTTON_PRESS = /\u001b\[<(\d+);(\d+);(\d+)M/g;
const LEFT_BUTTON = "0";
const WHEEL: Readonly<Record<string, string>> = { 64: "wheel-up", 65: "wheel-down" };

/** Returns the switch that turns mouse reports on and off. Each report becomes a key of the keymap. */
export function mouseSwitch(
  { stdin, stdout }: Terminal,
  press: (key: string) => void,
): (isOn: boolean) => void {
  let wasOn = false;
  const onData = (data: string | Buffer): void => {
    for (const [, button = "", column, row] of String(data).matchAll(BUTTON_PRESS)) {
      const key =
        button === LEFT_BUTTON ? clickKey(Number(column) - 1, Number(row) - 1) : WHEEL[button];
      if (key !== undefined) press(key);
    }
  };
  return (isOn) => {
    if (isOn === wasOn) return;
    wasOn = isOn;
    stdout.write(isOn ? ON : OFF);
    // Ink drops the reports, so this watches what Ink reads. Unlike `on`, it does not start reading.
    if (isOn) stdin.prependListener("data", onData);
    else stdin.off("data", onData);
  };
}
