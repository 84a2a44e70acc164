import { GROUP } from '@quorum-operator/common/base/names.ts';

/** On pods whose main process reads certificates at its start only: SHA-256 of the certificate that it shows. */
export const CERTIFICATE_ANNOTATION = `${GROUP}/certificate-sha256`;
/** On the same pods: what it trusts, see EnsuredCertificate.trusts. */
export const TRUSTS_ANNOTATION = `${GROUP}/trusts`;
/** On ConfigMap `members-ca`: a JSON object that maps each organization to its CAs, in the format of TRUSTS_ANNOTATION. */
export const MEMBER_CAS_ANNOTATION = `${GROUP}/member-cas`;

/** Certificate (and Secret) by which the operator learns whom an issuer's certificates are verified by. It opens nothing. */
export const PROBE = 'organization-ca-probe';
