/**
 * Re-exports the parts of the AWS SDK in use. Import its values only with `import()`: scripts/bundle.mjs emits this
 * module as a separate file, which programs without a bucket never load.
 */
export { S3 } from '@aws-sdk/client-s3';
export { fromWebToken } from '@aws-sdk/credential-provider-web-identity';
