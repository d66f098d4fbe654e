using System.Security.Cryptography;
using Predastore.Actors.Metadata;
using Predastore.Actors.Remotes;
using Predastore.Actors.Replication;
using Predastore.Actors.Replication.S3;

namespace Predastore.Http.Tests.Replication.S3;

/// <summary>One bucket of an S3 store in memory. It gives its own ids, puts each write on top, and keeps its locks.</summary>
internal sealed class ModelS3TargetStore(TimeProvider time) : IS3TargetStore
{
    private const int PageLines = 5;

    private int _ids;

    public S3TargetBucket State { get; set; } = new(HasVersions: true, HasLocks: true, HasTags: true, MayReplicateOnward: false);

    /// <summary>The key under which it stores what is sent for a key.</summary>
    public Func<string, string> StoredKey { get; set; } = key => key;

    /// <summary>False for a proxy that hides the stored key in the response to CreateMultipartUpload.</summary>
    public bool TellsKey { get; set; } = true;

    /// <summary>True if it encrypts a write, or a trial of one.</summary>
    public Func<VersionRow, bool, bool> Encrypts { get; set; }
        = (row, _) => row.InnerSeal is not null || row.Attributes?.SseS3 == true;

    public bool WantsEqualParts { get; set; }

    /// <summary>Whether a precondition holds, given the current ETag or "". By default it ignores them.</summary>
    public Func<string, string, bool> Meets { get; set; } = (_, _) => true;

    /// <summary>True to fail the next write or deletion with 504, and keep it in <see cref="Late"/>.</summary>
    public bool Delays { get; set; }

    public Action? Late { get; private set; }

    /// <summary>Oldest first.</summary>
    public List<Stored> Versions { get; } = [];

    public Dictionary<string, (VersionRow Row, Dictionary<uint, byte[]> Parts)> Uploads { get; } = [];

    public string LastChange { get; private set; } = "";

    public List<string> Calls { get; } = [];

    /// <summary>Runs before each request and after it.</summary>
    public Func<string, Task> Step { get; set; } = _ => Task.CompletedTask;

    /// <summary>Sees the row of each write, and may throw.</summary>
    public Action<VersionRow> Admit { get; set; } = _ => { };

    public static string EtagOf(byte[] bytes) => Convert.ToHexStringLower(MD5.HashData(bytes));

    public static string EtagOfParts(byte[][] parts) => $"{EtagOf([.. parts.SelectMany(MD5.HashData)])}-{parts.Length}";

    public List<Stored> Of(string key) => Versions.FindAll(one => one.Row.Key == key);

    public S3TargetVersion Add(string key, VersionRow row, byte[] bytes, string etag)
    {
        key = StoredKey(key);
        row = new VersionRow(row) { Attributes = new Attributes(row.Attributes ?? new()) { SseS3 = Encrypts(row, false) } };
        string id = State.HasVersions ? $"v{++_ids}" : VersionId.Null;
        Versions.RemoveAll(one => one.Row.Key == key && one.Row.ForeignId == id);
        Versions.Add(new(new VersionRow(row) { Key = key, ForeignId = id, Etag = etag, Size = (ulong)bytes.Length }, bytes));
        LastChange = $"{key} gets {id} {(row.DeleteMarker ? "-" : etag[..Math.Min(4, etag.Length)])}";
        return new(id, etag, row.Attributes.SseS3);
    }

    public Task<S3TargetBucket> BucketAsync(string bucket, CancellationToken cancel) => CallAsync("bucket", () => State);

    public Task<RemotePage> ListAsync(string bucket, string prefix, string after, object? next, CancellationToken cancel)
        => CallAsync("list", () =>
    {
        ListedVersion[] lines = next as ListedVersion[] ??
        [
            .. Versions.Select(one => one.Row).Reverse()
                .Where(row => row.Key.StartsWith(prefix, StringComparison.Ordinal) && KeyRange.Compare(row.Key, after) > 0)
                .OrderBy(row => row.Key, StringComparer.Ordinal)
                .Select(row => ListedVersion.Of(new VersionRow(row) { Position = new Position() })),
        ];
        return new RemotePage([.. lines.Take(PageLines)], lines.Length > PageLines ? lines[PageLines..] : null);
    });

    public Task<VersionRow?> HeadAsync(S3TargetObjectName name, CancellationToken cancel)
        => CallAsync("head", () => Find(name)?.Row.Clone());

    public Task<Stream> ReadAsync(string bucket, VersionRow head, PartRow? part, CancellationToken cancel)
        => CallAsync<Stream>("read", () => new MemoryStream(
            Find(new(bucket, head.Key, head.ForeignId))!.Bytes[(int)(part?.Offset ?? 0)..]));

    public Task<IReadOnlyList<Pair>> TagsAsync(S3TargetObjectName name, CancellationToken cancel)
        => CallAsync<IReadOnlyList<Pair>>("tags", () => [.. Find(name)!.Row.Tags]);

    public Task<S3TargetTrial> TryWriteAsync(
        S3TargetObjectName name, VersionRow row, bool asksEncryption, CancellationToken cancel)
        => CallAsync("try", () =>
    {
        Admit(row);
        return new S3TargetTrial(TellsKey ? StoredKey(name.Key) : name.Key, Encrypts(row, true), true);
    });

    public async Task<S3TargetVersion> PutAsync(
        S3TargetObjectName name, VersionRow row, PartRow whole, Stream body, CancellationToken cancel)
    {
        Admit(row);
        byte[] bytes = await BytesAsync(whole, body);
        return await CallAsync("put", () =>
        {
            RequireCondition(name);
            return Add(name.Key, row, bytes, EtagOf(bytes));
        });
    }

    public Task<string> BeginAsync(S3TargetObjectName name, VersionRow row, CancellationToken cancel) => CallAsync("begin", () =>
    {
        Admit(row);
        Uploads[$"u{++_ids}"] = (row.Clone(), []);
        return $"u{_ids}";
    });

    public Task<IReadOnlyList<PartRow>?> PartsAsync(S3TargetObjectName name, string upload, CancellationToken cancel)
        => CallAsync<IReadOnlyList<PartRow>?>("parts", () => Uploads.GetValueOrDefault(upload).Parts?
            .Select(
                part => new PartRow { Number = part.Key, Size = (ulong)part.Value.Length, Etag = EtagOf(part.Value) }).ToList());

    public async Task<string> PutPartAsync(
        S3TargetObjectName name, string upload, PartRow part, Stream body, CancellationToken cancel)
    {
        byte[] bytes = await BytesAsync(part, body);
        return await CallAsync("part", () => EtagOf(Uploads[upload].Parts[part.Number] = bytes));
    }

    public Task<S3TargetVersion> CompleteAsync(
        S3TargetObjectName name, string upload, VersionRow row, IReadOnlyList<PartRow> parts, CancellationToken cancel)
            => CallAsync("complete", () =>
    {
        if (WantsEqualParts && parts.SkipLast(1).Any(part => part.Size != parts[0].Size || part.Size < parts[^1].Size))
            throw new S3TargetRefusalException(
                ReplicationFaultKind.Unsupported, "The parts differ.")
            { Rejection = Rejection.Parts };
        RequireCondition(name);
        Assert.True(Uploads.Remove(upload, out var begun));
        byte[][] bytes = [.. parts.Select(part => begun.Parts[part.Number])];
        Assert.Equal(parts.Select(part => part.Etag), bytes.Select(part => EtagOf(part)));
        return Add(name.Key, begun.Row, [.. bytes.SelectMany(part => part)], EtagOfParts(bytes));
    });

    public Task AbortAsync(S3TargetObjectName name, string upload, CancellationToken cancel)
        => CallAsync("abort", () => Uploads.Remove(upload));

    public Task<string> DeleteAsync(S3TargetObjectName name, bool bypasses, CancellationToken cancel) => CallAsync("delete", () =>
    {
        if (State.HasVersions && name.Id is null)
            return Add(name.Key, new VersionRow { DeleteMarker = true }, [], "").Id;
        if (Find(name) is { } found)
        {
            if (found.Row.LegalHold || Holds(found.Row, bypasses))
                throw new S3TargetRefusalException(ReplicationFaultKind.Denied, "It is locked.");
            Versions.Remove(found);
            LastChange = $"{name.Key} loses {found.Row.ForeignId}";
        }

        return "";
    });

    public Task SetTagsAsync(S3TargetObjectName name, IReadOnlyList<Pair> tags, CancellationToken cancel)
        => CallAsync("set tags", () =>
    {
        Admit(new VersionRow { Attributes = new Attributes(), Tags = { tags } });
        Find(name)!.Row.Tags.Clear();
        Find(name)!.Row.Tags.AddRange(tags);
        return 0;
    });

    public Task SetRetentionAsync(S3TargetObjectName name, Retention? retention, bool bypasses, CancellationToken cancel)
        => CallAsync("retain", () =>
    {
        VersionRow row = Find(name)!.Row;
        return Holds(row, bypasses)
            && (retention is null || retention.UntilMs < row.Retention.UntilMs || retention.Mode < row.Retention.Mode)
            ? throw new S3TargetRefusalException(ReplicationFaultKind.Denied, "It is locked.")
            : row.Retention = retention;
    });

    public Task SetHoldAsync(S3TargetObjectName name, bool isHeld, CancellationToken cancel)
        => CallAsync("hold", () => Find(name)!.Row.LegalHold = isHeld);

    public void Dispose()
    {
    }

    private static async Task<byte[]> BytesAsync(PartRow part, Stream body)
    {
        using var copy = new MemoryStream();
        await body.CopyToAsync(copy);
        Assert.Equal((long)part.Size, copy.Length);
        return part.Etag == EtagOf(copy.ToArray())
            ? copy.ToArray()
            : throw new S3TargetRefusalException(
                ReplicationFaultKind.Unreachable, "The MD5 differs.")
            { Rejection = Rejection.Digest };
    }

    private bool Holds(VersionRow row, bool bypasses)
        => row.Retention?.UntilMs > time.GetUtcNow().ToUnixTimeMilliseconds()
            && !(bypasses && row.Retention.Mode == LockMode.LockGovernance);

    private void RequireCondition(S3TargetObjectName name)
    {
        if (name.Replaces is { } wanted && !Meets(wanted, Find(name)?.Row.Etag ?? ""))
            throw new S3TargetRefusalException(ReplicationFaultKind.Unreachable, "412") { Rejection = Rejection.Condition };
    }

    private Stored? Find(S3TargetObjectName name)
        => Of(StoredKey(name.Key)).FindLast(one => one.Row.ForeignId == (name.Id ?? one.Row.ForeignId));

    private async Task<T> CallAsync<T>(string what, Func<T> act)
    {
        await Step($"before {what}");
        Calls.Add(what);
        if (Delays && (what is "put" or "delete"))
        {
            (Delays, Late) = (false, () => act());
            throw new ReplicationException(ReplicationFaultKind.Unreachable, "504");
        }

        T result = act();
        await Step($"after {what}");
        return result;
    }

    internal sealed record Stored(VersionRow Row, byte[] Bytes);
}
