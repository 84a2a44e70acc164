/** Issuer fields that select the source of its public keys. */
import { z } from 'zod';
import { dataKey, httpsUrl, objectName, type Rule, text } from './common.ts';

const configMapKey = (defaultKey: string) =>
  z.strictObject({
    name: objectName.describe('Name of the ConfigMap, in the same namespace.'),
    key: dataKey.default(defaultKey).describe('Key in the ConfigMap.'),
  });

export const issuerKeyFields = {
  jwks: text(65536).optional().describe('The public keys, as the text of a JWK Set. An edit restarts no pod.'),
  jwksConfigMapRef: configMapKey('jwks.json')
    .optional()
    .describe('ConfigMap that holds the public keys as a JWK Set. An edit restarts no pod.'),
  discovery: z
    .strictObject({})
    .optional()
    .describe(
      'Set to `{}` to fetch the keys by OIDC discovery from `<issuer>/.well-known/openid-configuration`. The Helm value `issuerKeys.allowedHosts` must list the hosts.',
    ),
  jwksUri: httpsUrl
    .optional()
    .describe('HTTPS URL of the JWK Set. The Helm value `issuerKeys.allowedHosts` must list its host.'),
  kubernetes: z
    .strictObject({})
    .optional()
    .describe("Set to `{}` to fetch the keys of this cluster's service account tokens from the API server."),
  caConfigMapRef: configMapKey('ca.crt')
    .optional()
    .describe('ConfigMap with the CA certificates (PEM) for `discovery` or `jwksUri`. Defaults to the public CAs.'),
};

export type IssuerKeySource = z.output<z.ZodObject<typeof issuerKeyFields>> & { issuer: string };

const SOURCES = ['jwks', 'jwksConfigMapRef', 'discovery', 'jwksUri', 'kubernetes'] as const;

export const issuerKeyRules: Rule<IssuerKeySource>[] = [
  {
    rule: `${SOURCES.map((source) => `(has(self.${source}) ? 1 : 0)`).join(' + ')} == 1`,
    message:
      'must have exactly one source of keys: set either jwks or jwksConfigMapRef, or one of discovery, jwksUri and kubernetes',
    check: (self) => SOURCES.filter((source) => self[source] !== undefined).length === 1,
  },
  {
    rule: "!has(self.discovery) || self.issuer.startsWith('https://')",
    message: 'discovery needs an issuer that begins with https://; for another issuer, set jwksUri',
    check: (self) => self.discovery === undefined || self.issuer.startsWith('https://'),
  },
  {
    rule: '!has(self.caConfigMapRef) || has(self.discovery) || has(self.jwksUri)',
    message: 'caConfigMapRef applies only to discovery and jwksUri: remove it',
    check: (self) => self.caConfigMapRef === undefined || self.discovery !== undefined || self.jwksUri !== undefined,
  },
];
