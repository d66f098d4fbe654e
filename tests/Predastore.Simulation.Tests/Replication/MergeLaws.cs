using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Simulation.Tests.Raft;

namespace Predastore.Simulation.Tests.Replication;

/// <summary>Any order and any repeats of a set of offers give the same rows.</summary>
internal static class MergeLaws
{
    private const string Bucket = "photos";
    private const string KeyId = ReplicationKeyRow.IdPrefix + "00000000000000000001";

    /// <summary>
    /// Clients make some requests. Their offers arrive in the given order, and then all of them in a random one.
    /// </summary>
    /// <exception cref="InvariantException">The target has other rows than the source.</exception>
    public static void Check(ReplicationSettings settings, int requests, int[] order)
    {
        using var world = new ReplicationWorld(settings with { Keys = 2 });
        int kind = world.Random.Next(4);
        using SimCluster source = new(world, "east"), target = new(world, "west");
        var client = new SimClient(world, source);
        foreach (SimClient maker in (SimClient[])[client, new(world, target)])
            maker.Make(Bucket, (Versioning)(kind % 3), locks: kind == 3);
        target.Must(new Command
        {
            PutLinkKey = new ReplicationKeyRow { Id = KeyId, Name = "east", Buckets = { Bucket }, Deletes = true },
        });
        ulong stream = Link(source);
        List<LinkOffer> offers = [];
        for (int i = 0; i < requests; i++)
        {
            world.Leap(100);
            client.Work(source.Rows.Bucket(Bucket)!);
            offers.AddRange(Take(world, source, target, stream));
        }

        // By then no retention holds, so that no deletion has to wait for the clock.
        world.Leap(ReplicationWorld.DayMs);
        IEnumerable<LinkOffer> repeats = order.Where(_ => offers.Count > 0).Select(number => offers[number % offers.Count]);
        foreach (LinkOffer offer in repeats.Concat(offers.OrderBy(_ => world.Random.Next())))
            target.Must(new Command { MergeOffer = offer.Clone() });
        InvariantException.Check(Rows(source) == Rows(target), $"The source has {Rows(source)}, and the target {Rows(target)}");
    }

    private static ulong Link(SimCluster source)
    {
        var allowed = new RemoteAllowance { Account = SimClient.Owner, Pattern = "*" };
        source.Must(
            new Command { PutRemote = new RemoteRow { Name = "west", KeyId = KeyId, Deletes = true, Allows = { allowed } } });
        var stream = new BucketLink
        {
            Remote = "west",
            Target = Bucket,
            Rules = { new ReplicationFilter { Markers = true, Deletes = true } },
        };
        var update = new UpdateBucket { Name = Bucket, Links = new BucketLinks { Items = { stream } } };
        return source.Must(new Command { UpdateBucket = update }).Bucket.Links[0].Id;
    }

    // One offer for each backlog entry. The entries are acknowledged, as if the offers had arrived.
    private static IEnumerable<LinkOffer> Take(ReplicationWorld world, SimCluster source, SimCluster target, ulong stream)
    {
        source.Must(new Command { ChangeLink = new ChangeLink { Link = stream, Take = true } });
        QueryResult page = source.Answer(new Query { ListBacklog = new ListBacklog { Link = stream, Limit = 100 } });
        ReplicationView view = ReplicationView.Of(page, page.Links.Links[0], page.Bucket, world.NowMs);
        foreach (BacklogVersion row in page.Links.Versions)
        {
            var item = new OfferedVersion
            {
                Key = row.Backlog.Key,
                Removed = row.Backlog.Removed,
                Version = Shrunk(
                row.Version, target)
            };
            yield return new LinkOffer { Head = new ReplicationHeader(view.Head) { KeyId = KeyId }, Items = { item } };
            source.Must(new Command { ChangeLink = new ChangeLink { Link = stream, Acknowledged = { view.Acknowledge(row) } } });
        }
    }

    // The laws are about rows. So each version gets bytes that fit into its offer.
    private static VersionRow? Shrunk(VersionRow? version, SimCluster target)
    {
        if (version is not { DeleteMarker: false })
            return version;
        InlineData bytes = target.Bytes.TrySeal(target.Rows.Bucket(Bucket)!, [1])!;
        return new VersionRow(version) { Inline = bytes, Size = 1, Parts = 0, InnerSeal = null };
    }

    private static string Rows(SimCluster cluster) => string.Concat(
        cluster.Answer(new Query { ListVersions = new ListVersions { Bucket = Bucket, AllVersions = true, Limit = 1_000 } })
            .Entries
            .Select(entry => new VersionRow(entry.Version) { BucketId = 0, Replica = false, Local = null })
            .Select(row => new VersionRow(row) { Size = 0, Parts = 0, InnerSeal = null })
            .Select(Brief.Of));
}
