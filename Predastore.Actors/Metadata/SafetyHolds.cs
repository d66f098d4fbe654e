namespace Predastore.Actors.Metadata;

/// <content>The names under which holds are stored, and the commands that change them.</content>
public sealed partial class SafetyHolds
{
    /// <summary>Names of job cursors. They are stored, so they never change.</summary>
    public const string JobsName = "hold-jobs", ShardsName = "hold-shards";

    /// <summary>The stored value of a hold that an administrator has released.</summary>
    internal const string Released = "-";

    /// <summary>True while jobs that delete data or contact other systems must not run.</summary>
    public bool PausesJobs => Jobs.Length > 0;

    /// <summary>True while the metadata is no evidence that data may be deleted.</summary>
    public bool PausesDeletions => PausesJobs || Divergence is not null;

    /// <summary>True while nothing may be deleted only because this metadata does not know it.</summary>
    public bool KeepsUnknownShards => Shards.Length > 0;

    /// <summary>The command that places a hold. It needs <see cref="Feature.JobCursors"/>.</summary>
    public static Command Place(string name, string reason)
        => new() { SetJobCursor = new SetJobCursor { Name = name, Cursor = reason } };

    /// <summary>The command that releases a hold.</summary>
    public static Command Release(string name) => Place(name, Released);

    /// <summary>
    /// The commands that stop destructive work once the metadata is known to be an older copy or a clone. Below
    /// <see cref="Feature.RollbackDetection"/> they only place holds, and below <see cref="Feature.JobCursors"/> there are none.
    /// </summary>
    /// <param name="reason">A clause for the status.</param>
    /// <param name="level">The feature level in force.</param>
    /// <param name="origin">The origin that the metadata had when it was compared.</param>
    /// <param name="withDisks">True if the whole store went back, so that its writes need not be interrupted.</param>
    public static IReadOnlyList<Command> AfterRollback(string reason, uint level, uint origin, bool withDisks = false)
    {
        if (level < Feature.RollbackDetection)
            return level < Feature.JobCursors ? [] : [Place(ShardsName, reason), Place(JobsName, reason)];
        uint next = StampClock.NewOrigin();
        var mark = new MarkRollback { Reason = reason, IfOrigin = origin, Origin = next, WithDisks = withDisks };
        return [new Command { MarkRollback = mark }];
    }
}
