import { type BuiltImage, REPOSITORY } from './build.ts';
import { findEngine, run } from './engine.ts';

/**
 * Pushes images as `<registry>/<target>:<content hash>`. The engine must already be logged in.
 * @param env extra environment for the push, such as REGISTRY_AUTH_FILE
 * @returns the images with their names in the registry
 */
export async function pushImages(
  built: readonly BuiltImage[],
  registry: string,
  log: (line: string) => void,
  env: Record<string, string> = {},
): Promise<BuiltImage[]> {
  const { name: engine, exists } = await findEngine();
  const pushed: BuiltImage[] = [];
  for (const { name, image, file } of built) {
    const target = image.replace(REPOSITORY, registry.replace(/\/+$/, ''));
    if (!(await exists(image))) await run(engine, ['load', '--input', file]);
    await run(engine, ['tag', image, target]);
    await run(engine, ['push', '--quiet', target], { env });
    log(`images: pushed ${target}`);
    pushed.push({ name, image: target, file });
  }
  return pushed;
}
