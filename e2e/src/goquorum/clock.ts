import { closeSync, openSync, readFileSync, readSync, writeSync } from 'node:fs';

/**
 * x86-64 code for `__vdso_clock_gettime` that makes the system call and adds seconds to CLOCK_REALTIME. Other clocks
 * are unchanged.
 */
const shifted = (seconds: number) =>
  Buffer.from([
    ...[0xb8, 0xe4, 0, 0, 0, 0x0f, 0x05], // mov eax, clock_gettime; syscall
    ...[0x85, 0xff, 0x75, 4], // test edi, edi; jnz to ret unless CLOCK_REALTIME
    ...[0x48, 0x83, 0x06, seconds & 0xff], // add qword [rsi], seconds
    0xc3, // ret
  ]);

export const canShiftClock = process.platform === 'linux' && process.arch === 'x64' && process.getuid?.() === 0;

/**
 * Shifts the wall clock of one process by patching its vDSO, which is copy-on-write.
 * LD_PRELOAD does not work because geth reads the time without libc, and time namespaces cover only monotonic clocks.
 * @param seconds from -128 to 127
 */
export function shiftClock(pid: number, seconds: number): void {
  const range = /^([0-9a-f]+)-([0-9a-f]+) .*\[vdso\]$/m.exec(readFileSync(`/proc/${pid}/maps`, 'utf8'));
  if (!range) throw new Error(`process ${pid} has no vDSO`);
  const [start, end] = [Number.parseInt(range[1]!, 16), Number.parseInt(range[2]!, 16)];
  const memory = openSync(`/proc/${pid}/mem`, 'r+');
  try {
    const image = Buffer.alloc(end - start);
    readSync(memory, image, 0, image.length, start);
    writeSync(memory, shifted(seconds), 0, undefined, start + symbol(image, '__vdso_clock_gettime'));
  } finally {
    closeSync(memory);
  }
}

/** Offset of a function in a 64-bit ELF image that is loaded at address 0. */
function symbol(image: Buffer, name: string): number {
  const wide = (at: number) => Number(image.readBigUInt64LE(at));
  const [sections, size, count] = [wide(0x28), image.readUInt16LE(0x3a), image.readUInt16LE(0x3c)];
  const section = (index: number) => sections + index * size;
  const dynamicSymbols = 11;
  const table = Array.from({ length: count }, (_, index) => section(index)).find(
    (at) => image.readUInt32LE(at + 4) === dynamicSymbols,
  );
  if (table === undefined) throw new Error('the vDSO has no table of symbols');
  const names = wide(section(image.readUInt32LE(table + 0x28)) + 0x18);
  const first = wide(table + 0x18);
  for (let at = first; at < first + wide(table + 0x20); at += 24) {
    const text = names + image.readUInt32LE(at);
    if (image.toString('latin1', text, image.indexOf(0, text)) === name) return wide(at + 8);
  }
  throw new Error(`the vDSO has no ${name}`);
}
