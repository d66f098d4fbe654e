// SHA-256 and HMAC. A browser keeps its own from pages that came over plain HTTP from another machine, so those compute them
// here.

/** @typedef {Uint8Array<ArrayBuffer>} Bytes */

const BLOCK_BYTES = 64;
const PRIMES = Array.from({ length: 310 }, (_, at) => at + 2)
  .filter((number, _, all) => all.every(divisor => divisor >= number || number % divisor !== 0));

/**
 * The first 32 bits after the point of a root, exactly. FIPS 180-4 makes its constants so.
 * @param {number} number
 * @param {bigint} degree
 */
function fractionOf(number, degree) {
  let root = 0n;
  for (let bit = 1n << 40n; bit > 0n; bit >>= 1n) if ((root | bit) ** degree <= BigInt(number) << (32n * degree)) root |= bit;
  return Number(root & 0xffffffffn);
}

const FIRST = PRIMES.slice(0, 8).map(prime => fractionOf(prime, 2n));
const ROUNDS = PRIMES.map(prime => fractionOf(prime, 3n));

/** @type {(word: number, bits: number) => number} */
const turn = (word, bits) => (word >>> bits) | (word << (32 - bits));

/** @type {(first: Bytes, second: Bytes) => Bytes} */
function joined(first, second) {
  const both = new Uint8Array(first.length + second.length);
  both.set(first);
  both.set(second, first.length);
  return both;
}

/** @param {Bytes} bytes */
function ownDigest(bytes) {
  const padding = new Uint8Array(9 + (2 * BLOCK_BYTES - 9 - bytes.length % BLOCK_BYTES) % BLOCK_BYTES);
  padding[0] = 0x80;
  const message = new DataView(joined(bytes, padding).buffer);
  message.setBigUint64(message.byteLength - 8, 8n * BigInt(bytes.length));
  const words = new Int32Array(ROUNDS.length);
  let state = FIRST;
  for (let block = 0; block < message.byteLength; block += BLOCK_BYTES) {
    let [a, b, c, d, e, f, g, h] = state;
    ROUNDS.forEach((constant, at) => {
      const [far, near] = [words[at - 15], words[at - 2]];
      words[at] = at < 16 ? message.getInt32(block + 4 * at) : words[at - 16] + words[at - 7]
        + (turn(far, 7) ^ turn(far, 18) ^ (far >>> 3)) + (turn(near, 17) ^ turn(near, 19) ^ (near >>> 10));
      const first = h + (turn(e, 6) ^ turn(e, 11) ^ turn(e, 25)) + ((e & f) ^ (~e & g)) + constant + words[at];
      const second = (turn(a, 2) ^ turn(a, 13) ^ turn(a, 22)) + ((a & b) ^ (a & c) ^ (b & c));
      [a, b, c, d, e, f, g, h] = [(first + second) | 0, a, b, c, (d + first) | 0, e, f, g];
    });
    state = [a, b, c, d, e, f, g, h].map((word, at) => (word + state[at]) | 0);
  }
  return Uint8Array.from(state.flatMap(word => [word >>> 24, word >>> 16, word >>> 8, word]));
}

/** @type {(text: string) => Bytes} */
export const utf8 = text => new TextEncoder().encode(text);

/** @type {(bytes: Bytes) => string} */
export const hex = bytes => [...bytes].map(byte => byte.toString(16).padStart(2, '0')).join('');

/** @type {(bytes: Bytes) => string} */
export const base64 = bytes => btoa(String.fromCharCode(...bytes));

/** 256 random bits as text. */
export const randomText = () => hex(crypto.getRandomValues(new Uint8Array(32)));

/** @type {(bytes: Bytes) => Promise<Bytes>} */
export const digest = async bytes =>
  (crypto.subtle ? new Uint8Array(await crypto.subtle.digest('SHA-256', bytes)) : ownDigest(bytes));

/** @type {(key: Bytes, text: string) => Promise<Bytes>} */
export async function hmac(key, text) {
  const block = new Uint8Array(BLOCK_BYTES);
  block.set(key.length > BLOCK_BYTES ? await digest(key) : key);
  return digest(joined(block.map(byte => byte ^ 0x5c), await digest(joined(block.map(byte => byte ^ 0x36), utf8(text)))));
}
