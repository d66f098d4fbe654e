// Settings that connect a bucket to browsers and to other programs. document.js explains the members.
import { session } from '../api/client.js';
import { addAt, all, of, prune, setAt } from '../api/xml.js';

const list = (label, path, more) => ({ label, path, isList: true, ...more });
const EVENTS = ['s3:ObjectCreated:*', 's3:ObjectRemoved:*', 's3:ObjectTagging:*', 's3:ObjectAcl:Put', 's3:LifecycleExpiration:*', 's3:LifecycleTransition'];

export const cors = {
  title: 'CORS', about: 'Controls which web origins may access the bucket.',
  // Without rules, the node's setting cors_origins decides. An older node does not tell it.
  get none() {
    const origins = session.corsOrigins;
    if (!origins) return 'No rules, so the setting cors_origins of the server decides.';
    if (origins.length === 0) return 'No rules, so browsers let no script of another origin read its responses.';
    return `No rules, so pages of ${origins.includes('*') ? 'every origin' : origins.join(', ')} may use it, with a key, a shared link or `
      + 'public access. A rule, or the setting cors_origins of the server, changes that.';
  },
  state: root => (root.children.length > 0 ? 'on' : 'server default'),
  query: 'cors', root: 'CORSConfiguration', right: 'BucketCORS', rule: 'CORSRule', noun: 'rule', removal: 'delete',
  fields: [
    list('Origins', 'AllowedOrigin', { required: true, placeholder: 'https://app.example.com', hint: 'Separate several values with commas.' }),
    list('Methods', 'AllowedMethod', { required: true, initial: 'GET, HEAD' }),
    list('Allowed headers', 'AllowedHeader'),
    list('Exposed headers', 'ExposeHeader'),
    { label: 'Max age (seconds)', path: 'MaxAgeSeconds', type: 'number' },
  ],
};

export const website = {
  title: 'Website', about: 'Serves the bucket as a site. A bucket policy must allow public reads.', none: 'Not served as a website.',
  query: 'website', root: 'WebsiteConfiguration', right: 'BucketWebsite', removal: 'delete', removalRight: 's3:DeleteBucketWebsite', hasMore: true,
  fields: [
    { label: 'Index page', path: 'IndexDocument/Suffix', initial: 'index.html' },
    { label: 'Error page', path: 'ErrorDocument/Key' },
    { label: 'Redirect to host', path: 'RedirectAllRequestsTo/HostName', hint: 'Redirects every request to this host. Leave the index and error pages empty.' },
  ],
};

export const logging = {
  title: 'Access log', about: 'Writes a line for each request into another bucket.', none: 'No log is written.',
  query: 'logging', root: 'BucketLoggingStatus', right: 'BucketLogging', removal: 'empty', hasMore: true,
  fields: [
    { label: 'Target bucket', path: 'LoggingEnabled/TargetBucket', required: true, hint: 'Its policy must allow s3:PutObject for the service logging.s3.amazonaws.com.' },
    { label: 'Prefix', path: 'LoggingEnabled/TargetPrefix' },
  ],
  finish: root => root.querySelector('TargetPrefix') ?? addAt(root, 'LoggingEnabled/TargetPrefix'),
};

/** `targets` are the ARNs to suggest. */
export const notifications = targets => ({
  title: 'Notifications', about: 'Sends an event to a target when objects change.', none: 'No events are sent.',
  query: 'notification', root: 'NotificationConfiguration', right: 'BucketNotification', rule: 'QueueConfiguration', noun: 'rule',
  hasMore: true, alike: ['TopicConfiguration', 'CloudFunctionConfiguration'], quiet: 'FilterRule > Name',
  fields: [
    { label: 'Name', path: 'Id' },
    { label: 'Target', path: 'Queue', required: true, suggestions: targets, initial: targets[0], hint: 'The ARN of a target that an administrator has added under Events.' },
    list('Events', 'Event', { required: true, initial: EVENTS.slice(0, 2).join(', '), hint: `Some of ${EVENTS.join(', ')}.` }),
    keyFilter('Prefix', 'prefix'),
    keyFilter('Suffix', 'suffix'),
  ],
});

function keyFilter(label, name) {
  const filtersOf = rule => all(rule, 'FilterRule').filter(filter => of(filter, 'Name').toLowerCase() === name);
  return {
    label,
    read: rule => filtersOf(rule).flatMap(filter => all(filter, 'Value')),
    write: (rule, texts) => {
      filtersOf(rule).forEach(filter => prune(rule, filter));
      if (texts.length === 0) return;
      const filter = addAt(rule, 'Filter/S3Key/FilterRule');
      setAt(filter, 'Name', [name]);
      setAt(filter, 'Value', texts);
    },
  };
}
