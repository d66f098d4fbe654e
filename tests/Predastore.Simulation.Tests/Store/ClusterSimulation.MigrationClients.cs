using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Simulation.Tests.Raft;
using Predastore.Testing.Linearizability;

namespace Predastore.Simulation.Tests.Store;

/// <content>
/// Clients of the buckets being migrated. Before the cutover they read here what others write to the source; after it they also
/// write here. One history holds both.
/// </content>
internal sealed partial class ClusterSimulation
{
    // Old versions that a client has tried to delete; true once that was acknowledged.
    private readonly Dictionary<string, bool> _deletedIds = [];
    private int _merges;

    private Task MovedOperationAsync(SimProcess gate)
    {
        Done = (Done.Definite, Done.All + 1);
        IObjectStore store = MoverOf(gate).Store;
        string bucket = _moveRandom.Pick(MovedBuckets), key = _moveRandom.Pick(MovedKeys(bucket));
        if (key == HiddenKey && _sparesHiddenKey)
            return Task.CompletedTask;
        SourceEntry[] versions = [.. Migrated.Of(Locked, key)];
        SourceEntry? some = versions.Length > 0 ? _moveRandom.Pick(versions) : null;
        return (_isCut ? _moveRandom.Next(100) : 0) switch
        {
            < 25 => GetMovedAsync(gate, store, bucket, key),
            < 35 => PutMovedAsync(gate, store, bucket, key, null),
            < 42 => PutMovedAsync(gate, store, bucket, key, new Preconditions { IfNoneMatchAny = true }),
            < 50 when Migrated.Of(bucket, key) is [{ Listed.DeleteMarker: false } current, ..]
                => PutMovedAsync(gate, store, bucket, key, new Preconditions { IfMatch = { current.Listed.Etag } }),
            < 62 => RecordAsync(
                gate, NameOf(bucket, key), Clock.Now, KeyAction.Delete, null, null, false,
                cancel => DeleteMovedAsync(store, bucket, key, "", cancel)),
            < 72 => ListMovedAsync(gate, store, bucket),
            < 86 when some is not null && some != versions[0] => DeleteByIdAsync(gate, store, some),
            _ when some is { Listed.DeleteMarker: false } => GetByIdAsync(gate, store, some),
            _ => Task.CompletedTask,
        };
    }

    private async Task GetMovedAsync(SimProcess gate, IObjectStore store, string bucket, string key)
    {
        long start = Clock.Now;
        await using IObjectReader reader = await store.OpenAsync(
            new GetVersion { Bucket = bucket, Key = key }, CancellationToken.None);
        InvariantException.Check(
            reader.Version.Code is ResultCode.ResultOk or ResultCode.ResultNoSuchKey, $"a read answered {reader.Version.Code}");
        string? etag = reader.Version.Code == ResultCode.ResultOk ? reader.Version.Version.Etag : null;
        if (Answered(gate))
            History.Add(NameOf(bucket, key), start, Clock.Now, new KeyOperation(KeyAction.Read, KeyOutcome.Done, etag));
        if (etag is not null)
            await CheckRangeAsync(reader, etag, 0, _bodies.Of(etag).Length);
    }

    private async Task GetByIdAsync(SimProcess gate, IObjectStore store, SourceEntry entry)
    {
        bool wasDeleted = _deletedIds.GetValueOrDefault(entry.Listed.Id);
        var query = new GetVersion { Bucket = Locked, Key = entry.Listed.Key, VersionId = entry.Listed.Id };
        await using IObjectReader reader = await store.OpenAsync(query, CancellationToken.None);
        if (!gate.Acts)
            return;
        bool isThere = reader.Version.Code == ResultCode.ResultOk;
        InvariantException.Check(
            isThere ? !wasDeleted : _deletedIds.ContainsKey(entry.Listed.Id), $"{entry.Listed} answered {reader.Version.Code}");
        if (!isThere)
            return;
        CheckSame(reader.Version.Version, entry);
        await CheckRangeAsync(reader, entry.Listed.Etag, 0, entry.Body.Length);
    }

    private async Task PutMovedAsync(SimProcess gate, IObjectStore store, string bucket, string key, Preconditions? wanted)
    {
        long start = Clock.Now;
        string etag = _bodies.MakePart(64 + _moveRandom.Next(8000), out byte[] body);
        BucketRow row = await BucketAsync(gate, bucket);
        await using IStagedObject staged = await store.StageAsync(
            row, new MemoryStream(body), body.Length, CancellationToken.None);
        var put = new PutVersion { Bucket = bucket, BucketId = row.Id, Version = Version(key, etag), Preconditions = wanted };
        await RecordAsync(
            gate, NameOf(bucket, key), start, KeyAction.Write, etag, wanted?.IfMatch.FirstOrDefault(),
                wanted?.IfNoneMatchAny == true,
            cancel => store.PutAsync(staged, put, cancel));
    }

    private static Task<CommandResult> DeleteMovedAsync(
        IObjectStore store, string bucket, string key, string id, CancellationToken cancel)
    {
        var delete = new DeleteVersions { Bucket = bucket, Items = { new DeleteItem { Key = key, VersionId = id } } };
        return store.ExecuteAsync(new Command { DeleteVersions = delete }, cancel);
    }

    private async Task DeleteByIdAsync(SimProcess gate, IObjectStore store, SourceEntry entry)
    {
        bool isHeld = entry.Headers.LegalHold;
        if (!isHeld)
            _deletedIds.TryAdd(entry.Listed.Id, false);
        CommandResult result = await DeleteMovedAsync(store, Locked, entry.Listed.Key, entry.Listed.Id, CancellationToken.None);
        if (!gate.Acts || result.Code != ResultCode.ResultOk)
            return;
        ResultCode code = result.Deletes[0].Code;
        InvariantException.Check(
            code == (isHeld ? ResultCode.ResultObjectLocked : ResultCode.ResultOk), $"deleting {entry.Listed} answered {code}");
        if (!isHeld)
            _deletedIds[entry.Listed.Id] = true;
    }

    // By folders, as a file browser does.
    private async Task ListMovedAsync(SimProcess gate, IObjectStore store, string bucket)
    {
        long start = Clock.Now;
        List<string> seen = [];
        Queue<string> prefixes = new([""]);
        while (prefixes.TryDequeue(out string? prefix))
        {
            var list = new ListVersions { Bucket = bucket, Prefix = prefix, Delimiter = "/", Limit = 2 };
            for (QueryResult? page = null; page is null or { Truncated: true }; list.After = page.NextAfter)
            {
                page = await store.QueryAsync(new Query { ListVersions = list.Clone() }, CancellationToken.None);
                seen.AddRange(
                    page.Entries.Where(entry => entry.Version is not null).Select(entry => $"{bucket}/{entry.Version.Key}"));
                foreach (ListEntry group in page.Entries.Where(entry => entry.Version is null))
                    prefixes.Enqueue(group.CommonPrefix);
            }
        }

        if (Answered(gate))
            History.AddListing($"{bucket}/", start, Clock.Now, seen);
    }

    // A version comes from a cluster whose clock is ahead. What is written here afterwards must still lie above it.
    private async Task MergeAsync(SimProcess gate)
    {
        bool hasRules = gate.Store.FeatureLevel >= Feature.VersionRules, isForged = ++_merges % 3 == 0 && hasRules;
        TimeSpan ahead = hasRules ? TimeSpan.FromMinutes(isForged ? 1e7 : 10) : TimeSpan.FromHours(_merges);
        Position stamp = Stamp.Written(Stamp.TicksOf((gate.Time.GetUtcNow() + ahead).ToUnixTimeMilliseconds()), origin: 7);
        var merged = new VersionRow { Key = "merged", Position = stamp, IsNull = true, ModifiedMs = 1 };
        var merge = new Command { PutVersion = new PutVersion { Bucket = Buckets[1], Version = merged, Merge = true } };
        if ((await gate.Store.ExecuteAsync(merge, CancellationToken.None)).Code != ResultCode.ResultOk)
            return;
        InvariantException.Check(!isForged, $"the version {stamp} was merged, although it is years ahead");
        var put = new Command { PutVersion = new PutVersion { Bucket = Buckets[1], Version = Version("merged", "") } };
        if (await gate.Store.ExecuteAsync(put, CancellationToken.None) is { Code: ResultCode.ResultOk, Version: var written })
            InvariantException.Check(
                Stamp.IsBelow(stamp, written.Position), $"a write lies below the version {stamp} that was merged before");
    }
}
