import type { Dispatcher } from 'undici';
import type { Meter, Reading } from './answer-budget.ts';

const HEADERS = ['content-type', 'application/json'];

export interface PostAnswer {
  readonly status: number;
  readonly text: string;
}

/**
 * Posts JSON and collects the answer. It uses `dispatch`, because `request` builds a stream and an async resource for each answer.
 * @throws RpcError when `meter` refuses the answer, with the rest unread; undici's error when there is no whole answer
 */
export function postJson(dispatcher: Dispatcher, path: string, body: string, meter: Meter): Promise<PostAnswer> {
  return new Promise((resolve, reject) => {
    let chunks: Buffer[] = [];
    let reading: Reading | undefined;
    let status = 0;
    dispatcher.dispatch(
      { method: 'POST', path, headers: HEADERS, body },
      {
        onRequestStart: () => undefined,
        onResponseStart: (_, statusCode) => {
          status = statusCode;
        },
        onResponseData: (controller, chunk) => {
          reading ??= meter((error) => controller.abort(error));
          const refusal = reading.add(chunk.length);
          if (refusal === undefined) chunks.push(chunk);
          else controller.abort(refusal);
        },
        onResponseEnd: () => {
          reading?.end(true);
          resolve({ status, text: (chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks)).toString() });
          chunks = [];
        },
        onResponseError: (_, error) => {
          reading?.end(false);
          chunks = [];
          reject(error);
        },
      },
    );
  });
}
