using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Identity;
using Predastore.Http.Protocol;
using Predastore.Shards.Caching;

namespace Predastore.Http.Requests;

/// <summary>
/// Holds requests to the limits of their user, account and bucket. A limit is one of the cluster: each node that serves has an equal share.
/// Thread-safe.
/// </summary>
/// <param name="identities">Accounts and their limits.</param>
/// <param name="nodes">Number of nodes that serve.</param>
/// <param name="time">The clock.</param>
public sealed class RequestRates(Identities identities, Func<int> nodes, TimeProvider time)
{
    private enum RateOf
    {
        User,
        Account,
        Bucket,
    }

    private const int RatesMax = 10_000;

    private readonly BoundedCache<(RateOf, string), Rate> _rates = new(RatesMax);

    /// <summary>Takes a request of whoever signed it.</summary>
    /// <exception cref="S3Exception">SlowDown.</exception>
    public void Require(HttpContext http, AccessKey? caller)
    {
        if (caller is null)
            return;
        if (caller.Limits is { } ofUser)
            Require(http, RateOf.User, caller.Principal.UniqueId ?? caller.Id, caller.Principal.UserName ?? caller.Id, ofUser);
        if (identities.LimitsOf(caller.Account.Id) is { } ofAccount)
            Require(http, RateOf.Account, caller.Account.Id, caller.Account.Id, ofAccount);
    }

    /// <summary>Takes a request to a bucket.</summary>
    /// <exception cref="S3Exception">SlowDown.</exception>
    public void Require(HttpContext http, BucketRow bucket, RequestLimits? limits)
    {
        if (limits is not null)
            Require(http, RateOf.Bucket, bucket.Name, bucket.Name, limits);
    }

    private void Require(HttpContext http, RateOf kind, string id, string name, RequestLimits limits)
    {
        var record = RequestRecord.Of(http);
        Rate rate = _rates.GetOrAdd((kind, id), static clock => new Rate(clock), time);

        // A website can open several objects for one request.
        if (record?.Rates.Contains(rate) == true)
            return;
        if (!rate.TryBegin(limits, Math.Max(1, nodes())))
        {
            record?.IsLimited = true;
            throw S3Error.SlowDown.Because($"The {kind.ToString().ToLowerInvariant()} {name} has exceeded its rate limit. "
                + "Retry in a second, and reduce your request rate.");
        }

        record?.Limit(rate);
    }
}
