import type { Client, ClientReadableStream } from "@grpc/grpc-js";
import type { Rpc } from "../../model/wire/rpc.ts";

export function openStream<Req, Res>(
  client: Client,
  rpc: Rpc<Req, Res>,
  request: Req,
): ClientReadableStream<Res> {
  const { path, requestSerialize, responseDeserialize } = rpc;
  return client.makeServerStreamRequest(path, requestSerialize, responseDeserialize, request);
}
