import { createHash } from 'node:crypto';
import { open, readFile } from 'node:fs/promises';
import { posix } from 'node:path';
import type { Readable } from 'node:stream';
import { text as textOf } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import type { CompletedPart, GetObjectCommandOutput, S3 } from '@aws-sdk/client-s3';
import { timeoutError } from '../../base/timed-agent.ts';
import type { Destination } from './destination.ts';
import { BackupError } from './failure.ts';
import { createS3Client, type S3Connection } from './s3-client.ts';
import { bucketError, refusalOf } from './s3-errors.ts';
import { MAX_ATTEMPTS, RETRY_DELAY_MS, retryDelay } from './s3-retry.ts';

export interface S3Options extends S3Connection {
  readonly bucket: string;
  /** Key prefix in the bucket, without leading or trailing slashes. */
  readonly folder: string;
  /** Larger files are uploaded in parts of this size, one in memory at a time. Default 64 MiB. */
  readonly partBytes?: number;
}

const PART_BYTES = 64 * 1024 * 1024;
/** S3's limit per multipart upload. */
const MAX_PARTS = 10_000;
const STALL_TIMEOUT_MS = 60_000;

export class S3Destination implements Destination {
  readonly where: string;
  readonly #options: S3Options;
  #client: Promise<S3> | undefined;

  constructor(options: S3Options) {
    const { endpoint, bucket, credentials } = options;
    if (!endpoint.startsWith('https://')) throw new Error('the endpoint of a bucket must begin with https://');
    if ('roleArn' in credentials && !credentials.stsEndpoint.startsWith('https://'))
      throw new Error('the STS endpoint must begin with https://');
    this.#options = options;
    this.where = `bucket ${bucket} at ${new URL(endpoint).host}`;
  }

  async putFile(path: string, file: string, size: number): Promise<void> {
    const { partBytes = PART_BYTES } = this.#options;
    if (size > partBytes)
      return this.#multipart(path, file, size, Math.max(partBytes, Math.ceil(size / (MAX_PARTS - 1))));
    await this.#put(path, await readFile(file));
  }

  putText(path: string, text: string): Promise<void> {
    return this.#put(path, Buffer.from(text));
  }

  async #put(path: string, body: Buffer): Promise<void> {
    await this.#call((s3) => s3.putObject({ ...this.#object(path), ...checksummed(body) }));
  }

  async #multipart(path: string, file: string, size: number, partBytes: number): Promise<void> {
    const { UploadId } = await this.#call((s3) => s3.createMultipartUpload(this.#object(path)));
    const upload = { ...this.#object(path), UploadId };
    try {
      const Parts: CompletedPart[] = [];
      for await (const body of partsOf(file, size, partBytes)) {
        const PartNumber = Parts.length + 1;
        const { ETag } = await this.#call((s3) => s3.uploadPart({ ...upload, PartNumber, ...checksummed(body) }));
        Parts.push({ PartNumber, ETag });
      }
      await this.#call((s3) =>
        s3.completeMultipartUpload({ ...upload, MultipartUpload: { Parts } }).catch(async (error: unknown) => {
          // If only the response was lost, the retry finds the upload already completed.
          if (refusalOf(error)?.code !== 'NoSuchUpload' || (await this.size(path)) !== size) throw error;
        }),
      );
    } catch (error) {
      // The parts of an incomplete upload are billed.
      await this.#call((s3) => s3.abortMultipartUpload(upload)).catch(() => undefined);
      throw error;
    }
  }

  async getText(path: string): Promise<string | undefined> {
    const response = await this.#call((s3) => s3.getObject(this.#object(path)).catch(ignoreMissing));
    return response && textOf(this.#download(path, response));
  }

  async read(path: string): Promise<AsyncIterable<Uint8Array>> {
    const response = await this.#call((s3) => s3.getObject(this.#object(path)));
    // The connection may break before the caller starts to read. Reading then throws the error.
    (response.Body as Readable).on('error', () => undefined);
    return this.#download(path, response);
  }

  /** Resumes a broken download at the first missing byte. The SDK does not retry once a body is streaming. */
  async *#download(path: string, first: GetObjectCommandOutput): AsyncGenerator<Uint8Array> {
    let [response, received, retries] = [first, 0, 0];
    for (;;) {
      try {
        for await (const chunk of withoutStalls(response.Body as Readable)) {
          [received, retries] = [received + chunk.length, 0];
          yield chunk;
        }
        return;
      } catch (error) {
        if (received === first.ContentLength) return;
        if (retries + 1 >= MAX_ATTEMPTS) throw this.#explain(error);
        await sleep(retryDelay(this.#options.retryDelayMs ?? RETRY_DELAY_MS, retries++));
        const rest = { ...this.#object(path), IfMatch: first.ETag, Range: `bytes=${received}-` };
        response = await this.#call((s3) => s3.getObject(rest));
        if (received === 0 || response.ContentRange?.startsWith(`bytes ${received}-`)) continue;
        // The server ignored the range.
        (response.Body as Readable).destroy();
        throw this.#explain(error);
      }
    }
  }

  async size(path: string): Promise<number | undefined> {
    return (await this.#call((s3) => s3.headObject(this.#object(path)).catch(ignoreMissing)))?.ContentLength;
  }

  async folders(): Promise<string[]> {
    const { Bucket, Key: Prefix } = this.#object('/');
    const found: string[] = [];
    let ContinuationToken: string | undefined;
    do {
      const page = await this.#call((s3) => s3.listObjectsV2({ Bucket, Prefix, Delimiter: '/', ContinuationToken }));
      for (const each of page.CommonPrefixes ?? []) found.push(each.Prefix!.slice(Prefix.length).replace(/\/$/, ''));
      ContinuationToken = page.NextContinuationToken;
    } while (ContinuationToken);
    return found;
  }

  async removeFolder(name: string, files: readonly string[]): Promise<void> {
    for (const file of files)
      await this.#call((s3) => s3.deleteObject(this.#object(`${name}/${file}`)).catch(ignoreMissing));
  }

  #object(path: string): { Bucket: string; Key: string } {
    // A prefix may have "." and ".." segments. Stored backups are at the key that a URL resolves them to.
    return { Bucket: this.#options.bucket, Key: posix.join('/', this.#options.folder, path).slice(1) };
  }

  async #call<T>(request: (s3: S3) => Promise<T>): Promise<T> {
    this.#client ??= createS3Client(this.#options);
    return request(await this.#client).catch((error: unknown) => {
      throw this.#explain(error);
    });
  }

  #explain(error: unknown): BackupError {
    const { credentials } = this.#options;
    const hint =
      'roleArn' in credentials
        ? `check the permissions of role ${credentials.roleArn}`
        : 'check the keys accessKeyId and secretAccessKey of the Secret, and the permissions of that user';
    return bucketError(error, this.where, hint);
  }
}

/** Object Lock requires a checksum header on each upload. Content-MD5 is the one that S3-compatible servers accept too. */
function checksummed(body: Buffer): { Body: Buffer; ContentMD5: string } {
  return { Body: body, ContentMD5: createHash('md5').update(body).digest('base64') };
}

function ignoreMissing(error: unknown): undefined {
  const refusal = refusalOf(error);
  if (refusal?.status !== 404 || refusal.code === 'NoSuchBucket') throw error;
}

/** Reads a file in parts. The parts share one buffer, so each is valid only until the next is read. */
async function* partsOf(file: string, size: number, partBytes: number): AsyncGenerator<Buffer> {
  const buffer = Buffer.alloc(partBytes);
  const handle = await open(file);
  try {
    for (let position = 0; position < size; position += partBytes) {
      const length = Math.min(partBytes, size - position);
      const { bytesRead } = await handle.read(buffer, 0, length, position);
      if (bytesRead < length) throw new BackupError('BackupFailed', `${file} is shorter than ${size} bytes`);
      yield buffer.subarray(0, length);
    }
  } finally {
    await handle.close();
  }
}

/** Fails when the server sends nothing for a minute. The time that the consumer takes does not count. */
async function* withoutStalls(body: Readable): AsyncGenerator<Buffer> {
  const watch = () => setTimeout(() => body.destroy(timeoutError('no data', STALL_TIMEOUT_MS)), STALL_TIMEOUT_MS);
  let timer = watch();
  try {
    for await (const chunk of body) {
      clearTimeout(timer);
      yield chunk;
      timer = watch();
    }
  } finally {
    clearTimeout(timer);
  }
}
