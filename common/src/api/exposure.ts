import { z } from 'zod';
import { rules, text } from './common.ts';

/** `spec.exposure`: how peers outside the cluster reach a port. @param what of whom, in words */
export function exposure(port: number, what: string) {
  return rules(
    z.strictObject({
      type: z
        .enum(['None', 'LoadBalancer', 'NodePort', 'Address'])
        .default('None')
        .describe(
          `How peers outside the cluster reach port ${port}: not at all (default), by a load balancer, a node port or a given address.`,
        ),
      address: text(259)
        .regex(/^(\[[0-9a-fA-F:.]+\]|[0-9a-zA-Z]([-0-9a-zA-Z.]*[0-9a-zA-Z])?)(:[1-9][0-9]{0,4})?$/)
        .optional()
        .describe(
          `host or host:port that leads to this ${what}, an IPv6 address in brackets; for types Address and NodePort. Without a port: ${port}, or the node port.`,
        ),
    }),
    {
      rule: "(self.type in ['Address', 'NodePort']) == has(self.address)",
      message: 'address must be given exactly when type is Address or NodePort',
      check: (self) => ['Address', 'NodePort'].includes(self.type) === (self.address !== undefined),
    },
  )
    .optional()
    .describe(
      `How peers outside the cluster reach this ${what}; only from the address ranges of remote organizations in the Consortium.`,
    );
}
