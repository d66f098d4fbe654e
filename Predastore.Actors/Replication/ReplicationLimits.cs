namespace Predastore.Actors.Replication;

/// <summary>Bounds that both ends of a link know.</summary>
public static class ReplicationLimits
{
    /// <summary>Of a <see cref="ReplicationRequest"/> without its body, and of a <see cref="ReplicationResponse"/>.</summary>
    public const int RequestBytesMax = 16 << 20;

    /// <summary>Versions in one offer or one comparison.</summary>
    public const int ItemsMax = 256;

    /// <summary>A version without parts of up to this size travels in an offer. A larger one has a request of its own.</summary>
    public const int SmallBytesMax = 256 << 10;

    /// <summary>Of all bodies in one offer.</summary>
    public const int BodiesBytesMax = 4 << 20;
}
