import { expect, test } from 'vitest';
import { containerResources, type Requirements } from '../workload/sizing/resources.ts';
import { jvmOptions } from './jvm-options.ts';

test.each<[Requirements, string]>([
  [{}, '-Xms12m -Xmx460m -XX:+UseSerialGC'],
  [{ limits: { memory: '1G', cpu: '1500m' } }, '-Xms15m -Xmx572m -XX:+UseSerialGC -XX:ActiveProcessorCount=2'],
  [{ limits: { memory: 4 * 2 ** 30, cpu: 0.5 } }, '-Xms64m -Xmx2457m -XX:ActiveProcessorCount=1'],
  [{ requests: { memory: '2Gi', cpu: 4 } }, '-Xms32m -Xmx1228m'],
  [{ limits: { memory: 0, cpu: 0 } }, '-XX:MaxRAMPercentage=60'],
])('sizes the JVM for spec.resources %j', (resources, expected) => {
  const options = jvmOptions(containerResources('tessera', 'Development', resources));
  expect(options.filter((option) => /Xm[sx]|RAM|GC|Processor/.test(option)).join(' ')).toBe(expected);
});
