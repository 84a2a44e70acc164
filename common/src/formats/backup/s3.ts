/** A bucket of an S3-compatible server, addressed by path, over TLS alone. */
import { createHash } from 'node:crypto';
import { open, readFile } from 'node:fs/promises';
import { AwsV4Signer } from 'aws4fetch';
import { Agent, type Dispatcher, request } from 'undici';
import type { Destination } from './destination.ts';
import { AccessDeniedError, BackupError } from './failure.ts';

export interface S3Options {
  /** `https://host[:port]`. */
  readonly endpoint: string;
  readonly bucket: string;
  /** Folder in the bucket, without slashes at its ends. */
  readonly folder: string;
  readonly region: string;
  readonly credentials: {
    readonly accessKeyId: string;
    readonly secretAccessKey: string;
    readonly sessionToken?: string;
  };
  /** PEM; the public authorities when absent. */
  readonly ca?: string;
  /** Files larger than this are sent in parts. Bytes, default 64 MiB. */
  readonly partBytes?: number;
}

interface Call {
  readonly method: 'GET' | 'HEAD' | 'PUT' | 'POST' | 'DELETE';
  readonly key?: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly body?: Buffer;
  /** Of the body, hex. */
  readonly sha256?: string;
}

const EMPTY = createHash('sha256').digest('hex');
const PART_BYTES = 64 * 1024 * 1024;
/** S3 takes so many parts. */
const MAX_PARTS = 10_000;

export class S3Destination implements Destination {
  readonly where: string;
  readonly #options: S3Options;
  readonly #agent: Agent;

  constructor(options: S3Options) {
    if (!options.endpoint.startsWith('https://')) throw new Error('the endpoint of a bucket must begin with https://');
    this.#options = options;
    this.where = `bucket ${options.bucket} at ${new URL(options.endpoint).host}`;
    this.#agent = new Agent({
      connect: { timeout: 10_000, ...(options.ca === undefined ? {} : { ca: options.ca }) },
      headersTimeout: 300_000,
      bodyTimeout: 60_000,
    });
  }

  async putFile(path: string, file: string, size: number, sha256: string): Promise<void> {
    const { partBytes = PART_BYTES } = this.#options;
    if (size > partBytes)
      return this.#multipart(path, file, size, Math.max(partBytes, Math.ceil(size / (MAX_PARTS - 1))));
    await this.#text({ method: 'PUT', key: path, body: await readFile(file), sha256 });
  }

  async #multipart(path: string, file: string, size: number, partBytes: number): Promise<void> {
    const begun = await this.#text({ method: 'POST', key: path, query: { uploads: '' } });
    const uploadId = tags(begun, 'UploadId')[0] ?? '';
    const handle = await open(file);
    try {
      const parts: string[] = [];
      for (let number = 1; (number - 1) * partBytes < size; number += 1) {
        const length = Math.min(partBytes, size - (number - 1) * partBytes);
        const body = Buffer.alloc(length);
        await handle.read(body, 0, length, (number - 1) * partBytes);
        const query = { partNumber: String(number), uploadId };
        const { headers } = await this.#send({ method: 'PUT', key: path, query, body }, true);
        parts.push(`<Part><PartNumber>${number}</PartNumber><ETag>${String(headers.etag)}</ETag></Part>`);
      }
      const body = Buffer.from(`<CompleteMultipartUpload>${parts.join('')}</CompleteMultipartUpload>`);
      const done = await this.#text({ method: 'POST', key: path, query: { uploadId }, body });
      // S3 answers 200 before it knows, and puts the error into the body
      if (done.includes('<Error>')) throw this.#refused(200, done);
    } catch (error) {
      // parts that nobody completes are paid for
      await this.#text({ method: 'DELETE', key: path, query: { uploadId } }).catch(() => undefined);
      throw error;
    } finally {
      await handle.close();
    }
  }

  async putText(path: string, text: string): Promise<void> {
    await this.#text({ method: 'PUT', key: path, body: Buffer.from(text) });
  }

  async getText(path: string): Promise<string | undefined> {
    const response = await this.#send({ method: 'GET', key: path });
    const text = await response.body.text();
    if (response.statusCode === 404 && !text.includes('NoSuchBucket')) return undefined;
    if (response.statusCode >= 300) throw this.#refused(response.statusCode, text);
    return text;
  }

  async read(path: string): Promise<AsyncIterable<Uint8Array>> {
    const response = await this.#send({ method: 'GET', key: path });
    if (response.statusCode >= 300) throw this.#refused(response.statusCode, await response.body.text());
    return this.#received(response.body);
  }

  async *#received(body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    try {
      yield* body;
    } catch (error) {
      throw this.#unreachable(error);
    }
  }

  async size(path: string): Promise<number | undefined> {
    const response = await this.#send({ method: 'HEAD', key: path });
    await response.body.dump();
    if (response.statusCode === 404) return undefined;
    if (response.statusCode >= 300) throw this.#refused(response.statusCode, '');
    return Number(response.headers['content-length']);
  }

  async folders(): Promise<string[]> {
    const prefix = `${this.#options.folder}/`;
    const found: string[] = [];
    let token: string | undefined;
    do {
      const query = {
        'list-type': '2',
        delimiter: '/',
        prefix,
        ...(token === undefined ? {} : { 'continuation-token': token }),
      };
      const text = await this.#text({ method: 'GET', query });
      const common = [...text.matchAll(/<CommonPrefixes>.*?<\/CommonPrefixes>/gs)].flatMap(([each]) =>
        tags(each, 'Prefix'),
      );
      found.push(...common.map((each) => each.slice(prefix.length).replace(/\/$/, '')));
      token = tags(text, 'NextContinuationToken')[0];
    } while (token !== undefined);
    return found;
  }

  async removeFolder(name: string, files: readonly string[]): Promise<void> {
    for (const file of files) {
      const response = await this.#send({ method: 'DELETE', key: `${name}/${file}` });
      const text = await response.body.text();
      if (response.statusCode >= 300 && response.statusCode !== 404) throw this.#refused(response.statusCode, text);
    }
  }

  async #text(call: Call): Promise<string> {
    const response = await this.#send(call);
    const text = await response.body.text();
    if (response.statusCode >= 300) throw this.#refused(response.statusCode, text);
    return text;
  }

  /** @param whole the answer's body is read and thrown away, and an error is thrown */
  async #send({ method, key, query = {}, body, sha256 }: Call, whole = false): Promise<Dispatcher.ResponseData> {
    const { endpoint, bucket, folder, region, credentials } = this.#options;
    const url = new URL(`${endpoint.replace(/\/$/, '')}/${bucket}${key === undefined ? '' : `/${folder}/${key}`}`);
    for (const [name, value] of Object.entries(query)) url.searchParams.set(name, value);
    const digest = sha256 ?? (body ? createHash('sha256').update(body).digest('hex') : EMPTY);
    // A bucket with a default Object Lock retention refuses uploads without a checksum header.
    const md5 = method === 'PUT' && body ? { 'content-md5': createHash('md5').update(body).digest('base64') } : {};
    const signed = await new AwsV4Signer({
      method,
      url: url.href,
      headers: { 'x-amz-content-sha256': digest, ...md5 },
      service: 's3',
      region,
      ...credentials,
    }).sign();
    const headers = Object.fromEntries(signed.headers as unknown as Iterable<[string, string]>);
    if (body) headers['content-length'] = String(body.length);
    let response: Dispatcher.ResponseData;
    try {
      response = await request(signed.url.href, { method, headers, body: body ?? null, dispatcher: this.#agent });
    } catch (error) {
      throw this.#unreachable(error);
    }
    if (whole) {
      const text = await response.body.text();
      if (response.statusCode >= 300) throw this.#refused(response.statusCode, text);
    }
    return response;
  }

  #unreachable(error: unknown): BackupError {
    const { code, message } = error as NodeJS.ErrnoException;
    const words = `${this.where} cannot be reached: ${code ?? ''} ${message}`.replace(':  ', ': ');
    return new BackupError('DestinationUnreachable', words, { cause: error });
  }

  #refused(status: number, text: string): BackupError {
    const code = tags(text, 'Code')[0] ?? `HTTP ${status}`;
    const message = tags(text, 'Message')[0];
    const full = code === 'QuotaExceeded' || code === 'XMinioStorageFull' || status === 507;
    const words = `${this.where} refused: ${code}${message ? ` (${message.slice(0, 200)})` : ''}${hint(code, status)}`;
    // The answer to a HEAD request has no body, and so no code.
    if (code === 'AccessDenied' || code === 'HTTP 403') return new AccessDeniedError(words);
    return new BackupError(full ? 'DestinationFull' : 'DestinationRefused', words);
  }
}

function hint(code: string, status: number): string {
  if (code === 'NoSuchBucket') return '; make the bucket, it is not made here';
  if (['InvalidAccessKeyId', 'SignatureDoesNotMatch', 'AccessDenied'].includes(code) || status === 403)
    return '; check the keys accessKeyId and secretAccessKey of the Secret, and what that user may do';
  return '';
}

/** Contents of all elements with this name; entities of XML are resolved. */
function tags(xml: string, name: string): string[] {
  return [...xml.matchAll(new RegExp(`<${name}>([^<]*)</${name}>`, 'g'))].map(([, text]) =>
    text!
      .replaceAll('&lt;', '<')
      .replaceAll('&gt;', '>')
      .replaceAll('&quot;', '"')
      .replaceAll('&#34;', '"')
      .replaceAll('&amp;', '&'),
  );
}
