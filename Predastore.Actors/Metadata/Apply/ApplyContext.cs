using Predastore.Actors.Metadata.Apply.Rewind;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>
/// All that the applier of a topic, such as disks or replication, may use while a command is applied: the rows, the command, its
/// clocks, and the operations of <see cref="IApplyCore"/>. The rules of <see cref="CommandApplier"/> bind them too.
/// </summary>
internal sealed class ApplyContext(MetadataWriter rows, Command command, ulong index, IApplyCore core)
{
    public MetadataWriter Rows => rows;

    public Command Command => command;

    /// <summary>The log index of the command.</summary>
    public ulong Index => index;

    /// <inheritdoc cref="WriteFencing.BeginningOf"/>
    public ulong Beginning => WriteFencing.BeginningOf(command, index);

    public IApplyCore Core => core;

    /// <summary>Changes of versions, for the audit log. Null unless replication, a migration or a restore makes them.</summary>
    public VersionChanges? Changes { get; } = command.Importer is null ? null : new VersionChanges();

    public MasterKeyCommands MasterKeys => new(this);

    public IdentityCommands Identities => new(this);

    public HistoryRecorder Rewind => field ??= new HistoryRecorder(this);

    public VersionIntake Intake => field ??= new VersionIntake(rows, command, CreationTimeMs, ExpiryTimeMs);

    /// <summary>The clock of the node that proposed the command.</summary>
    public long TimeMs => command.TimeMs;

    /// <summary>The time at which retentions are judged. A clock that has jumped ahead ends no retention period.</summary>
    public long ExpiryTimeMs => rows.Counters().IsClockAhead(TimeMs) ? rows.Counters().Clock.LastMs : TimeMs;

    /// <summary>The time of new rows. What is written under a clock that has jumped back must not look old later.</summary>
    public long CreationTimeMs => rows.Counters().IsClockBehind(TimeMs) ? rows.Counters().Clock.LastMs : TimeMs;

    /// <summary>True if a lifecycle rule, not a client, deletes the versions.</summary>
    public bool IsLifecycleExpiry => command.DeleteVersions?.Origin?.Cause == EventCause.Lifecycle;

    /// <summary>False until the cluster has an origin, without which it issues no hybrid timestamps.</summary>
    public bool HasStamps => rows.Counters().Origin != 0;

    /// <param name="level">A constant of <see cref="Feature"/>.</param>
    public bool HasFeature(uint level) => rows.FeatureLevel >= level;

    /// <inheritdoc cref="VersionRules.IsForged"/>
    public bool IsForged(VersionRow row)
        => HasFeature(Feature.ForgedVersions) && VersionRules.IsForged(row.Position, CreationTimeMs, rows.Counters());

    /// <summary>Advances the stored clock, so the number and the order of calls are part of the replicated state.</summary>
    public Position? NextStamp() => StampClock.Next(rows.Counters(), TimeMs);

    /// <summary>The bucket with this name, unless it was created again and so has another id. The id 0 matches any.</summary>
    public BucketRow? FindBucket(string name, ulong id) => rows.Bucket(name) is { } row && (id == 0 || row.Id == id) ? row : null;

    /// <summary>
    /// As <see cref="FindBucket"/>, for the write or deletion of a client. It parses nothing, but the row is shared, so the
    /// caller must not change it. Only a migration changes its bucket in such a command.
    /// </summary>
    public BucketRow? PeekBucket(string name, ulong id)
        => rows.PeekBucket(name) is { Move: null } row && (id == 0 || row.Id == id) ? row : FindBucket(name, id);
}
