import { AGE, type Control, fail, read } from '../control.ts';
import { patched } from './patched.ts';
import { LOOK_AT_POD } from './processes.ts';

/** A registry tells when an image was made; the API server has its digest and size alone. */
const AGE_OF_IMAGE = 'how old the image is, only its registry knows';

/** The image that runs is one that a digest names, and holds the newest release. */
export const hostPatched: Control = {
  id: 'host.patched',
  sentence: 'Patch management: the latest stable release runs.',
  enforcedBy:
    'Images by digest; a table of supported releases and known vulnerabilities; an expiring attestation for what is past its support.',
  maxAgeSeconds: AGE.look,
  verify: {
    QuorumNode: (node, seen) => {
      const pod = read(node.pod, 'the image that runs', LOOK_AT_POD);
      if (!pod.known) return pod.verdict;
      const geth = pod.value.containers.find(({ name }) => name === 'geth');
      if (geth?.digest === undefined) {
        return fail('the digest of the running image is not known', LOOK_AT_POD, geth?.image ?? '', pod.at);
      }
      const verdict = patched('host.patched', node, seen);
      return { ...verdict, evidence: [verdict.evidence, AGE_OF_IMAGE].filter(Boolean).join('; ') };
    },
  },
};
