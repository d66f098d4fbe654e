using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Maintenance.Wire;
using Predastore.Actors.Metadata.Replica;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Bootstrap;
using Predastore.Actors.Raft.Journal;
using Predastore.Actors.Raft.Mirror;
using Predastore.Actors.Raft.Repair;
using Predastore.Shards;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Nodes;

/// <summary>
/// Verifies every copy of this node's replica on disk, and starts the repair of a damaged one. Its job fails, and so the status
/// warns, until a pass has found all copies sound.
/// </summary>
internal sealed class ReplicaScrub(
    RaftReplica replica, MetadataMachine machine, ReplicaMirror? mirror, IDisk disk, IOrderedKvFactory databases,
    TimeProvider time)
{
    public const string JobName = "scrub of the metadata";

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2), RetryMax = TimeSpan.FromMinutes(10);

    // All objects depend on the metadata, and it is small beside them. So it is read more often than the shards.
    internal static readonly TimeSpan PeriodMax = TimeSpan.FromDays(1);

    private readonly CursorFile<ScrubState> _file = new(replica.Settings.Disk, replica.Settings.DataPath, "scrub");
    private long? _verifiedMs;
    private (string What, int Count, long At)? _fault;
    private int _isRequested;
    private ulong _comparisonRequestedAt;

    /// <summary>The copies on the data disks.</summary>
    public required Func<IMetadataCopies?> MetadataCopies { get; init; }

    private long NowMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Asks for a pass. Thread-safe.</summary>
    public void BeginNow() => Volatile.Write(ref _isRequested, 1);

    /// <summary>Asks for a pass, and for a comparison with the other replicas. Thread-safe.</summary>
    public void BeginWithComparison()
    {
        Volatile.Write(ref _comparisonRequestedAt, replica.Group.Status.Applied);
        BeginNow();
    }

    /// <summary>The comparison has its own job, so that a repair never waits for a hash.</summary>
    public Job[] JobsOf(MaintenanceParts parts, ILogger log) =>
    [
        JobOf(parts.Settings),
        new ReplicaComparer(replica.Group, machine, parts, log) { RequestedAt = () => Volatile.Read(ref _comparisonRequestedAt) }
            .Job,
    ];

    private Job JobOf(MaintenanceSettings settings) => new(JobName, JobEffects.None, Pause, async round =>
    {
        if (replica.Group.Status is { Phase: RaftPhase.Running, Readable: true } && IsDue(settings))
        {
            await Task.Factory.StartNew(() => Run(settings, round), round.Cancel, TaskCreationOptions.LongRunning,
                TaskScheduler.Default).WaitAsync(round.Cancel).ConfigureAwait(false);
        }

        if (_fault is { } fault)
            throw new ExpectedFault(fault.What);
    });

    private bool IsDue(MaintenanceSettings settings)
    {
        if (Interlocked.Exchange(ref _isRequested, 0) == 1)
            return true;
        if (_fault is { } fault)
            return time.GetElapsedTime(fault.At)
                >= ExponentialBackoff.Delay(fault.Count - 1, TimeSpan.FromSeconds(1), RetryMax, factor: 3);
        _verifiedMs ??= _file.Read().EndedMs;
        return Math.Abs(NowMs - _verifiedMs.Value)
            >= Math.Min(PeriodMax.TotalMilliseconds, settings.ScrubPeriod.TotalMilliseconds);
    }

    private void Run(MaintenanceSettings settings, JobRound round)
    {
        string? fault;
        try
        {
            string[] copies = mirror?.MemberDirectories ?? [replica.Settings.DataPath];
            fault = VerifyAndRepair(copies, bytes =>
            {
                round.Cancel.WaitHandle.WaitOne(TimeSpan.FromSeconds((double)bytes / settings.ScrubBytesPerSecondMax));
                round.Cancel.ThrowIfCancellationRequested();
            }, round.Cancel);
            if (fault is null)
                Finish(copies, round);
        }
        catch (Exception error) when (error is IOException or InvalidDataException or InvalidOperationException)
        {
            fault = $"the metadata could not be verified: {error.Message}";
        }

        _fault = fault is null ? null : (fault, (_fault?.Count ?? 0) + 1, time.GetTimestamp());
    }

    private string? VerifyAndRepair(string[] copies, Action<int> read, CancellationToken cancel)
    {
        // This throws if the disk is not mounted, so that no repair writes into its mount point.
        string? found = replica.Folder.RepairFiles(disk, copies);
        ReplicaCheck[] damaged =
            [.. copies.Select(copy => ReplicaCheck.Of(copy, Expected, read)).Where(check => check.Damage is not null)];
        cancel.ThrowIfCancellationRequested();

        // The last member cannot be dropped. It should be one with a sound state, because the journal is in memory too.
        foreach (ReplicaCheck check in damaged.OrderBy(check => check.State is null))
        {
            bool mayDrop = !check.IsUnreadable || damaged.Length < copies.Length;
            if (mayDrop && mirror?.Reject(check.Directory, check.Damage!) == true)
                continue;
            if (check.IsUnreadable && !IsReplaceable(check))
                throw new IOException(check.Damage);

            // The repair of a state reads the journal again, so it waits for the pass after that of the journal.
            if (check.Journal is not null)
                RewriteJournal(check);
            else
                machine.ReportDamage(check.StateName, check.State!);
        }

        mirror?.RepairStamps();
        found ??= damaged.FirstOrDefault()?.Damage;
        return found is null ? null : $"a copy of the metadata is damaged, and is being repaired: {found}";
    }

    // A read error may pass. So it is repaired as a bad sector only if the other database is sound, and a replacement exists.
    private bool IsReplaceable(ReplicaCheck check)
    {
        if (check.Journal is not null)
            return check.State is null;
        RaftStatus status = replica.Group.Status;
        if (status.Leader is { } leader && leader != replica.Self.Node)
            return true;
        var needed = new LogPosition(status.BaseIndex, 0);
        using ISnapshotSource? rebuilt = MetadataCopies()?.Rebuild(needed, new(status.LastIndex, status.Term)).FirstOrDefault();
        return rebuilt is not null;
    }

    private void RewriteJournal(ReplicaCheck check)
    {
        // A disk that damages one journal after the other must not fill the quarantine.
        if (check.State is null)
            TrimQuarantine(check.Directory);
        replica.Rewrite(new JournalRewrite(disk, databases, ReplicaFolder.JournalOf(check.Directory), replica.Self.Incarnation));
    }

    private void TrimQuarantine(string verified)
    {
        if (replica.Group.Status is { Readable: true, Leader: not null } && !machine.MayBeOutdated)
            new Quarantine(disk, verified).Trim();
    }

    private (string Name, ulong BaseIndex) Expected()
    {
        // In this order, because a snapshot may replace the state in between.
        RaftStatus status = replica.Group.Status;
        return (machine.Name, Math.Min(status.BaseIndex, status.Applied));
    }

    private void Finish(string[] copies, JobRound round)
    {
        _verifiedMs = NowMs;
        Array.ForEach(copies, TrimQuarantine);
        round.Progress = new($"{Plural.Count(copies.Length, "copy", "copies")} verified at {time.GetUtcNow():u}");
        try
        {
            _file.Write(new ScrubState { EndedMs = NowMs });
        }
        catch (DiskFullException)
        {
            // Without the file, the next start only verifies once more.
        }
    }
}
