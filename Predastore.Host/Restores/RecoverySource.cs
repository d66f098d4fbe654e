using Predastore.Actors.Raft;
using Predastore.Host.Config;
using Predastore.Shards;

namespace Predastore.Host.Restores;

/// <summary>Metadata that <c>s3d recover</c> has read, and could install.</summary>
/// <param name="Name">The value of <c>--source</c>.</param>
/// <param name="Place">Where it is.</param>
/// <param name="Position">Its last log entry.</param>
/// <param name="TimeMs">The time of its last change; 0 if unknown.</param>
/// <param name="RestoreAsync">Installs it.</param>
internal sealed record RecoverySource(
    string Name, string Place, LogPosition Position, long TimeMs, Func<Restorer, CancellationToken, Task<ExitCode>> RestoreAsync)
{
    public const string Replica = "replica", Backup = "backup";

    /// <summary>What it is known to lack, one sentence each.</summary>
    public IReadOnlyList<string> Losses { get; init; } = [];

    /// <summary>True if records of any age may be missing.</summary>
    public bool IsPartial { get; init; }

    /// <summary>False for a backup, and for metadata that the node had stopped using.</summary>
    public bool WasInUse { get; init; }

    /// <summary>The voter that could start from it without a recovery; 0 for none.</summary>
    public ulong SoundIncarnation { get; init; }

    /// <summary>True for a backup of which only the shards are used.</summary>
    public bool OnlyFills { get; init; }

    public IEnumerable<string> Describe() =>
    [
        $"  {Name}: {(OnlyFills ? "has the shards from before" : "loses any change after")} "
            + $"{(TimeMs == 0 ? "an unknown time" : TimeText.Format(TimeMs))} (entry {Position.Index})",
        .. Losses.Prepend(Place).Select(line => $"    {line}"),
    ];
}
