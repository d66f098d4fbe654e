namespace Predastore.Shards.Protocol;

/// <summary>Bounds of the shard protocol. A peer that exceeds one is refused before anything is allocated for it.</summary>
public static class ProtocolLimits
{
    /// <summary>Largest body of any frame.</summary>
    public const int FrameBodyBytesMax = 1 << 20;

    /// <summary>
    /// Body of a full Data frame of an upload or message: what one stream pins at the receiver. The last one of a run may be a
    /// little longer.
    /// </summary>
    public const int DataFrameBytes = 256 << 10;

    /// <summary>Largest body of a control frame that carries no batch.</summary>
    public const int ControlBytesMax = 4 << 10;

    /// <summary>Most entries of a delete, stat or list batch: the rows of a full page fit into one frame.</summary>
    public const int BatchMax = 8192;

    /// <summary>Largest cursor of a listing.</summary>
    public const int CursorBytesMax = 128;

    /// <summary>Largest text of an error, in UTF-8.</summary>
    public const int ErrorTextBytesMax = 1024;

    /// <summary>Largest message that is held in memory as a whole; longer ones are streamed.</summary>
    public const int MessageBytesMax = 64 << 20;

    /// <summary>
    /// How long an upload may send no frame. It sends an empty one four times as often, but a node of version 0.5.0 or older
    /// sends only its batches. A dead peer shows earlier, in its connection.
    /// </summary>
    public static readonly TimeSpan UploadSilenceMax = TimeSpan.FromMinutes(10);

    /// <summary>The most that <see cref="FrameBytesOf"/> returns.</summary>
    internal const int LastDataFrameBytes = DataFrameBytes + (16 << 10);

    /// <summary>Most bytes a server reads and drops after it has refused a request, so that the refusal arrives.</summary>
    public const int DrainBytesMax = 8 << 20;

    /// <summary>
    /// Body of the next Data frame. The tags of its fragments make a run a little longer than a frame, and that rest is not worth one of its own.
    /// </summary>
    internal static int FrameBytesOf(long left) => left <= LastDataFrameBytes ? (int)left : DataFrameBytes;
}
