using System.Collections.Immutable;

namespace Predastore.Cluster.Tests.WholeStore.Model;

internal enum Versioning { Off, Enabled, Suspended }

/// <summary>Where a running migration gets the objects of a bucket.</summary>
internal enum Source { None, Peer, MinioDrives }

/// <summary>A version, or without a name a delete marker. What the store chooses is null until it has been seen once.</summary>
/// <param name="Name">Names its bytes in <see cref="StoreModel.Bodies"/>. The object has it as user metadata.</param>
internal sealed record ObjectVersion(string? Name)
{
    public const string NullId = "null", CustomerKey = "SSE-C", Default = "AES256", NameHeader = "x-amz-meta-name";

    public static readonly ObjectVersion Marker = new((string?)null);

    public string? Id { get; init; }

    public string? ETag { get; init; }

    /// <summary>Its algorithm and value, or "none".</summary>
    public string? Checksum { get; init; }

    /// <summary><see cref="Default"/>, <see cref="CustomerKey"/>, or "aws:kms" and the name of the key.</summary>
    public string Encryption { get; init; } = Default;

    public string Tags { get; init; } = "";

    public bool IsPublic { get; init; }

    public bool HasLegalHold { get; init; }

    public bool HasRetention { get; init; }

    public bool IsLocked => HasLegalHold || HasRetention;

    public bool Matches(ObjectVersion seen)
        => seen == this with { Id = Id ?? seen.Id, ETag = ETag ?? seen.ETag, Checksum = Checksum ?? seen.Checksum };
}

/// <summary>A bucket, with the rules of S3 for its versions. <c>with { }</c> makes an independent copy.</summary>
internal sealed record Bucket(string Name)
{
    /// <summary>The versions of each key, newest first.</summary>
    public ImmutableSortedDictionary<string, ImmutableList<ObjectVersion>> Keys { get; set; }
        = ImmutableSortedDictionary.Create<string, ImmutableList<ObjectVersion>>(StringComparer.Ordinal);

    /// <summary>For each setting that has been changed, a text that its document must contain. Null if it is deleted.</summary>
    public ImmutableDictionary<string, string?> Settings { get; set; } = [];

    public Versioning Versioning { get; set; }

    public bool HasObjectLock { get; init; }

    public string Encryption { get; set; } = ObjectVersion.Default;

    public long? QuotaBytes { get; set; }

    public bool IsReplicated { get; init; }

    public Source Source { get; set; }

    public bool IsMigrating => Source != Source.None;

    /// <summary>True once its migration has all data, which rewind can then bring back.</summary>
    public bool IsCopied { get; set; }

    /// <summary>The bucket as MinIO left it.</summary>
    public Bucket? InMinio { get; init; }

    public bool IsPublic => Settings.GetValueOrDefault("policy")?.StartsWith("public", StringComparison.Ordinal) == true;

    /// <summary>The current objects.</summary>
    public IEnumerable<(string Key, ObjectVersion Version)> Objects
        => Keys.Where(pair => pair.Value[0].Name is not null).Select(pair => (pair.Key, pair.Value[0]));

    public ImmutableList<ObjectVersion> this[string key]
    {
        get => Keys.GetValueOrDefault(key, []);
        set => Keys = value.IsEmpty ? Keys.Remove(key) : Keys.SetItem(key, value);
    }

    public ObjectVersion? Current(string key) => this[key] is [{ Name: not null } newest, ..] ? newest : null;

    /// <summary>Leaves out the versions that may still be in MinIO's format.</summary>
    public ImmutableList<ObjectVersion> WithoutUnconverted(string key, ImmutableList<ObjectVersion> versions)
        => versions.RemoveAll(version
            => Source == Source.MinioDrives && InMinio![key].Exists(old => (old.Id, old.Name) == (version.Id, version.Name)));

    /// <summary>The versions of a key after a write, or with a delete marker after a deletion that names no version.</summary>
    public ImmutableList<ObjectVersion> After(ImmutableList<ObjectVersion> versions, ObjectVersion written) => Versioning switch
    {
        Versioning.Enabled => versions.Insert(0, written with { Id = null }),
        Versioning.Off when written.Name is null => [],
        _ => versions.RemoveAll(old => old.Id == ObjectVersion.NullId).Insert(0, written with { Id = ObjectVersion.NullId }),
    };
}
