import { AGE, type Control } from '../control.ts';
import { collected } from './logs-centralized.ts';

/** As logs.centralized. */
export const tesseraLogs: Control = {
  id: 'tessera.logs',
  sentence: 'Logging is centralized.',
  enforcedBy: 'As logs.centralized.',
  maxAgeSeconds: AGE.look,
  verify: { TesseraNode: collected },
};
