import { command, type Runnable } from '../base/command-line.ts';
import { rotateAccount } from './account/command.ts';
import { rotateTesseraKey } from './tessera-key.ts';

export const rotate: Runnable = command({
  name: 'rotate',
  description: `Rotate an account key or a Tessera key.`,
  subcommands: [rotateAccount.definition, rotateTesseraKey.definition],
});
