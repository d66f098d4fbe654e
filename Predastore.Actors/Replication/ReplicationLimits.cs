namespace Predastore.Actors.Replication;

/// <summary>Limits of the replication protocol, known to both ends.</summary>
public static class ReplicationLimits
{
    /// <summary>
    /// The size of a <see cref="ReplicationRequest"/> without its body, and of a <see cref="ReplicationResponse"/>.
    /// </summary>
    public const int RequestBytesMax = 16 << 20;

    /// <summary>Versions in one offer or one comparison.</summary>
    public const int ItemsMax = 256;

    /// <summary>A single-part version up to this size is sent inside an offer. A larger one gets its own request.</summary>
    public const int SmallBytesMax = 256 << 10;

    /// <summary>The transfer of a larger version up to this size is short: round trips take most of its time.</summary>
    public const int ShortBytesMax = 2 << 20;

    /// <summary>The total size of the bodies in one offer.</summary>
    public const int BodiesBytesMax = 4 << 20;
}
