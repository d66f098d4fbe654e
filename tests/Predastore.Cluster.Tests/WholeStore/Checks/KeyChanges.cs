using System.Collections.Immutable;
using Predastore.Cluster.Tests.WholeStore.Client;
using Predastore.Cluster.Tests.WholeStore.Model;
using Predastore.Cluster.Tests.WholeStore.Servers;

namespace Predastore.Cluster.Tests.WholeStore.Checks;

/// <summary>
/// Makes a change in the store and in the model. If its outcome is unknown, each key must show it wholly or not at all. The key
/// is then changed again, as a client would, and from then on the failed change must not take effect.
/// </summary>
internal static class KeyChanges
{
    /// <summary>Sends a request once that adds a version to each key, or with a delete marker deletes it.</summary>
    /// <param name="run">The run.</param>
    /// <param name="bucket">The bucket of the keys.</param>
    /// <param name="request">The request.</param>
    /// <param name="refusals">The statuses of which the model expects one. Empty if only a quota can refuse the request.</param>
    /// <param name="writes">Each key, and what it gets.</param>
    /// <param name="sent">The response, if the request is on its way already.</param>
    /// <param name="freedBytes">Bytes of parts that no longer count against the quota afterwards.</param>
    public static async Task<Response> ChangeAsync(
        this Run run, Bucket bucket, Request request, int[] refusals, (string Key, ObjectVersion Version)[] writes,
        Task<Response>? sent = null, long freedBytes = 0)
    {
        (string Key, ImmutableList<ObjectVersion> Versions)[] after
            = [.. writes.Select(write => (write.Key, bucket.After(bucket[write.Key], write.Version)))];
        long growth = after.Sum(one => run.Model.Bytes(one.Versions) - run.Model.Bytes(bucket[one.Key])) - freedBytes;
        if (run.Model.ExceedsQuota(bucket, growth))
            refusals = [.. refusals, 403];
        Response response = await (sent ?? run.Gateway.TryAsync(request, run.Random));
        if (!response.IsUnknown)
            Finding.Expect(request, response, refusals);
        else if (refusals.Length == 0)
            await RequireWhollyOrNotAsync(run, bucket, after, isAtomic: request.Query.ContainsKey("renameObject"));
        foreach ((string key, ImmutableList<ObjectVersion> versions) in after)
        {
            if (response.IsUnknown && refusals.Length == 0)
                await ResolveAsync(run, bucket, key, [bucket[key], versions]);
            else
                await run.RequireAsync(bucket, key, response.IsSuccess ? versions : bucket[key]);
        }

        return response;
    }

    /// <summary>Requires a key to be in one of these states, and learns what the store has chosen.</summary>
    public static async Task RequireAsync(this Run run, Bucket bucket, string key, params ImmutableList<ObjectVersion>[] states)
    {
        ImmutableList<ObjectVersion> seen = await run.Observer.KeyAsync(bucket.Name, key);
        Finding.Unless(states.Any(state => Observer.Matches(state, seen)), "a key differs from the model", ()
            => $"{bucket.Name}/{Request.Brief(key)} has\n    {Observer.Describe(seen)} instead of\n    "
                + string.Join(" or\n    ", states.Select(Observer.Describe)));
        bucket[key] = seen;
    }

    // The change may still arrive while the keys are read, but only once.
    private static async Task RequireWhollyOrNotAsync(
        Run run, Bucket bucket, (string Key, ImmutableList<ObjectVersion> Versions)[] after, bool isAtomic, bool mayRepeat = true)
    {
        var observer = new Observer(run.Gateway, run.Model) { IsFollowing = mayRepeat };
        List<(bool IsOld, bool IsNew, string Text)> keys = [];
        foreach ((string key, ImmutableList<ObjectVersion> versions) in after)
        {
            ImmutableList<ObjectVersion> seen = await observer.KeyAsync(bucket.Name, key);
            keys.Add((Observer.Matches(bucket[key], seen), Observer.Matches(versions, seen), Observer.Describe(seen)));
        }

        if (isAtomic ? keys.All(key => key.IsOld) || keys.All(key => key.IsNew) : keys.All(key => key.IsOld || key.IsNew))
            return;
        Finding.Unless(mayRepeat, "a failed change took effect in part", () => string.Join('\n', keys));
        await RequireWhollyOrNotAsync(run, bucket, after, isAtomic, mayRepeat: false);
    }

    private static async Task ResolveAsync(Run run, Bucket bucket, string key, List<ImmutableList<ObjectVersion>> states)
    {
        Member host = run.Gateway.Spared();
        bool deletes = bucket.QuotaBytes is not null || run.Site.Trouble.Fault?.Service == Service.ReadsAndDeletes
            || run.Random.Chance(25);
        byte[] body = run.Random.Body(run.Random.Of(10, 10, 200 * Dice.KiB));
        ObjectVersion next = deletes ? ObjectVersion.Marker : new(run.Model.Add(body)) { Encryption = bucket.Encryption };
        Request request = deletes ? new Request("DELETE", bucket.Name, key)
            : new Request("PUT", bucket.Name, key) { Body = body }.With(ObjectVersion.NameHeader, next.Name);
        await run.Gateway.RepeatAsync(deletes ? Service.ReadsAndDeletes : Service.Whole, async () =>
        {
            Response response = await run.Gateway.SendAsync(request, host, Gateway.Retrying);
            run.Log($"then {request}: {Request.Brief($"{response}", 150)}");
            ImmutableList<ObjectVersion>[] changed = [.. states.Select(state => bucket.After(state, next))];
            states = response.IsUnknown ? [.. states.Concat(changed).DistinctBy(Observer.Describe)] : [.. changed];
            if (response.IsUnknown)
                return $"{request} got {response}";
            Finding.Expect(request, response);
            return null;
        });
        await run.RequireAsync(bucket, key, [.. states]);
    }
}
