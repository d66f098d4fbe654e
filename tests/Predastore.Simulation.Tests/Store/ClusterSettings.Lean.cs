using Predastore.Shards;

namespace Predastore.Simulation.Tests.Store;

/// <content>
/// Some bugs show only where several rare things meet. A draw with such a bug has these often; all else is as the seed drew it.
/// </content>
internal sealed partial record ClusterSettings
{
    private static readonly Trouble[] Crashes = [Trouble.Crash, Trouble.Crash, Trouble.CrashInWrite, Trouble.CrashAll];

    /// <summary>If not 0, half of all operations are copies to another bucket, which wait this long after they have read their source.</summary>
    public int CopyPauseMs { get; init; }

    /// <summary>True if some downloads pause for so long that their sessions pin them.</summary>
    public bool PausesDownloads { get; init; }

    private static ClusterSettings Lean(ClusterSettings drawn, SimRandom random)
    {
        if (drawn.Bug == nameof(Moves))
            return Moving(drawn);
        if (!Enum.TryParse(drawn.Bug, out PlantedBug bug))
            return drawn with { PausesDownloads = drawn.Seed % 3 == 0 };
        int soon = 200 + random.Next(800);
        return bug switch
        {
            // What was not synced is lost by a power cut only.
            PlantedBug.SegmentNotSynced or PlantedBug.IndexRowNotSynced => drawn with { Troubles = Crashes, TroubleMs = soon },
            PlantedBug.DirectoryNotSynced => drawn with { Troubles = Crashes, TroubleMs = soon, SegmentBytes = 16 << 10 },
            PlantedBug.FailedSyncIgnored => drawn with { Troubles = [.. Crashes, Trouble.DiskErrors], TroubleMs = soon },
            PlantedBug.CompactedNotSynced => drawn with { Troubles = Crashes, TroubleMs = soon, SegmentBytes = 64 << 10, CompactMs = 150, MaintenanceMs = 300 },

            // An orphan round between the last shard of a write and its commit, which takes long.
            PlantedBug.LiveSessionCollected => drawn with { MaintenanceMs = 100, OrphanRounds = 1, DelayMs = 20 + random.Next(80) },

            // Copies of commands that come when their session, or their write id, is long over.
            PlantedBug.ClosedSessionApplied => Late(drawn, random) with
            {
                Troubles = Crashes,
                TroubleMs = soon + 2_000,
                Operations = 900,
            },
            PlantedBug.RequestIdsRepeat or PlantedBug.NonceKept => Late(drawn, random) with { Troubles = Crashes, TroubleMs = soon },

            // Damaged shards that are read before they are healed.
            PlantedBug.DamageServed => drawn with { Troubles = [Trouble.Flip], TroubleMs = soon, Keys = 3 },

            // Two nodes that heal one row.
            PlantedBug.GenerationIgnored => Healing(drawn, random, soon),

            // A heal that leaves the damaged copy behind, of an object that lives to the end.
            PlantedBug.SupersededKept => Healing(drawn, random, soon / 2) with { Keys = 30, TroubledMs = 30_000 },

            // Data that is written anew, at full width, while it is copied: every node that is away makes narrow objects.
            PlantedBug.CopyWithOldKey => drawn with
            {
                Nodes = Math.Max(3, drawn.DataShards + drawn.ParityShards), Replicas = 3, DisksPerNode = 1, Keys = 6, BytesMax = 20_000, Clients = 8, Operations = 900,
                CopyPauseMs = 3_000,
                Troubles = [Trouble.Crash, Trouble.Crash, Trouble.Partition], TroubleMs = soon + 1_000, MaintenanceMs = 100, DelayMs = 20 + random.Next(80),
            },

            // Followers that were away for longer than the log reaches back.
            PlantedBug.SnapshotNotVerified or PlantedBug.SnapshotWithoutConfiguration => Grouped(drawn) with
            {
                Troubles = [Trouble.Crash, Trouble.Partition, Trouble.Flip], TroubleMs = soon, CompactEntries = 3, CompactTail = 0,
            },
            PlantedBug.LocalRead => Grouped(drawn),

            // What operators do, while nodes come and go.
            PlantedBug.HealedUnseen => drawn with { Troubles = [Trouble.NewDisk, Trouble.Crash, Trouble.DiskErrors], TroubleMs = soon, MaintenanceMs = 300, TroubledMs = 80_000 },
            PlantedBug.MoveNotCommitted => drawn with
            {
                Nodes = drawn.DataShards + drawn.ParityShards + 1, DisksPerNode = 1, Replicas = 3, MaintenanceMs = 300,
                Troubles = [Trouble.NewRing, Trouble.Crash, Trouble.DiskErrors], TroubleMs = soon,
            },

            // Hosts with more disks than the parity, and with a quorum but without the data port.
            PlantedBug.HostsNotCounted => FailingInPart(drawn) with
            {
                Nodes = 3, Replicas = 3, DisksPerNode = 2, DataShards = 2, ParityShards = 1, Troubles = [Trouble.OnePort],
            },

            // Rules of the highest feature level.
            PlantedBug.LateWriteApplied => FailingInPart(drawn) with { Keys = 2 },
            PlantedBug.PinsIgnored => drawn with { RaisePerMille = 0, PausesDownloads = true, Keys = 3, MaintenanceMs = 300 },
            PlantedBug.TailNotReplayed => drawn with { Troubles = Crashes, TroubleMs = soon + 2_000, RaisePerMille = 0 },
            PlantedBug.UnwalkedKeysBelieved or PlantedBug.MoveTombstoneDropped or PlantedBug.ClockNotRaised => CalmMove(drawn),
            PlantedBug.LoneMarkerExpiredEarly => CalmMove(drawn),
            PlantedBug.HeadersNotReadAgain or PlantedBug.UnknownLockIgnored => CalmMove(drawn) with { MoveJobMs = 200_000 },
            PlantedBug.StaleListingMerged => CalmMove(drawn) with { MoveJobMs = 100, OldSlowPerMille = 400 },
            PlantedBug.UncopiedKeyReclaimed => CalmReclaim(drawn, new() { IsFull = true }),
            PlantedBug.ReclaimedKeyFollowed => CalmReclaim(drawn, new() { IsFull = true, HiddenKey = HiddenKeyFate.Uncovered }),
            PlantedBug.BucketGenerationIgnored or PlantedBug.SharedPartNotCounted => drawn with { RaisePerMille = 0 },
            PlantedBug.ReturnedDiskNotHealed => Returning(drawn with { Troubles = [], TroubleMs = soon, RaisePerMille = 0 }),
            _ => drawn,
        };
    }

    private static ClusterSettings Healing(ClusterSettings drawn, SimRandom random, int troubleMs) => drawn with
    {
        Troubles = [Trouble.Flip, Trouble.Flip, Trouble.Crash, Trouble.Partition],
        TroubleMs = troubleMs,
        MaintenanceMs = 100,
        DelayMs = 20 + random.Next(80),
    };

    private static ClusterSettings CalmMove(ClusterSettings drawn) => Moving(drawn with { Troubles = [], LossPerMille = 0 });

    private static ClusterSettings CalmReclaim(ClusterSettings drawn, ReclaimPlan plan)
        => Reclaiming(CalmMove(drawn)) with { Reclaim = plan };

    private static ClusterSettings Grouped(ClusterSettings drawn) => drawn with { Nodes = Math.Max(3, drawn.Nodes), Replicas = Math.Max(3, drawn.Replicas) };

    private static ClusterSettings Late(ClusterSettings drawn, SimRandom random) => Grouped(drawn) with
    {
        DuplicatePerMille = 500,
        ReplayPerMille = 100 + random.Next(300),
        LossPerMille = 20 + random.Next(150),
    };
}
