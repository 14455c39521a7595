/**
 * JSON data as YAML, without aliases.
 *
 * Every command imports this module, and few print YAML. The bundler loads a required ES module at
 * the first call. It would put a required package such as `yaml` into the importer's own chunk.
 */
export function yamlText(data: unknown): string {
  const { writeYaml }: typeof import("./write-yaml.ts") = require("./write-yaml.ts");
  return writeYaml(data);
}
