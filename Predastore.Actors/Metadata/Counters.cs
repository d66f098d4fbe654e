using Google.Protobuf;

namespace Predastore.Actors.Metadata;

/// <content>How far the counts of usage and of shapes are, and whether a clock can be believed.</content>
public sealed partial class Counters
{
    /// <summary>The mark after the count. It is above every key.</summary>
    internal static readonly ByteString AllCounted = ByteString.CopyFrom(0xFF);

    /// <summary>True if the usage rows hold every version and every open upload.</summary>
    public bool IsAllCounted => UsageCounted == AllCounted;

    /// <summary>True if the shape rows hold every data row.</summary>
    public bool HasAllShapes => ShapesCounted == AllCounted;

    /// <summary>The rows of the heal queue that wait for healing, which lost ones do not.</summary>
    public ulong HealBacklog => HealRows - (Loss is null ? 0 : Loss.LostRows + Loss.GivenUpRows);

    /// <summary><see cref="Bytes"/> after compression, and before erasure coding.</summary>
    public ulong StoredBytes => (ulong)Math.Max(0, (long)Bytes - SavedBytes);

    /// <summary>True if all data that clients see as SSE-KMS is safe from a conversion.</summary>
    internal bool HasAllKmsMarks => KmsMarked == AllCounted;

    /// <summary>The versions that the metadata holds, including those of the rewind history.</summary>
    internal ulong StoredVersions => Versions + (ulong)(Rewind?.Rows ?? 0);

    /// <inheritdoc cref="ClockRecord.IsAhead"/>
    public bool IsClockAhead(long nowMs) => Clock?.IsAhead(nowMs) == true;

    /// <inheritdoc cref="ClockRecord.IsBehind"/>
    public bool IsClockBehind(long nowMs) => Clock?.IsBehind(nowMs) == true;
}
