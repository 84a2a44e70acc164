import { GROUP } from '@quorum-operator/common/base/names.ts';

/** Annotation on pods whose main process reads certificates only at startup: the SHA-256 of its certificate. */
export const CERTIFICATE_ANNOTATION = `${GROUP}/certificate-sha256`;
/** Annotation on the same pods: the CAs that the process trusts. See `EnsuredCertificate.trusts`. */
export const TRUSTS_ANNOTATION = `${GROUP}/trusts`;
/** On ConfigMap `members-ca`: a JSON object that maps each organization to its CAs, in the format of TRUSTS_ANNOTATION. */
export const MEMBER_CAS_ANNOTATION = `${GROUP}/member-cas`;

/** Certificate and Secret from which the operator learns a cert-manager issuer's CA. They grant no access. */
export const ISSUER_PROBE_NAME = 'organization-ca-probe';
