import type { Hono } from "hono";

export type Asset = { readonly type: string; readonly body: Uint8Array<ArrayBuffer> };

/** Static assets by path; the HTML page is at `/`. */
export type Assets = ReadonlyMap<string, Asset>;

/** Routing happens in the browser, so all these paths serve the same page. */
const PAGES = [
  "/",
  "/timeline",
  "/submit",
  ...["/jobs", "/flows", "/schedules", "/nodes", "/help"].flatMap((list) => [list, `${list}/:id`]),
];

/**
 * Allows only resources from this node and nothing inline, so job output cannot run as a script.
 */
const POLICY = [
  "default-src 'none'",
  ...["script-src", "style-src", "img-src", "connect-src"].map((kind) => `${kind} 'self'`),
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
].join("; ");

export const PAGE_HEADERS = {
  "content-security-policy": POLICY,
  "x-content-type-options": "nosniff",
  "referrer-policy": "no-referrer",
  // Always revalidate: an upgraded node serves a different page.
  "cache-control": "no-cache",
};

// biome-ignore lint/suspicious/noExplicitAny: whatever the router binds, pages do not look at it
export function servePages(app: Hono<any>, loadAssets: () => Promise<Assets>): void {
  for (const path of [...PAGES, "/assets/:name"]) {
    app.get(path, async ({ req }) => {
      const assets = await loadAssets();
      const isPage = !path.startsWith("/assets");
      const asset = assets.get(isPage ? "/" : req.path);
      if (asset === undefined) return new Response(null, { status: 404 });
      return answer(req.raw, isPage ? withRelativeLinks(asset, req.url) : asset);
    });
  }
}

/** Relative links work under any path prefix of a reverse proxy. */
function withRelativeLinks({ type, body }: Asset, url: string): Asset {
  const depth = new URL(url).pathname.split("/").length - 2;
  const page = new TextDecoder().decode(body);
  const relative = page.replaceAll('"/assets/', `"${"../".repeat(depth)}assets/`);
  return { type, body: new TextEncoder().encode(relative) };
}

function answer(request: Request, { type, body }: Asset): Response {
  const tag = `"${Bun.hash(body).toString(36)}"`;
  if (request.headers.get("if-none-match") === tag) {
    return new Response(null, { status: 304, headers: { etag: tag } });
  }
  const isZipped = request.headers.get("accept-encoding")?.includes("gzip") === true;
  return new Response(isZipped ? Bun.gzipSync(body) : body, {
    headers: {
      ...PAGE_HEADERS,
      "content-type": `${type}; charset=utf-8`,
      etag: tag,
      vary: "accept-encoding",
      ...(isZipped ? { "content-encoding": "gzip" } : {}),
    },
  });
}
