// Signature version 4. The secret key never leaves this page.
import { base64, digest, hex, hmac, utf8 } from './hashes.js';

const ALGORITHM = 'AWS4-HMAC-SHA256';
const UNSIGNED = 'UNSIGNED-PAYLOAD';
// By the keys of a session: the key that signs for its latest scope.
const derived = new WeakMap();
const now = () => new Date().toISOString().replace(/[-:]|\.\d+/g, '');
const scopeOf = (time, region, service) => `${time.slice(0, 8)}/${region}/${service}/aws4_request`;

export const sha256 = async text => hex(await digest(utf8(text)));
export const sha256Base64 = async text => base64(await digest(utf8(text)));
export const encode = text => encodeURIComponent(text).replace(/[!'()*]/g, one => '%' + one.charCodeAt(0).toString(16).toUpperCase());

/** Returns the URL and the headers of a signed request to this page's own port. Names of headers are in lower case. */
export async function sign({ keys, region }, method, path, { query = {}, headers = {}, body = '', service = 's3' }) {
  const time = now();
  const scope = scopeOf(time, region, service);
  // A file is not read twice. On HTTPS, TLS protects it on the way.
  const payload = typeof body === 'string' ? await sha256(body) : UNSIGNED;
  const sent = { ...headers, 'x-amz-date': time, 'x-amz-content-sha256': payload, ...(keys.token && { 'x-amz-security-token': keys.token }) };
  const signed = { ...sent, host: location.host };
  const names = Object.keys(signed).sort();
  const line = queryLine(query);
  const lines = names.map(name => `${name}:${signed[name].trim().replace(/ +/g, ' ')}`);
  const value = await signature(keys, time, scope, [method, path, line, ...lines, '', names.join(';'), payload]);
  sent.authorization = `${ALGORITHM} Credential=${keys.id}/${scope}, SignedHeaders=${names.join(';')}, Signature=${value}`;
  return { url: line ? `${path}?${line}` : path, headers: sent };
}

/** Returns a link to the port of S3 that works for everybody, for some seconds. */
export async function presign({ keys, region, endpoint }, path, seconds, query) {
  const { host, origin } = new URL(endpoint);
  const time = now();
  const scope = scopeOf(time, region, 's3');
  const line = queryLine({
    ...query, 'X-Amz-Algorithm': ALGORITHM, 'X-Amz-Credential': `${keys.id}/${scope}`, 'X-Amz-Date': time, 'X-Amz-Expires': seconds,
    'X-Amz-SignedHeaders': 'host', 'X-Amz-Security-Token': keys.token || undefined,
  });
  const value = await signature(keys, time, scope, ['GET', path, line, `host:${host}`, '', 'host', UNSIGNED]);
  return `${origin}${path}?${line}&X-Amz-Signature=${value}`;
}

const queryLine = query => Object.keys(query).filter(name => query[name] !== undefined).sort()
  .map(name => `${encode(name)}=${encode(query[name])}`).join('&');

async function signature(keys, time, scope, request) {
  if (derived.get(keys)?.scope !== scope) derived.set(keys, { scope, key: derive(keys.secret, scope) });
  return hex(await hmac(await derived.get(keys).key, [ALGORITHM, time, scope, await sha256(request.join('\n'))].join('\n')));
}

async function derive(secret, scope) {
  let key = utf8('AWS4' + secret);
  for (const part of scope.split('/')) key = await hmac(key, part);
  return key;
}
