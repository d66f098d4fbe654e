using Predastore.Shards;

namespace Predastore.Simulation.Tests.Store.Recovery;

/// <summary>What an operator does to a store, or what happens to it.</summary>
internal enum OperatorAction
{
    /// <summary>Restores an older metadata backup over the used disks, at times twice in a row.</summary>
    Restore,

    /// <summary>Starts with an older copy of the metadata directories, with or without --accept-older-metadata.</summary>
    RollBack,

    /// <summary>One of three replicas starts with an older copy of its directory.</summary>
    RollBackReplica,

    /// <summary>Puts back the metadata that the last restore or rollback has replaced.</summary>
    Undo,

    /// <summary>A copy of the store runs elsewhere, and one of its disks comes back.</summary>
    CloneDisk,

    /// <summary>A copy of the store runs elsewhere, and its metadata comes back.</summary>
    CloneMetadata,

    /// <summary>One clock or all clocks are a year ahead for a while.</summary>
    ClockAhead,

    /// <summary>One clock or all clocks are a year behind for a while.</summary>
    ClockBehind,

    /// <summary>The store is switched off for a month.</summary>
    MonthOff,

    /// <summary>The state database of one replica is damaged.</summary>
    DamageState,

    /// <summary>Resumes the paused jobs.</summary>
    Resume,

    /// <summary>Releases the unknown shards.</summary>
    Release,
}

/// <summary>The store of a seed, and what is done to it.</summary>
internal sealed record RecoveryPlan(ClusterSettings Store, IReadOnlyList<OperatorAction> Actions)
{
    private static readonly (int Nodes, int Replicas, int Disks, int K, int M)[] Layouts =
        [(1, 1, 1, 1, 0), (1, 1, 1, 1, 0), (1, 1, 2, 1, 1), (1, 1, 4, 2, 2), (2, 1, 2, 2, 1), (3, 3, 1, 2, 1), (4, 3, 1, 2, 1)];

    private static readonly Trouble[] Troubles = [Trouble.Crash, Trouble.CrashInWrite, Trouble.CrashAll, Trouble.Partition];

    /// <summary>The action that exposes a planted bug; null if another simulation finds it.</summary>
    public static OperatorAction? ActionFor(string bug) => bug switch
    {
        nameof(PlantedBug.OlderMetadataBelieved) => OperatorAction.RollBack,
        nameof(PlantedBug.UnknownShardsCollected) => OperatorAction.Restore,
        nameof(PlantedBug.JumpedClockBelieved) => OperatorAction.ClockAhead,
        nameof(PlantedBug.LogMarkIgnored) => OperatorAction.RollBackReplica,
        nameof(PlantedBug.WriteIdsReused) => OperatorAction.CloneMetadata,
        _ => null,
    };

    public static RecoveryPlan Draw(ulong seed, string bug = "", bool planted = false)
    {
        var random = new SimRandom((seed * 4) + 2);
        (int nodes, int replicas, int disks, int k, int m) = random.Pick(Layouts);
        var store = new ClusterSettings
        {
            Seed = seed,
            Bug = planted ? bug : "",
            Nodes = nodes,
            Replicas = replicas,
            DisksPerNode = disks,
            DataShards = k,
            ParityShards = m,
            LossPerMille = random.Next(30),
            DuplicatePerMille = random.Next(200),
            DelayMs = 1 + random.Next(8),
            DiskMs = 1 + random.Next(8),
            Troubles = [.. Troubles.Where(_ => random.Chance(500))],
            TroubleMs = 1_500,
            TroubledMs = 3_000,
            Clients = 1,
            BytesMax = 16_000,
            SegmentBytes = 64 << 10,
            CompactMs = 5_000,
            CompactEntries = random.Chance(250) ? 100_000 : 20 + random.Next(100),
            CompactTail = random.Next(10),
            MessageBytesMax = 1 << 20,
            InflightMax = 8,
            MaintenanceMs = 3_000,
        };
        OperatorAction[] all = Enum.GetValues<OperatorAction>();
        List<OperatorAction> actions = [];
        while (actions.Count < 4)
        {
            OperatorAction next = actions.Count == 0 && ActionFor(bug) is { } first ? first : random.Pick(all);
            bool wasReplaced = actions.Exists(action => action is OperatorAction.Restore or OperatorAction.RollBack);
            if (wasReplaced && random.Chance(400))
                next = random.Pick([OperatorAction.Undo, OperatorAction.Resume, OperatorAction.Release]);
            bool isPossible = next switch
            {
                OperatorAction.Undo or OperatorAction.Resume or OperatorAction.Release => wasReplaced,
                OperatorAction.CloneDisk => m > 0,
                OperatorAction.RollBackReplica => replicas > 1 || ActionFor(bug) == next,
                _ => true,
            };
            if (isPossible)
                actions.Add(next);
        }

        return new RecoveryPlan(store, actions);
    }
}
