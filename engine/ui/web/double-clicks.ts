/** The controls that only change what is shown, and that users click repeatedly. */
const REPEATABLE = "search button, .sort, [aria-pressed], [aria-expanded]";

/**
 * Ignores the later clicks of a double click on a button. A guard around the request is not enough:
 * the answer can arrive between the clicks, and the second then hits the button that came with it.
 */
export function ignoreDoubleClicks(): void {
  const onClick = (event: MouseEvent): void => {
    const button = event.target instanceof Element ? event.target.closest("button") : null;
    if (event.detail < 2 || button === null || button.matches(REPEATABLE)) return;
    event.preventDefault();
    event.stopPropagation();
  };
  addEventListener("click", onClick, { capture: true });
}
