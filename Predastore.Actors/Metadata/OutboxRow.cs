namespace Predastore.Actors.Metadata;

/// <content>What an outbox keeps.</content>
public sealed partial class OutboxRow
{
    /// <summary>So many done events are kept, to be sent again on request.</summary>
    public const ulong KeptMax = 100_000;

    /// <summary>A done event is kept until it is so old.</summary>
    public const long KeptMsMax = TimeSpan.MillisecondsPerDay;

    /// <summary>
    /// The error that pauses a target after a restore, because a second cluster must not send to the receivers of the first. An
    /// error fits every feature level, and storing the target again clears it. It is stored, so its text never changes.
    /// </summary>
    public const string Paused = "it is paused since a restore";

    /// <summary>True if nothing is sent until an operator says so.</summary>
    public bool IsPaused => Error == Paused;

    /// <summary>Events that wait.</summary>
    public ulong WaitingCount => Next - Waiting;

    /// <summary>Their bytes.</summary>
    public ulong WaitingBytes => Bytes - BytesDone;

    /// <summary>Done events below this number are too many to keep.</summary>
    public ulong KeptFrom => Waiting - Math.Min(Waiting, KeptMax);
}
