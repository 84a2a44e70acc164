import { command, type Runnable } from './command-line.ts';
import { rotateAccount } from './rotate-account.ts';
import { rotateTesseraKey } from './rotate-tessera-key.ts';

export const rotate: Runnable = command({
  name: 'rotate',
  description: `Rotate an account key or a Tessera key.`,
  subcommands: [rotateAccount.definition, rotateTesseraKey.definition],
});
