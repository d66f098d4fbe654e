using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Identity;
using Predastore.Http.Protocol;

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

    private readonly ConcurrentDictionary<(RateOf, string), Rate> _rates = new();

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
        if (!_rates.TryGetValue((kind, id), out Rate? rate))
        {
            if (_rates.Count >= RatesMax)
                RemoveIdle();
            rate = _rates.GetOrAdd((kind, id), static (_, clock) => new Rate(clock), time);
        }

        // A website can open several objects for one request.
        if (record?.Rates.Contains(rate) == true)
            return;
        if (!rate.TryBegin(limits, Math.Max(1, nodes())))
        {
            record?.IsLimited = true;
            throw S3Error.SlowDown.Because($"The {kind.ToString().ToLowerInvariant()} {name} is over its limit. Send the request again in a second, and fewer at once.");
        }

        record?.Limit(rate);
    }

    private void RemoveIdle()
    {
        foreach (((RateOf, string) id, Rate rate) in _rates)
        {
            if (rate.IsIdle)
                _rates.TryRemove(id, out _);
        }

        // If that was not worth it, all begin again, each with the burst of one second.
        if (_rates.Count >= RatesMax / 2)
            _rates.Clear();
    }
}
