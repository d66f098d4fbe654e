using System.Security.Cryptography;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;

namespace Predastore.Simulation.Tests.Replication;

/// <summary>
/// The clients and the lifecycle of one cluster. Each call is one request, at some moment between the steps of a stream.
/// </summary>
internal sealed class SimClient(ReplicationWorld world, SimCluster cluster)
{
    public const int PartNumberMax = 5;
    public const string Owner = "owner";

    private static readonly EventOrigin Lifecycle = new() { Cause = EventCause.Lifecycle };

    public static Pair Tag(string value) => new() { Name = "t", Value = value };

    public string AnyKey() => $"{"ab"[world.Random.Next(2)]}/{world.Random.Next(world.Settings.Keys / 2)}";

    public void Work(BucketRow bucket)
    {
        string key = AnyKey();
        int draw = world.Random.Next(100);
        if (draw < 28)
            Put(bucket, key);
        else if (draw < 35)
            Upload(bucket, key);
        else if (draw < 45)
            Delete(bucket, new DeleteItem { Key = key });
        else if (AnyVersion(bucket) is not { } row)
            return;
        else if (draw < 68)
            Delete(bucket, ForEver(row));
        else
            Update(bucket, row);
    }

    /// <summary>Expires a current version, or removes an older one or a lone marker, whatever its age.</summary>
    public void Expire(BucketRow bucket)
    {
        if (AnyVersion(bucket) is not { } row)
            return;
        bool isCurrent = cluster.Rows.Newest(bucket, row.Key)!.Position.Equals(row.Position);
        if (isCurrent && row.DeleteMarker && cluster.Ledger.Live(bucket).Count(other => other.Row.Key == row.Key) > 1)
            return;
        var item = new DeleteItem { Key = row.Key, VersionId = isCurrent && !row.DeleteMarker ? "" : VersionId.Format(row) };
        var delete = new DeleteVersions { Bucket = bucket.Name, Owner = Owner, Items = { item }, Origin = Lifecycle };
        cluster.Apply(new Command { DeleteVersions = delete }, Cause.Lifecycle);
    }

    /// <summary>Deletes a bucket with all that is in it, unless a lock keeps something.</summary>
    public void Remove(BucketRow bucket)
    {
        var delete = new DeleteVersions { Bucket = bucket.Name, BypassGovernance = true };
        delete.Items.Add(cluster.Ledger.Live(bucket).Select(live => ForEver(live.Row)));
        cluster.Apply(new Command { DeleteVersions = delete });
        cluster.Apply(new Command { DeleteBucket = new DeleteBucket { Name = bucket.Name } });
    }

    public void Make(string name, Versioning versioning, bool locks)
    {
        var key = new WrappedKey { KeyVersion = 1, Blob = cluster.Bytes.Key };
        cluster.Apply(
            new Command { CreateBucket = new CreateBucket { Name = name, Owner = Owner, ObjectLock = locks, Key = key } });
        if (versioning != Versioning.Off && !locks)
            Set(name, versioning);
    }

    public void Set(string bucket, Versioning versioning)
        => cluster.Apply(new Command { UpdateBucket = new UpdateBucket { Name = bucket, Versioning = versioning } });

    private static DeleteItem ForEver(VersionRow row) => new() { Key = row.Key, VersionId = VersionId.Format(row) };

    private static string EtagOf(byte[] body)
        => Convert.ToHexStringLower(SHA256.HashData(body.AsSpan(0, Math.Min(body.Length, 64))), 0, 16);

    private static Checksum ChecksumOf(byte[] body)
    {
        using var hash = new ChecksumHash(ChecksumAlgorithm.ChecksumCrc32C);
        hash.Append(body);
        return new Checksum { Algorithm = hash.Algorithm, Value = ByteString.CopyFrom(hash.Finish()) };
    }

    // Mostly a version that has just changed: that is the one which a stream is sending.
    private VersionRow? AnyVersion(BucketRow bucket)
    {
        List<SlotState> live = cluster.Ledger.Live(bucket);
        if (live.Count == 0)
            return null;
        return (world.Random.Chance(500) ? live.MaxBy(state => state.Index)! : world.Random.Pick(live)).Row;
    }

    private byte[] Body(bool mayBeEmpty)
    {
        int draw = world.Random.Next(100);
        int size = draw < 96 ? 20 + world.Random.Next(40) : ReplicationLimits.SmallBytesMax + 100;
        byte[] body = new byte[draw < 5 && mayBeEmpty ? 0 : size];
        BitConverter.TryWriteBytes(body, world.Random.Next());
        return body;
    }

    private ByteString Salt() => ByteString.CopyFrom([.. BitConverter.GetBytes(world.Random.Next()), .. new byte[8]]);

    private VersionRow Draft(BucketRow bucket, string key) => new()
    {
        Key = key,
        Owner = Owner,
        Attributes = new Attributes { ContentType = $"type/{world.Random.Next(10)}" },
        Tags = { Tags() },
        LegalHold = bucket.ObjectLock && world.Random.Chance(150),
        Retention = bucket.ObjectLock && world.Random.Chance(300) ? Retention() : null,
        InnerSeal = world.Random.Chance(100)
            ? new InnerSeal { Kind = InnerSealKind.InnerSealKms, Key = cluster.Bytes.SealKey, KeyId = "k", Salt = Salt() }
            : null,
    };

    private Pair[] Tags() => world.Random.Chance(300) ? [] : [Tag(world.Random.Pick(["x", "x", "y", "z"]))];

    private Retention Retention() => new()
    {
        Mode = world.Random.Pick([LockMode.LockGovernance, LockMode.LockGovernance, LockMode.LockCompliance]),
        UntilMs = cluster.Nodes[0].NowMs + 100 + world.Random.Next(world.Random.Pick([3_000, 30_000, 3_000_000])),
    };

    private void Put(BucketRow bucket, string key)
    {
        VersionRow row = Draft(bucket, key);
        byte[] body = Body(mayBeEmpty: row.InnerSeal is null);
        (row.Etag, row.Checksum) = (EtagOf(body), ChecksumOf(body));
        cluster.Apply(cluster.Bytes.With(new PutVersion { Bucket = bucket.Name, Version = row }, bucket, body));
    }

    private void Upload(BucketRow bucket, string key)
    {
        VersionRow row = Draft(bucket, key);
        var upload = new UploadRow
        {
            Key = key,
            Owner = Owner,
            Attributes = row.Attributes,
            Tags = { row.Tags },
            LegalHold = row.LegalHold,
            Retention = row.Retention,
            InnerSeal = row.InnerSeal,
            ChecksumAlgorithm = ChecksumAlgorithm.ChecksumCrc32C,
            ChecksumType = ChecksumType.ChecksumComposite,
        };
        ByteString id = cluster.Apply(new Command { CreateUpload = new CreateUpload { Bucket = bucket.Name, Upload = upload } })
            .UploadId;
        var complete = new CompleteUpload { Bucket = bucket.Name, Key = key, UploadId = id };
        for (int number = 1 + world.Random.Next(2); number <= PartNumberMax && !id.IsEmpty; number += 1 + world.Random.Next(4))
        {
            byte[] body = Body(mayBeEmpty: false);
            var part = new PartRow { Number = (uint)number, Etag = EtagOf(body), Checksum = ChecksumOf(body) };
            part.InnerSalt = row.InnerSeal is null ? ByteString.Empty : Salt();
            complete.Parts.Add(new CompletePart { Number = part.Number, Etag = part.Etag });
            cluster.Apply(
                cluster.Bytes.With(new PutPart { Bucket = bucket.Name, Key = key, UploadId = id, Part = part }, bucket, body));
        }

        cluster.Apply(new Command { CompleteUpload = complete });
    }

    private void Delete(BucketRow bucket, DeleteItem item) => cluster.Apply(new Command
    {
        DeleteVersions =
            new() { Bucket = bucket.Name, Owner = Owner, Items = { item }, BypassGovernance = world.Random.Chance(400) },
    });

    private void Update(BucketRow bucket, VersionRow row)
    {
        var update = new UpdateVersion
        {
            Bucket = bucket.Name,
            Key = row.Key,
            VersionId = VersionId.Format(row),
            BypassGovernance = world.Random.Chance(500),
        };
        switch (world.Random.Next(bucket.ObjectLock ? 9 : 3))
        {
            case 0 or 1:
                update.SetTags = true;
                update.Tags.Add(Tags());
                break;
            case 2:
                update.Acl = world.Random.Pick(["", "public-read", "authenticated-read"]);
                break;
            case 3 or 4 or 5:
                update.LegalHold = !row.LegalHold;
                break;
            default:
                update.SetRetention = world.Random.Chance(200) ? new Retention() : Retention();
                break;
        }

        cluster.Apply(new Command { UpdateVersion = update });
    }
}
