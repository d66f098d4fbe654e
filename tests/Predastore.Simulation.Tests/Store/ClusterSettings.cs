using Predastore.Simulation.Tests.Store.Drives;

namespace Predastore.Simulation.Tests.Store;

/// <summary>What one seed draws before it starts. Times are virtual milliseconds, chances are in thousandths.</summary>
internal sealed partial record ClusterSettings
{
    public required ulong Seed { get; init; }

    /// <summary>The bug to plant; empty for none.</summary>
    public string Bug { get; init; } = "";

    public int Nodes { get; init; }

    public int Replicas { get; init; }

    public int DisksPerNode { get; init; }

    public int DataShards { get; init; }

    public int ParityShards { get; init; }

    public int LossPerMille { get; init; }

    public int DuplicatePerMille { get; init; }

    public int ReplayPerMille { get; init; }

    public int DelayMs { get; init; }

    public int DiskMs { get; init; }

    /// <summary>Mean time between two faults.</summary>
    public int TroubleMs { get; init; }

    /// <summary>Which kinds of faults this seed has.</summary>
    public IReadOnlyList<Trouble> Troubles { get; init; } = [];

    public int Clients { get; init; }

    public int Keys { get; init; }

    /// <summary>Largest object, in bytes.</summary>
    public int BytesMax { get; init; }

    /// <summary>Below the usual sizes, so that a run at the level of copies has both kinds of objects.</summary>
    public const int CopiesBytesMax = 10_000;

    /// <summary>True if a few objects have more than one piece, so that their downloads use streams.</summary>
    public bool HasLargeObjects { get; init; }

    public int SegmentBytes { get; init; }

    public int CompactMs { get; init; }

    public int CompactEntries { get; init; }

    public int CompactTail { get; init; }

    public int MessageBytesMax { get; init; }

    public int InflightMax { get; init; }

    /// <summary>Mean time between two rounds of maintenance somewhere.</summary>
    public int MaintenanceMs { get; init; }

    /// <summary>Every so many rounds of maintenance one looks for orphans as well.</summary>
    public int OrphanRounds { get; init; } = 6;

    /// <summary>Time of faults and of clients, in virtual milliseconds; then everything is healed.</summary>
    public int TroubledMs { get; init; } = 60_000;

    public int Operations { get; init; } = 220;

    /// <summary>The part of the troubled time after which the feature level rises; null if it stays at 1.</summary>
    public int? RaisePerMille { get; init; }

    /// <summary>Two buckets move in from another store.</summary>
    public bool Moves { get; init; }

    /// <summary>How the keys of the migration are deleted at its source; null if they stay there.</summary>
    public ReclaimPlan? Reclaim { get; init; }

    public bool Reclaims => Reclaim is not null;

    /// <summary>
    /// When a migration that begins below <see cref="Actors.Metadata.Feature.Reclaim"/> gets that level, in thousandths of
    /// <see cref="TroubledMs"/>; null if it begins at the highest level.
    /// </summary>
    public int? UpgradePerMille { get; init; }

    /// <summary>The longest pause between two rounds of a job of the move.</summary>
    public int MoveJobMs { get; init; }

    /// <summary>How often a request to the old store, or its answer, takes seconds before the cut.</summary>
    public int OldSlowPerMille { get; init; } = 40;

    /// <summary>A disk that was replaced returns to its node.</summary>
    public bool DisksReturn { get; init; }

    /// <summary>Some clients give up on a write, after milliseconds or seconds.</summary>
    public bool HasImpatientClients { get; init; }

    /// <summary>True if the run measures times. No applier lags then, and the models behave as production does.</summary>
    public bool IsTimed { get; init; }

    public SimTimeouts Timeouts => IsTimed ? SimTimeouts.Production : SimTimeouts.Short;

    /// <summary>Rewind is turned on as soon as the feature level allows it.</summary>
    public bool HasRewind { get; init; }

    /// <summary>True if compression is switched on and off, and data is converted.</summary>
    public bool Compresses => RaisePerMille is not null && Bug.Length == 0 && Seed % 3 != 1;

    /// <summary>The lasting fault of one drive; null for none.</summary>
    public DrivePlan? Drive { get; init; }

    /// <summary>What operators do.</summary>
    public static readonly Trouble[] Changes = [Trouble.NewDisk, Trouble.NewRing];

    private static readonly (int K, int M)[] Geometries = [(2, 1), (2, 1), (1, 1), (3, 2), (2, 2), (4, 2), (1, 2)];

    /// <summary>Every seed is another mix; with a bug it leans towards what that one needs.</summary>
    public static ClusterSettings Draw(ulong seed, string bug = "")
    {
        var random = new SimRandom((seed * 2) + 1);
        (int k, int m) = random.Pick(Geometries);
        int nodes = 1 + random.Next(7);
        int disks = random.Chance(250) ? 2 : 1;
        while (nodes * disks < k + m)
            (nodes, disks) = nodes < 7 && random.Chance(700) ? (nodes + 1, disks) : (nodes, disks + 1);
        bool badNetwork = random.Chance(600);
        IEnumerable<Trouble> all = Enum.GetValues<Trouble>().Except(Changes).Except(LinkFaults.All);
        var drawn = new ClusterSettings
        {
            Seed = seed,
            Bug = bug,
            Nodes = nodes,
            Replicas = nodes >= 5 && random.Chance(400) ? 5 : nodes >= 3 ? 3 : 1,
            DisksPerNode = disks,
            DataShards = k,
            ParityShards = m,
            LossPerMille = badNetwork ? random.Next(random.Chance(200) ? 300 : 60) : 0,
            DuplicatePerMille = badNetwork ? random.Next(500) : 0,
            ReplayPerMille = random.Chance(500) ? random.Next(20) : 0,
            DelayMs = 1 + random.Next(random.Chance(250) ? 100 : 8),
            DiskMs = 1 + random.Next(random.Chance(250) ? 120 : 8),
            TroubleMs = 400 + random.Next(4000),
            Troubles = [.. all.Where(_ => random.Chance(600))],
            Clients = 3 + random.Next(6),
            Keys = 2 + random.Next(6),
            BytesMax = random.Chance(150) ? 120_000 : random.Chance(300) ? 5_000 : 20_000,
            SegmentBytes = random.Chance(250) ? 16 << 10 : random.Chance(500) ? 64 << 10 : 1 << 20,
            CompactMs = random.Chance(250) ? 150 : 5_000,
            CompactEntries = random.Chance(250) ? 3 : 20 + random.Next(300),
            CompactTail = random.Next(10),
            MessageBytesMax = random.Chance(250) ? 400 : 1 << 20,
            InflightMax = random.Chance(250) ? 1 : 1 + random.Next(16),
            MaintenanceMs = random.Chance(250) ? 300 : 1_000 + random.Next(3_000),
            OrphanRounds = random.Chance(250) ? 1 : 6,
        };
        return WithChanges(Lean(drawn, random));
    }

    // Drawn by themselves: what the seeds of planted bugs draw stays as it is.
    private static ClusterSettings WithChanges(ClusterSettings drawn)
    {
        var random = new SimRandom(~drawn.Seed);
        Trouble[] changes = [.. Changes.Where(_ => random.Chance(300))];
        if (drawn.Bug is not ("" or nameof(Reclaims)))
            return drawn;
        if (changes.Length > 0)
            drawn = drawn with { Troubles = [.. drawn.Troubles, .. changes], TroubledMs = 80_000 };
        if (drawn.Seed % 5 == 0)
            drawn = drawn with { Troubles = [.. drawn.Troubles, .. LinkFaults.All], HasImpatientClients = true };
        if (drawn.Seed % 3 == 0 && drawn.SegmentBytes >= 1 << 20)
            drawn = drawn with { HasLargeObjects = true };
        if (drawn.Seed % 32 is 10 or 18)
            drawn = drawn with { UpgradePerMille = random.Next(600) };
        if (drawn.Seed % 16 == 2 || drawn.Bug == nameof(Reclaims))
            return Reclaiming(drawn);
        if (drawn.Seed % 8 == 3 || SeedRunner.Number("PREDA_REWIND") == 1)
            return drawn with { HasRewind = true, RaisePerMille = random.Next(200) };
        if (drawn.Seed % 8 == 2)
            return Moving(drawn);
        if (drawn.Seed % 8 == 6 || SeedRunner.Number("PREDA_DRIVES") == 1)
            return drawn.With(random.Pick(DrivePlan.All)) with { RaisePerMille = random.Chance(750) ? 0 : null };
        if (drawn.Seed % 8 == 7)
            return FailingInPart(drawn);
        if (drawn.Seed % 4 != 1)
            return drawn;
        drawn = drawn with { RaisePerMille = random.Next(1000) };
        return random.Chance(400) ? Returning(drawn) : drawn;
    }

    /// <summary>Adds a lasting fault, and removes the troubles that would replace it or its disk.</summary>
    public ClusterSettings With(DrivePlan drive) => this with
    {
        Drive = drive,
        Troubles = [.. Troubles.Except([Trouble.DiskErrors, Trouble.NewDisk])],
        TroubledMs = BadDrive.TroubledMs,
    };

    // Few other faults, because they would end those of the links.
    private static ClusterSettings FailingInPart(ClusterSettings drawn) => Grouped(drawn) with
    {
        Troubles =
            [.. LinkFaults.All, .. drawn.Troubles.Intersect([Trouble.Crash, Trouble.Freeze, Trouble.Clog, Trouble.NewRing])],
        TroubleMs = drawn.TroubleMs + 2_000,
        HasImpatientClients = true,
        RaisePerMille = 0,
    };

    // The clients of the move take the place of most others.
    private static ClusterSettings Moving(ClusterSettings drawn)
        => drawn with { Moves = true, Clients = 2, Operations = 40, MoveJobMs = drawn.Keys % 2 == 0 ? 2000 : 20_000 };

    // The consent needs a verified listing, and should come while the faults last.
    private static ClusterSettings Reclaiming(ClusterSettings drawn)
        => Moving(drawn) with { Reclaim = ReclaimPlan.Draw(drawn.Seed), MoveJobMs = 2000 };

    // The node is away twice: for the exchange, and for the return.
    private static ClusterSettings Returning(ClusterSettings drawn) => drawn with
    {
        Troubles = [.. drawn.Troubles, Trouble.NewDisk, Trouble.NewDisk],
        DisksReturn = true,
        TroubledMs = 110_000,
    };

    public override string ToString() =>
        $"seed {Seed}{(Bug.Length > 0 ? $" with {Bug}" : "")}: {Nodes} nodes, {Replicas} replicas, {DisksPerNode} disks each, RS({DataShards},{ParityShards}), "
        + $"loss {LossPerMille}, dup {DuplicatePerMille}, replay {ReplayPerMille}, delay {DelayMs}, disk {DiskMs}, trouble {TroubleMs} "
        + $"[{string.Join(' ', Troubles)}], {Clients} clients, {Keys} keys, {BytesMax} bytes, segments {SegmentBytes}, compact {CompactMs} ms, "
        + $"log {CompactEntries}+{CompactTail}, maintenance {MaintenanceMs}/{OrphanRounds}, until {TroubledMs}"
        + (RaisePerMille is { } raise ? $", level rises at {raise}" : "") + (DisksReturn ? ", disks return" : "")
        + (Moves ? ", buckets move in" : "") + (HasLargeObjects ? ", large objects" : "") + (HasRewind ? ", rewind" : "")
        + (HasImpatientClients ? ", impatient clients" : "") + (Drive is null ? "" : $", {Drive}")
        + (Reclaim is null ? "" : $", {Reclaim}") + (UpgradePerMille is { } upgrade ? $", upgraded at {upgrade}" : "");
}

/// <summary>Kinds of faults.</summary>
internal enum Trouble
{
    /// <summary>One machine loses power between two steps.</summary>
    Crash,

    /// <summary>One machine loses power in the middle of some later I/O.</summary>
    CrashInWrite,

    /// <summary>All machines lose power at once.</summary>
    CrashAll,

    /// <summary>Some links are cut both ways.</summary>
    Partition,

    /// <summary>Some links are cut one way.</summary>
    OneWay,

    /// <summary>A link is slow.</summary>
    Clog,

    /// <summary>A process is stopped for a while, and goes on.</summary>
    Freeze,

    /// <summary>A disk fails single calls.</summary>
    DiskErrors,

    /// <summary>A disk is full for a while.</summary>
    DiskFull,

    /// <summary>A disk is slow for a while.</summary>
    SlowDisk,

    /// <summary>A bit of a sealed shard is turned.</summary>
    Flip,

    /// <summary>A shard's bytes are those of another one.</summary>
    Misdirect,

    /// <summary>Leadership is handed over.</summary>
    Transfer,

    /// <summary>A wall clock jumps.</summary>
    ClockJump,

    /// <summary>A node comes back with an empty disk in the place of another one.</summary>
    NewDisk,

    /// <summary>A storage id is drained, or comes into the ring again.</summary>
    NewRing,

    /// <summary>Two nodes cannot reach each other.</summary>
    OneLink,

    /// <summary>A node cannot send, or cannot receive.</summary>
    OneDirection,

    /// <summary>The data port or the peer port of a node is blocked: from it, to it, or both.</summary>
    OnePort,
}
