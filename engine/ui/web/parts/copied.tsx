import { copy } from "../copy.ts";

type CopiedProps = { readonly title: string; readonly text: string };

/** A block of text with a Copy button. */
export function Copied({ title, text }: CopiedProps) {
  return (
    <figure className="copied">
      <figcaption>
        {title}
        <button type="button" onClick={() => void copy(text)}>
          Copy<span className="hidden">: {title}</span>
        </button>
      </figcaption>
      <pre>{text}</pre>
    </figure>
  );
}
