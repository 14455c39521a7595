import {
  type LocalCluster,
  rememberChoices,
  type SavedSettings,
} from "../data-root/cluster-file.ts";
import { bootVariables, readBootFile, writeBootFile } from "../dev-cluster/at-boot/boot-file.ts";
import { isNodeVariable, savedVariables } from "../dev-cluster/saved-variables.ts";

/** Copies the variables of a boot file of 1.2.0 or earlier to the cluster file. */
export function adoptBootVariables(root: string, cluster: LocalCluster): LocalCluster {
  const variables = savedVariables(root, cluster);
  return Object.keys(variables).length === 0
    ? cluster
    : rememberChoices(root, cluster, { variables });
}

/** Such a file keeps a current copy, because 1.2.0 reads no other after a rollback. */
export function updateBootVariables(root: string, variables: SavedSettings | undefined): void {
  const file = readBootFile(root);
  if (file === null || !Object.keys(file.env).some(isNodeVariable)) return;
  writeBootFile(root, { ...file, env: { ...bootVariables(file.env), ...variables } });
}
