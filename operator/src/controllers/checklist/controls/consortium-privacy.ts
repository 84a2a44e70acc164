import { type Control, lacking, notApplicable } from '../control.ts';
import { attestation } from './attestations.ts';

/** Whether payload data complies with privacy policies is a question for people. */
export const consortiumPrivacy: Control = {
  id: 'consortium.privacy',
  sentence: 'Payload data complies with privacy policies.',
  enforcedBy: 'organizations[].privacyPolicy, and an attestation that it is kept.',
  maxAgeSeconds: 0,
  verify: {
    Organization: ({ declared }, seen) => {
      if (!declared.hosted) return notApplicable('the organization runs elsewhere and answers for itself');
      if (declared.privacyPolicy === undefined) {
        return lacking(
          'declarations',
          'the organization names no privacy policy',
          'Write organizations[].privacyPolicy.',
        );
      }
      return attestation(seen, 'consortium.privacy', declared.name, 'that the privacy policy is kept');
    },
  },
};
