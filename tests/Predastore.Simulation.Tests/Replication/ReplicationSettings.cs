using Predastore.Shards;
using Predastore.Simulation.Tests.Store;

namespace Predastore.Simulation.Tests.Replication;

/// <summary>What may go wrong between two clusters.</summary>
internal enum ReplicationTrouble
{
    /// <summary>Requests and responses are lost, and bodies break off.</summary>
    Loss,

    /// <summary>Requests arrive twice.</summary>
    Doubles,

    /// <summary>Requests arrive long after their sender has given up.</summary>
    Late,

    /// <summary>Nothing arrives in one direction, or in both.</summary>
    Cuts,

    /// <summary>The network is cut for 30 days.</summary>
    Month,

    /// <summary>Clocks jump by seconds or by hours.</summary>
    Clocks,

    /// <summary>Another node leads, and the old one goes on for a while.</summary>
    Leaders,

    /// <summary>Nodes die in the middle of their work.</summary>
    Crashes,

    /// <summary>The store of a cluster refuses, or applies a command after it has said that it does not know.</summary>
    Store,

    /// <summary>A cluster goes back to a backup.</summary>
    Restores,

    /// <summary>Replication keys and other permissions are revoked for a while.</summary>
    Keys,

    /// <summary>Buckets are deleted and made again.</summary>
    Buckets,

    /// <summary>Streams are paused, compared, changed and removed.</summary>
    Admin,

    /// <summary>Lifecycle deletes at both ends.</summary>
    Lifecycle,

    /// <summary>Clients of the target write, lock and delete too.</summary>
    TargetClients,

    /// <summary>A cluster goes back to a snapshot of its machines, and does not know it.</summary>
    Rollbacks,

    /// <summary>A snapshot of a cluster runs beside it for a while, and has clients of its own.</summary>
    Clones,
}

/// <summary>What a seed of two clusters draws. Even seeds are sites, and odd ones have streams between buckets.</summary>
internal sealed record ReplicationSettings(
    ulong Seed, bool Sites, IReadOnlyList<ReplicationTrouble> Troubles, int TroubledMs, int ClientMs, int Keys)
{
    public PlantedBug Bug { get; init; }

    /// <summary>The bug whose kind of bucket the run has.</summary>
    public PlantedBug Lean { get; init; }

    /// <summary>
    /// The store cuts pages and walks at this length. The product's own limits would need thousands of versions.
    /// </summary>
    public uint PageRows => Seed % 3 == 0 ? 3 : uint.MaxValue;

    /// <summary>A read or a commit takes two steps of at most this time.</summary>
    public int StoreStepMs { get; init; } = 20;

    /// <summary>Both clusters have rewind on. The seeds that search for a planted bug do not.</summary>
    public bool HasRewind => Lean == PlantedBug.None && (Seed % 16 is 2 or 3 || SeedRunner.Number("PREDA_REWIND") == 1);

    /// <summary>The administrators of two sites replace their replication keys.</summary>
    public bool ReplacesSiteKeys => Seed % 4 == 2 && Has(ReplicationTrouble.Keys);

    /// <summary>Takes the place of the random clients, administrators and faults. The checkers stay.</summary>
    public Action<TwoClusters>? Script { get; init; }

    /// <summary>The run begins with a failover and a complete rejoin, which faults would often prevent.</summary>
    public bool BeginsWithRejoin => Lean == PlantedBug.None && Script is null && Seed % 8 is 2 or 4;

    public static ReplicationSettings Draw(ulong seed)
    {
        var random = new SimRandom(~seed);
        int share = random.Pick([250, 500, 800]);
        ReplicationTrouble[] troubles = [.. Enum.GetValues<ReplicationTrouble>().Where(_ => random.Chance(share))];
        return new ReplicationSettings(
            seed, seed % 2 == 0, troubles, 40_000, random.Pick([60, 150, 300]), random.Pick([2, 4, 8]));
    }

    /// <summary>A seed with the troubles that a bug needs, and with the bug if it is planted.</summary>
    public static ReplicationSettings Draw(ulong seed, PlantedBug bug, bool planted)
    {
        ReplicationSettings drawn = Draw(seed);
        ReplicationTrouble[] needed = bug switch
        {
            PlantedBug.NoFloor or PlantedBug.NoGrave => [ReplicationTrouble.Late, ReplicationTrouble.Doubles],
            PlantedBug.ClockNotRaised => [ReplicationTrouble.Clocks, ReplicationTrouble.TargetClients],
            PlantedBug.NewTargetNotWalked => [ReplicationTrouble.Restores],
            PlantedBug.LinkIgnoresLock or PlantedBug.RetentionByLastWrite or PlantedBug.OwnProtectionForgotten
                => [ReplicationTrouble.TargetClients],
            PlantedBug.LinkedMarkerExpiredEarly
                => [ReplicationTrouble.Lifecycle, ReplicationTrouble.Loss, ReplicationTrouble.Keys],
            PlantedBug.PendingVersionExpired => [ReplicationTrouble.Lifecycle],
            PlantedBug.ReplacedNullForgotten => [ReplicationTrouble.Cuts],
            PlantedBug.RollbackNotDetected => [ReplicationTrouble.Rollbacks, ReplicationTrouble.Buckets],
            > PlantedBug.SwitchNotDrained => [ReplicationTrouble.Admin, ReplicationTrouble.Cuts],
            _ => [],
        };
        return bug == PlantedBug.None ? drawn : drawn with
        {
            Sites = bug >= PlantedBug.SwitchNotDrained,
            Troubles = needed,
            ClientMs = bug == PlantedBug.ReplacedNullForgotten ? 300 : 100,
            Lean = bug,
            Bug = planted ? bug : PlantedBug.None,
        };
    }

    public bool Has(ReplicationTrouble trouble) => Troubles.Contains(trouble);

    /// <summary>Runs with one trouble less, or half the time.</summary>
    public IEnumerable<ReplicationSettings> Smaller()
        => Troubles.Select(one => this with { Troubles = [.. Troubles.Except([one])] })
        .Append(this with { TroubledMs = TroubledMs / 2 }).Where(smaller => smaller.TroubledMs >= 1_000);

    public override string ToString()
        => $"seed {Seed} of {(Sites ? "sites" : "links")}, {TroubledMs} ms of {string.Join(',', Troubles)}"
        + (HasRewind ? ", rewind" : "") + (Bug == PlantedBug.None ? "" : $", with {Bug}");
}
