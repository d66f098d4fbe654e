using Predastore.Actors.Metadata;

namespace Predastore.Simulation.Tests.Store.Recovery;

/// <summary>A version whose PUT has succeeded.</summary>
/// <param name="bucket">Its bucket.</param>
/// <param name="version">As the response had it.</param>
/// <param name="writtenMs">When the request began, by the true time.</param>
internal sealed class AcknowledgedWrite(string bucket, VersionRow version, long writtenMs)
{
    public string Bucket => bucket;

    public VersionRow Version => version;

    public long WrittenMs => writtenMs;

    /// <summary>The store must keep it until this true time. 0 once a client or an administrator has given it up.</summary>
    public long KeepUntilMs { get; set; } = long.MaxValue;

    /// <summary>Every set of shards that it was ever encoded into. Empty if its bytes are in the metadata.</summary>
    public required List<DataRow> Encodings { get; init; }

    public GetVersion Request
        => new() { Bucket = bucket, Key = version.Key, VersionId = VersionId.Format(version), WithData = true };

    public override string ToString() => $"{bucket}/{version.Key} ({version.Etag[..8]})";
}
