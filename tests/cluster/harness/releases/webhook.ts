import { z } from "zod";
import { until } from "../until.ts";

const alert = z.object({ kind: z.string(), state: z.string() });
const message = z.object({ alerts: z.array(alert).default([]) });

/** A receiver of notifications on the loopback interface. */
export class Webhook {
  readonly #received: { readonly path: string; readonly body: string }[] = [];
  readonly #server = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    fetch: async (request) => {
      this.#received.push({ path: new URL(request.url).pathname, body: await request.text() });
      return new Response();
    },
  });

  get host(): string {
    return this.#server.url.host;
  }

  url(path: string): string {
    return `http://${this.host}${path}`;
  }

  /** Returns the first message to `path` that contains `text`. */
  receive(path: string, text: string): Promise<string> {
    return until(`${path} has a message with ${text}`, () => {
      const found = this.#received.find((one) => one.path === path && one.body.includes(text));
      return found?.body ?? null;
    });
  }

  /** The alerts in the messages so far, oldest first. */
  alertsTo(path: string): readonly z.infer<typeof alert>[] {
    return this.#received
      .filter((one) => one.path === path)
      .flatMap(({ body }) => message.parse(JSON.parse(body)).alerts);
  }

  close(): Promise<void> {
    return this.#server.stop(true);
  }
}
