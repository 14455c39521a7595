type Load = () => Promise<{ readonly default: object }>;

/** The checked-in JSON Schemas, by kind of file. `scripts/interfaces` generates them. */
const FILES = {
  job: () => import("../../proto/schemas/job.json"),
  flow: () => import("../../proto/schemas/flow.json"),
  apply: () => import("../../proto/schemas/apply.json"),
  template: () => import("../../proto/schemas/template.json"),
  node: () => import("../../proto/schemas/node.json"),
} satisfies Record<string, Load>;

export type SchemaKind = keyof typeof FILES;

export const SCHEMA_KINDS = Object.keys(FILES) as readonly SchemaKind[];

export const schemaText = async (kind: SchemaKind): Promise<string> =>
  `${JSON.stringify((await FILES[kind]()).default, null, 2)}\n`;
