// Sends signed requests, and turns every refusal into a StoreError with the server's words.
import { sign } from './signing.js';
import { of, parseXml } from './xml.js';

const SILENCE_MS = 90_000;
const TRIES = 5;

/** The URL of the console. A proxy may serve it below a path, which it removes, so that path is not signed. */
export const home = new URL('.', location.href).href;

/** Who is signed in (keys, usesBuckets, and the fields of ConsoleCaller), and where (region, endpoint, hasCa). */
export const session = {};

export class StoreError extends Error {
  constructor(status, code, message, request) {
    super(message || `The server returned status ${status}.`);
    Object.assign(this, { status, code, request });
  }
}

export async function fetchSettings() {
  return (await exchange('GET', { url: '/_/console/settings.json', headers: {} }, {})).json();
}

/** Sends a POST that nobody signs: the steps of a sign-in. */
export const postUnsigned = (url, type, body) => exchange('POST', { url, headers: { 'content-type': type } }, { body });

/**
 * Options: query, headers, body, service, signal; progress gets the bytes sent so far; asBlob keeps the answer as bytes.
 * Returns { status, body, header(name), headers(), json() }.
 */
export const send = async (method, path, options = {}) => exchange(method, await sign(session, method, path, options), options);

/** As send, and returns the root element of the answer. */
export async function ask(method, path, options) {
  const answer = await send(method, path, options);
  const root = parseXml(answer.body);
  // A long copy begins with status 200, and can fail afterwards.
  if (root.localName === 'Error') throw await errorOf(answer);
  return root;
}

export const admin = (action, question, signal) => post(`/_/admin/${action}`, question, signal);
export const consoleAsk = (name, question) => post(`/_/console/ask/${name}`, question);

/** Repeats work after errors of the server or the line. A refusal is final. */
export async function retried(work) {
  for (let tried = 1; ; tried++) {
    try {
      return await work();
    } catch (error) {
      if (tried === TRIES || !(error.status === 0 || error.status >= 500 || error.code === 'RequestTimeout')) throw error;
      await new Promise(resolve => setTimeout(resolve, 250 * 2 ** tried));
    }
  }
}

async function post(path, question = {}, signal) {
  return (await send('POST', path, { body: JSON.stringify(question), headers: { 'content-type': 'application/json' }, signal })).json();
}

// Uses XMLHttpRequest, because fetch does not report the progress of an upload.
async function exchange(method, { url, headers }, { body, signal, progress, asBlob }) {
  signal?.throwIfAborted();
  const request = new XMLHttpRequest();
  const abort = () => request.abort();
  let silence;
  const heard = () => {
    clearTimeout(silence);
    silence = setTimeout(abort, SILENCE_MS);
  };
  request.open(method, home + url.slice(1));
  request.responseType = asBlob ? 'blob' : 'text';
  for (const [name, value] of Object.entries(headers)) request.setRequestHeader(name, value);
  request.onprogress = heard;
  request.upload.onprogress = event => {
    heard();
    progress?.(event.loaded);
  };
  signal?.addEventListener('abort', abort);
  heard();
  await new Promise(resolve => {
    request.onloadend = resolve;
    request.send(body);
  });
  clearTimeout(silence);
  signal?.removeEventListener('abort', abort);
  signal?.throwIfAborted();
  if (request.status === 0) throw new StoreError(0, '', 'The server does not respond. Check the connection, and that the node is running.');
  const answer = {
    status: request.status,
    body: request.response,
    header: name => request.getResponseHeader(name),
    headers: () => request.getAllResponseHeaders().trim().split('\r\n').map(line => line.split(/: ?(.*)/, 2)),
    json: () => JSON.parse(request.response),
  };
  if (answer.status >= 300) throw await errorOf(answer);
  return answer;
}

async function errorOf({ status, body, header }) {
  const text = body instanceof Blob ? await body.text() : body ?? '';
  const request = header('x-amz-request-id');
  try {
    if (text.startsWith('{')) return new StoreError(status, JSON.parse(text).error, JSON.parse(text).message, request);
    const root = parseXml(text);
    return new StoreError(status, of(root, 'Code'), of(root, 'Message'), request);
  } catch {
    // A proxy answers in a form of its own.
    return new StoreError(status, '', '', request);
  }
}
