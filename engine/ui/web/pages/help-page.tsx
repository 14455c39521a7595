import { Fragment, useEffect, useState } from "react";
import { type Block, blocksOf } from "../../../lib/text/markdown.ts";
import { withBasePath } from "../base-path.ts";
import { Link } from "../parts/link.tsx";
import { TableHead } from "../parts/table-head.tsx";

/** The manual, with the same pages as `nl help`. */
export function HelpPage({ topic }: { readonly topic: string }) {
  const topics = useText("/assets/help.txt")
    .split("\n")
    .filter((line) => line.includes("\t"))
    .map((line) => line.split("\t"));
  const parts = [...new Set(topics.map(([part]) => part))];
  const text = useText(`/assets/help-${encodeURIComponent(topic)}.md`);
  const blocks = blocksOf(text);
  // By title, because `topic` can be an alias of the page.
  const pageTitle = blocks.find((block) => block.kind === "heading")?.text;
  return (
    <div className="manual">
      <nav id="topics" aria-label="Topics">
        {parts.map((part) => (
          <Fragment key={part}>
            <h2>{part}</h2>
            {topics
              .filter(([own]) => own === part)
              .map(([, name = "", title]) => (
                <Link key={name} to={{ view: "help", topic: name }} current={title === pageTitle}>
                  {title}
                </Link>
              ))}
          </Fragment>
        ))}
      </nav>
      <article>
        {/* On a phone, the topics follow the text. */}
        <a className="to-topics" href="#topics">
          All topics
        </a>
        {blocks.map((block, at) => (
          // biome-ignore lint/suspicious/noArrayIndexKey: a block is its place
          <BlockView key={at} block={block} />
        ))}
      </article>
    </div>
  );
}

function BlockView({ block }: { readonly block: Block }) {
  switch (block.kind) {
    case "heading": {
      const Heading = (["h1", "h2"] as const)[block.level - 1] ?? "h3";
      return <Heading>{block.text}</Heading>;
    }
    case "paragraph":
      return (
        <p>
          <Words text={block.text} />
        </p>
      );
    case "list":
    case "steps": {
      const List = block.kind === "list" ? "ul" : "ol";
      return (
        <List>
          {block.items.map((item) => (
            <li key={item}>
              <Words text={item} />
            </li>
          ))}
        </List>
      );
    }
    case "code":
      return <pre>{block.text}</pre>;
    case "table":
      return <Table rows={block.rows} />;
    default:
      return block satisfies never;
  }
}

function Table({ rows: [head = [], ...rows] }: { readonly rows: readonly (readonly string[])[] }) {
  return (
    <table>
      <TableHead titles={head} />
      <tbody>
        {rows.map((cells) => (
          <tr key={cells.join("|")}>
            {cells.map((cell, at) => (
              // biome-ignore lint/suspicious/noArrayIndexKey: a cell is its column
              <td key={at}>
                <Words text={cell} />
              </td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

/** Renders text, with backtick spans as code. */
function Words({ text }: { readonly text: string }) {
  return text.split("`").map((part, at) =>
    // biome-ignore lint/suspicious/noArrayIndexKey: a part is its place
    at % 2 === 1 ? <Code key={at} text={part} /> : part,
  );
}

/** A reference to another page of the manual is a link. */
function Code({ text }: { readonly text: string }) {
  const [, topic] = /^nl help ([a-z][a-z-]*)$/.exec(text) ?? [];
  const code = <code>{text}</code>;
  return topic === undefined ? code : <Link to={{ view: "help", topic }}>{code}</Link>;
}

function useText(path: string): string {
  const [text, setText] = useState("");
  useEffect(() => {
    let isWanted = true;
    void fetch(withBasePath(path))
      .then((response) => (response.ok ? response.text() : "Page not found."))
      .catch(() => "This node is not responding.")
      .then((content) => {
        if (isWanted) setText(content);
      });
    return () => {
      isWanted = false;
    };
  }, [path]);
  return text;
}
