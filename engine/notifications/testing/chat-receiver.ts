import { z } from "zod";

const textRun = z.strictObject({
  type: z.literal("TextRun"),
  text: z.string().min(1),
  weight: z.literal("Bolder").optional(),
  fontType: z.literal("Monospace").optional(),
});

const adaptiveCard = z.strictObject({
  $schema: z.string(),
  type: z.literal("AdaptiveCard"),
  version: z.enum(["1.2", "1.3", "1.4", "1.5"]),
  body: z
    .array(z.object({ type: z.literal("RichTextBlock"), inlines: z.array(textRun).min(1) }))
    .min(1),
  actions: z.array(
    z.strictObject({ type: z.literal("Action.OpenUrl"), title: z.string(), url: z.url() }),
  ),
});

const bytesAtMost = (limit: number) => (body: unknown) =>
  Buffer.byteLength(JSON.stringify(body)) <= limit;

/** Each accepts what the service documents, and returns the text that it would display. */
const SERVICES: Readonly<Record<string, z.ZodType<string>>> = {
  slack: z
    .object({ text: z.string().min(1).max(4_000) })
    .refine(({ text }) => !/[<>]|&(?!amp;|lt;|gt;)/.test(text), "unescaped control character")
    .transform(({ text }) => text.replaceAll("&amp;", "&")),
  mattermost: z.object({ text: z.string().min(1).max(16_383) }).transform(({ text }) => text),
  discord: z
    .object({
      content: z.string().min(1).max(2_000),
      allowed_mentions: z.strictObject({ parse: z.tuple([]) }),
    })
    .transform(({ content }) => content),
  "google-chat": z
    .strictObject({ text: z.string().min(1) })
    .refine(bytesAtMost(32_000))
    .transform(({ text }) => text),
  teams: z
    .object({
      type: z.literal("message"),
      attachments: z.tuple([
        z.object({
          contentType: z.literal("application/vnd.microsoft.card.adaptive"),
          content: adaptiveCard,
        }),
      ]),
    })
    .refine(bytesAtMost(28_000))
    .transform(({ attachments: [{ content }] }) =>
      [
        ...content.body.map(({ inlines }) => inlines.map(({ text }) => text).join("")),
        ...content.actions.map(({ url }) => url),
      ].join("\n"),
    ),
};

/** A loopback server that imitates the incoming webhook of each chat service at `/NAME`. */
export function startChatReceiver() {
  const displayed: string[] = [];
  const server = Bun.serve({
    port: 0,
    hostname: "127.0.0.1",
    async fetch(request) {
      const service = SERVICES[new URL(request.url).pathname.slice(1)];
      if (service === undefined) return new Response("no_service", { status: 404 });
      const isJson = request.headers.get("content-type")?.startsWith("application/json");
      const text = service.safeParse(isJson ? await request.json() : null);
      if (!text.success) return new Response("invalid_payload", { status: 400 });
      displayed.push(text.data);
      return new Response("ok");
    },
  });
  return { url: server.url.href, displayed, stop: () => server.stop(true) };
}
