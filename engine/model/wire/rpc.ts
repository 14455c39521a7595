/** The parts of a generated method definition that a caller needs. */
export type Rpc<Req, Res> = {
  readonly path: string;
  readonly requestSerialize: (request: Req) => Buffer;
  readonly responseDeserialize: (bytes: Buffer) => Res;
};

/** The parts of a generated method definition that a server needs. */
export type ServedRpc<Req, Res> = {
  readonly path: string;
  readonly requestDeserialize: (bytes: Buffer) => Req;
  readonly responseSerialize: (response: Res) => Buffer;
};
