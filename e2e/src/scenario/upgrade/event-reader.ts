import { spawn } from 'node:child_process';
import { jsonLines } from '@quorum-operator/tools/demo/jobs.ts';
import type { Administrators } from './administrators.ts';

export interface EventReader {
  /** The events printed so far. */
  events(): { id: string; type: string; data: { reference?: string } }[];
  stop(): void;
}

/** Starts `kubectl quorum events --follow`, with the plugin of the given main file. */
export function followEvents({ flags }: Administrators, plugin: string): EventReader {
  const command = [plugin, ...flags('adele', 'events', '--follow', '-o', 'json')];
  const reader = spawn(process.execPath, command, { stdio: ['ignore', 'pipe', 'inherit'] });
  const chunks: string[] = [];
  reader.stdout.setEncoding('utf8').on('data', (chunk: string) => chunks.push(chunk));
  return {
    events: () => jsonLines(chunks.join('')) as ReturnType<EventReader['events']>,
    stop: () => void reader.kill(),
  };
}
