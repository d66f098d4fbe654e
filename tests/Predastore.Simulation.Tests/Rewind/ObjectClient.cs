using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Simulation.Tests.Replication;
using Predastore.Simulation.Tests.Store;
using static Predastore.Simulation.Tests.Raft.InvariantException;

namespace Predastore.Simulation.Tests.Rewind;

/// <summary>Makes every kind of change to objects. The state machine may refuse any of them.</summary>
internal sealed class ObjectClient(RewindWorld world)
{
    /// <summary>Some are prefixes of others, and one has the byte that the database escapes.</summary>
    public static readonly string[] Keys = ["b/1", "a", "a/1", "b/1/x", "a\0", "b/", "a/2", "ü"];

    public static readonly string[] Prefixes = ["a", "a/", "b/", "b/1", "c"];

    private readonly SimRandom _random = world.Random;
    private readonly string[] _keys = Keys[..world.Random.Pick([2, 4, 8])];

    public string AnyKey => _random.Pick(_keys);

    public void Change(BucketRow bucket, string key)
    {
        int draw = _random.Next(100);
        VersionState[] live = world.Model.Key(bucket.Id, key).Live;
        if (draw < 25)
            Put(bucket, key);
        else if (draw < 30)
            Upload(bucket, key);
        else if (draw < 36)
            Merge(bucket, key);
        else if (draw < 46)
            Delete(bucket, [new DeleteItem { Key = key }]);
        else if (draw < 50)
            Delete(bucket, [AnyItem(), AnyItem(), AnyItem(), AnyItem()]);
        else if (draw < 55)
            world.Apply(new Command { RenameKey = new() { Bucket = bucket.Name, Source = key, Destination = AnyKey } });
        else if (live.Length > 0 && draw < 78)
            Delete(bucket, [.. SomeOf(live).Select(ById)]);
        else if (live.Length > 0)
            Update(bucket, SomeOf(live).First().Row);
    }

    public void Put(BucketRow bucket, string key) => Put(bucket, new PutVersion { Version = Draft(key) });

    /// <summary>Copies what a read has found, from the history or not.</summary>
    public void Copy(QueryResult found, BucketRow target)
    {
        if (found is not { Code: ResultCode.ResultOk, Version: { } from })
            return;
        var source = new CopySource { BucketId = from.BucketId, Key = from.Key, Position = from.Position };
        source.Until = found.Rewind?.Until ?? 0;
        foreach (DataRow data in found.Parts.Select(part => part.Data).Append(found.Data).OfType<DataRow>())
            source.Keys.Add(new RewrappedKey { DataId = data.DataId, Key = new WrappedKey { BucketId = target.Id } });
        var put = new PutVersion { Bucket = target.Name, Source = source, Version = new VersionRow(Draft(AnyKey)) { Etag = "" } };
        bool isLost = world.Rows.IsLost(from);
        CommandResult result = world.Apply(new Command { PutVersion = put });
        Check(!isLost || result.Code != ResultCode.ResultOk, $"The lost {source} was copied");
        bool needsBytes = from.BucketId != target.Id && (from.Inline is not null || found.Parts.Any(part => part.Data is null));
        Check(
            result.Version?.Etag == from.Etag || needsBytes || isLost || result.Code == ResultCode.ResultQuotaExceeded,
            $"A copy of {source} got {result}");
        if (source.Until != 0 && result.Code == ResultCode.ResultOk)
            world.Reached.Add("copy from history");
    }

    public void DeleteAll(BucketRow bucket)
    {
        DeleteItem[] items = [.. world.Model.KeysOf(bucket.Id).SelectMany(key => key.Live).Select(ById)];
        foreach (DeleteItem[] batch in items.Chunk(_random.Pick([1 + (items.Length / 10), 1000])))
            Delete(bucket, batch);
    }

    private static DeleteItem ById(VersionState version)
        => new() { Key = version.Row.Key, VersionId = VersionId.Format(version.Row) };

    private DeleteItem AnyItem() => new() { Key = AnyKey, VersionId = _random.Pick(["", "", VersionId.Null]) };

    private IEnumerable<VersionState> SomeOf(VersionState[] live)
        => live.Skip(_random.Chance(500) ? 0 : _random.Next(live.Length)).Take(1 + _random.Next(4));

    private string Etag() => $"{_random.Next():x16}{world.Index:x16}";

    private byte[] Body()
    {
        byte[] body = new byte[MemoryBytes.InlineBytesMax - 20 + _random.Next(50)];
        BitConverter.TryWriteBytes(body, world.Index);
        return body;
    }

    private string Acl() => _random.Chance(300) ? "public-read" : "";

    private VersionRow Draft(string key) => new()
    {
        Key = key,
        Etag = Etag(),
        Owner = SimClient.Owner,
        Attributes = new Attributes { ContentType = $"type/{world.Index}", Acl = Acl() },
    };

    private void Put(BucketRow bucket, PutVersion put)
    {
        put.Bucket = bucket.Name;
        world.Apply(world.Bytes.With(put, bucket, put.Version.DeleteMarker || _random.Chance(50) ? [] : Body()));
    }

    // A version from a backup keeps its position, which may be below or above all others.
    private void Merge(BucketRow bucket, string key)
    {
        bool isVersioned = bucket.Versioning != Versioning.Off;
        VersionRow row = isVersioned && _random.Chance(200) ? new VersionRow { Key = key, DeleteMarker = true } : Draft(key);
        (row.ModifiedMs, row.IsNull) = (world.NowMs + 10_000 - _random.Next(60_000), !isVersioned || _random.Chance(200));
        row.Position = Stamp.Written(Stamp.TicksOf(row.ModifiedMs), (uint)world.Index);
        Put(bucket, new PutVersion { Version = row, Merge = true });
    }

    private void Upload(BucketRow bucket, string key)
    {
        var upload = new UploadRow { Key = key, Owner = SimClient.Owner, Attributes = Draft(key).Attributes };
        ByteString id = world.Apply(new Command { CreateUpload = new() { Bucket = bucket.Name, Upload = upload } }).UploadId;
        var complete = new CompleteUpload { Bucket = bucket.Name, Key = key, UploadId = id };
        for (uint number = 1; number <= 2; number++)
        {
            var put =
                new PutPart { Bucket = bucket.Name, Key = key, UploadId = id, Part = new() { Number = number, Etag = Etag() } };
            complete.Parts.Add(new CompletePart { Number = number, Etag = put.Part.Etag });
            world.Apply(world.Bytes.With(put, bucket, Body()));
        }

        if (_random.Chance(900))
            world.Apply(new Command { CompleteUpload = complete });
    }

    private void Delete(BucketRow bucket, DeleteItem[] items)
    {
        var delete = new DeleteVersions { Bucket = bucket.Name, Items = { items }, BypassGovernance = _random.Chance(800) };
        delete.Origin = _random.Chance(200) ? new EventOrigin { Cause = EventCause.Lifecycle } : null;
        world.Apply(new Command { DeleteVersions = delete });
    }

    private void Update(BucketRow bucket, VersionRow row)
    {
        var update = new UpdateVersion { Bucket = bucket.Name, Key = row.Key, VersionId = VersionId.Format(row) };
        switch (_random.Next(bucket.ObjectLock ? 6 : 4))
        {
            case 0 or 1:
                update.SetTags = true;
                update.Tags.Add(SimClient.Tag(_random.Pick(["+x", "+y", "+z"])));
                break;
            case 2:
                update.Acl = Acl();
                break;
            case 3:
                update.StorageClass = _random.Pick(["STANDARD_IA", "GLACIER_IR"]);
                break;
            case 4:
                update.LegalHold = _random.Chance(300);
                break;
            default:
                LockMode mode = _random.Pick([LockMode.LockGovernance, LockMode.LockCompliance]);
                update.SetRetention = new Retention { Mode = mode, UntilMs = world.NowMs + _random.Next(30_000) };
                break;
        }

        world.Apply(new Command { UpdateVersion = update });
    }
}
