// Asks the server beforehand what it would refuse.
import { consoleAsk, session } from './client.js';
import { may } from './routes.js';

export const s3Arn = (bucket, key) => `arn:aws:s3:::${bucket}${key === undefined ? '' : '/' + key}`;
export const iamArn = name => `arn:aws:iam::${session.account}:${name}`;

/**
 * Returns a function that takes some of these actions. It gives a sentence if one of them is certain to be refused, else "".
 * With isPrefix the question is about all resources whose ARNs begin so.
 */
export async function refusals(actions, resource, isPrefix = false) {
  // Without an answer nothing is locked: the request itself then shows the error.
  const refused = await consoleAsk('refused', { actions, resource, isPrefix }).catch(() => []);
  return (...needed) => {
    const missing = needed.filter(action => refused.includes(action) && !may(action.replace('iam:', 'identity ')));
    return missing.length ? `Your key may not do this. It needs ${missing.join(' and ')}.` : '';
  };
}
