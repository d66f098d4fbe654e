using System.IO.Pipelines;
using Google.Protobuf;
using Predastore.Actors.Lifecycle;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Simulation.Tests.Raft;

namespace Predastore.Simulation.Tests.Store.Recovery;

/// <summary>Uses a plain bucket, one with a lifecycle rule and one with a default retention.</summary>
internal sealed class RecoveryClient(RecoverySimulation store, SimRandom random)
{
    private const string Plain = "plain", Expiring = "expiring", Locked = "locked";
    private const uint Days = 20;

    // Right clocks differ a little, and lifecycle days end at midnight.
    private const long AgeMsMin = (Days - 1) * TimeSpan.MillisecondsPerDay, AgeMsMax = (Days + 2) * TimeSpan.MillisecondsPerDay;

    private static readonly string[] Buckets = [Plain, Expiring, Locked];

    private static readonly KnownLimit ClockAhead = new("retention-by-wrong-clock");

    private readonly Bodies _bodies = new();
    private int _puts;

    /// <summary>True while the lifecycle rule has work left.</summary>
    public bool HasExpiredObjects => store.Peek(new Query { ListVersions = new() { Bucket = Expiring, Limit = 1000 } })
        .Entries.Any(entry => entry.Version.ModifiedMs + AgeMsMax < store.TrueTimeMs);

    public void CreateBuckets()
    {
        foreach (string bucket in Buckets)
            store.Execute(new() { CreateBucket = new() { Name = bucket, Owner = "o", ObjectLock = bucket == Locked } });
        ByteString rules =
            new LifecycleRules { Rules = { new LifecycleRule { Enabled = true, ExpireDays = Days } } }.ToByteString();
        store.Execute(new() { UpdateBucket = new() { Name = Expiring, PutDocuments = { [LifecycleOf.RulesDocument] = rules } } });
        var retention = new DefaultRetention { Mode = LockMode.LockCompliance, Days = Days };
        store.Execute(new() { UpdateBucket = new() { Name = Locked, SetDefaultRetention = true, DefaultRetention = retention } });
    }

    public Task OperateAsync(SimProcess gate)
        => store.Ledger.Known.Count > 0 && random.Chance(300)
            ? DeleteAsync(gate, random.Pick(store.Ledger.Known))
            : PutAsync(gate);

    public async Task PutAsync(SimProcess gate)
    {
        // Locked versions share two keys, because the date of a version depends on the previous one.
        string bucket = Buckets[++_puts % Buckets.Length], key = $"k{(bucket == Locked ? _puts % 2 : _puts)}";
        long startMs = store.TrueTimeMs;
        string etag = _bodies.MakePart(2_000 + random.Next(store.Settings.BytesMax), out byte[] body);
        BucketRow row =
            (await gate.Store.QueryAsync(new() { GetBucket = new() { Name = bucket } }, CancellationToken.None)).Bucket;
        using var content = new MemoryStream(body);
        await using IStagedObject staged = await gate.Store.StageAsync(row, content, body.Length, CancellationToken.None);
        var version = new VersionRow { Key = key, Etag = etag, Owner = "o", Attributes = new Attributes() };
        long clockMs = gate.Time.GetUtcNow().ToUnixTimeMilliseconds();
        CommandResult result = await gate.Store.PutAsync(
            staged, new PutVersion { Bucket = bucket, BucketId = row.Id, Version = version }, CancellationToken.None);
        if (!gate.Acts || result.Code != ResultCode.ResultOk)
            return;
        AcknowledgedWrite write = store.Ledger.Acknowledge(bucket, result.Version, startMs);
        if (bucket == Expiring)
            write.KeepUntilMs = startMs + AgeMsMin;
        if (bucket != Locked)
            return;

        // Only the clock of this very request may lengthen its retention.
        long untilMs = result.Version.Retention.UntilMs;
        InvariantException.Check(
            untilMs >= startMs + AgeMsMin && (untilMs <= startMs + AgeMsMax || ClockAhead.Allows(untilMs <= clockMs + AgeMsMax)),
            $"{write} is locked for {(untilMs - startMs) / TimeSpan.MillisecondsPerDay} days instead of {Days}");
    }

    public async Task ReadAsync(SimProcess gate, AcknowledgedWrite write)
    {
        await using IObjectReader reader = await gate.Store.OpenAsync(write.Request, CancellationToken.None);
        InvariantException.Check(reader.Version.Code == ResultCode.ResultOk, $"the metadata has lost {write}");
        byte[] body = _bodies.Of(write.Version.Etag);
        using var read = new MemoryStream();
        PipeWriter writer = PipeWriter.Create(read);
        await reader.StartAsync(0, body.Length, CancellationToken.None);
        await reader.CopyToAsync(writer, CancellationToken.None);
        await writer.CompleteAsync();
        InvariantException.Check(body.AsSpan().SequenceEqual(read.ToArray()), $"{write} reads wrong bytes");
    }

    // The client also tries to delete locked versions. That does not give them up before their retention has ended.
    private static async Task DeleteAsync(SimProcess gate, AcknowledgedWrite write)
    {
        write.KeepUntilMs = Math.Min(write.KeepUntilMs, write.Bucket == Locked ? write.WrittenMs + AgeMsMin : 0);
        var item = new DeleteItem { Key = write.Version.Key, VersionId = write.Request.VersionId };
        var delete = new DeleteVersions { Bucket = write.Bucket, Items = { item } };
        await gate.Store.ExecuteAsync(new Command { DeleteVersions = delete }, CancellationToken.None);
    }
}
