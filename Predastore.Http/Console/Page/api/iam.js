// Calls of the IAM API.
import { admin, ask, session } from './client.js';
import { may } from './routes.js';
import { all, escapeXml, of, parseXml } from './xml.js';

/** An administrator needs no iam: permission: the admin API has the same actions. */
export async function iam(action, parameters = {}) {
  if (!session.isAdmin && may(`identity ${action}`)) {
    const route = /^(Get|List)/.test(action) ? 'identity/read' : 'identity/change';
    return parseXml(xmlOf('Result', (await admin(route, { account: session.account, action, parameters })).result));
  }
  const body = new URLSearchParams({ Action: action, Version: '2010-05-08', ...parameters }).toString();
  return ask('POST', '/', { body, service: 'iam', headers: { 'content-type': 'application/x-www-form-urlencoded' } });
}

/** All members of a list, from all of its pages. A member is a text, or an object with the texts of its elements. */
export async function iamList(action, list, parameters = {}) {
  const found = [];
  let Marker;
  do {
    const page = await iam(action, { ...parameters, ...(Marker && { Marker }) });
    found.push(...all(page, `${list} > member`).map(valueOf));
    Marker = of(page, 'IsTruncated') === 'true' && of(page, 'Marker');
  } while (Marker);
  return found;
}

// The result of the admin API, as the IAM API would have sent it.
function xmlOf(name, value) {
  const content = typeof value === 'string'
    ? escapeXml(name.endsWith('Document') ? encodeURIComponent(value) : value)
    : Object.entries(value).map(([key, child]) => xmlOf(Array.isArray(value) ? 'member' : key, child)).join('');
  return `<${name}>${content}</${name}>`;
}

const valueOf = ({ children, textContent }) => (children.length
  ? Object.fromEntries([...children].map(child => [child.localName, child.textContent]))
  : textContent);
