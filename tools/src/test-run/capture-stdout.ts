/** Setup file: sends the logs of programs that run inside a test to the console, which vitest shows only on failure. */
process.stdout.write = (chunk: string | Uint8Array, ...rest: unknown[]): boolean => {
  console.log(Buffer.from(chunk).toString().trimEnd());
  const done = rest.at(-1);
  if (typeof done === 'function') process.nextTick(done);
  return true;
};
