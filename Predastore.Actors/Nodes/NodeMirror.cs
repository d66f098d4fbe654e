using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Replica;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Mirror;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Nodes;

/// <summary>
/// Keeps as many copies of its replica on a node's disks as the <see cref="MirrorPlan"/> gives it. Thread-safe.
/// </summary>
internal sealed class NodeMirror(ClusterNodeSettings settings, ReplicaMirror mirror) : IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2), SurveyPause = TimeSpan.FromSeconds(6);

    // What the other voters last reported. One that restarts must not make the copies move.
    private readonly Dictionary<uint, VoterMirrors> _voters = [];
    private long _surveyed;
    private volatile uint[] _removed = [];
    private volatile int _wanted = mirror.Copies;

    /// <summary>Called if no copy can be made, because the one in use is damaged.</summary>
    public event Action? SourceDamaged;

    public ReplicaMirror Mirror => mirror;

    /// <inheritdoc cref="ReplicaMirror.SafeCopies"/>
    public int SafeCopies => mirror.SafeCopies(FailedDisks());

    /// <summary>How many copies there should be.</summary>
    public int Wanted => _wanted;

    /// <inheritdoc cref="MirrorWish.SlowDisks"/>
    public Func<string[]> SlowDisks { get; set; } = static () => [];

    /// <summary>True if enough disks have room for all copies, so a full primary is about to be replaced.</summary>
    public bool CanLeaveFullDisk => Wanted > 1 && mirror.PlacesWithRoom >= Wanted;

    /// <summary>Tells by its ID whether a disk is out of service. Its copy moves as that of a slow disk does.</summary>
    public Func<uint, bool> HasFailed { get; set; } = static _ => false;

    /// <summary>Asks another node for its report; null if it does not respond.</summary>
    public Func<uint, CancellationToken, Task<NodeReport?>> ReportOf { get; set; }
        = static (_, _) => Task.FromResult<NodeReport?>(null);

    /// <summary>How many copies it can have as one of several voters. Data disks must not slow a dedicated drive.</summary>
    public int Possible => MayCopy(settings) && settings.DiskOfReplica is not null
        ? Math.Max(mirror.Copies, mirror.Places - FailedDisks().Length)
        : 1;

    /// <summary>Null for a node that can keep no copies, and has none left.</summary>
    /// <exception cref="IOException">Nobody can tell which copy is current.</exception>
    public static NodeMirror? Open(ClusterNodeSettings settings, string folder, IDisk disk, IOrderedKvFactory databases)
    {
        string[] disks = [.. settings.StorageFolders.OrderBy(storage => storage.Key).Select(storage => storage.Value)];
        bool isOnly = settings.System.DbNodes.Count == 1;
        if (!isOnly && settings.DiskOfReplica is null)
            settings = settings with { DiskOfReplica = DiskBeside(folder, disks) };

        // Other hosts fill a new replica, so what an earlier one has left on the disks does not count.
        bool hasCopies = (MirrorSettings.IsOn(disks) && (isOnly || !settings.NewReplica))
            || MirrorStamp.Read(disk, folder) is { Needed: > 1 } or { Members.Length: > 1 }
            || disk.Exists(Path.Combine(folder, ReplicaMirror.UnconfirmedName));
        if (!hasCopies && !(MayCopy(settings) && (isOnly || settings.DiskOfReplica is not null)))
            return null;
        var places = new MirrorSettings(folder, disks)
        {
            SharedDisk = settings.DiskOfReplica,
            DeclaredLost = settings.NewDisks.Count + (settings.NewReplica ? 1 : 0),
            NeedsConfirmation = !isOnly && settings.NewDisks.Count == 0,
            IsNewReplica = !isOnly && settings.NewReplica,
        };
        return new NodeMirror(settings, new ReplicaMirror(places, disk, databases, TimeProvider.System));
    }

    /// <summary>Makes the copies of a replica that is about to create a cluster, so that its first write has them.</summary>
    public void Begin(RaftReplica replica)
    {
        replica.Group.MayBeStale = mirror.IsUnconfirmed;
        if (replica is { Identity: null, Settings: { UsedDisk: null, DbNodes.Count: 1 } })
            Keep(replica, CopiesOfSoleVoter(settings.ParityShards), settings.ParityShards, CancellationToken.None);
    }

    public Job JobOf(RaftReplica replica, MetadataMachine machine) => new(
        "copying of the metadata", JobEffects.None, Pause, round => RunAsync(replica, machine, round.Cancel))
    {
        // The replica opens its state anew.
        Tolerates = error => error is StateClosedException or ObjectDisposedException,
    };

    public void Dispose() => mirror.Dispose();

    // As in a cluster file with /mnt/disk1/db and /mnt/disk1/shards. The paths decide, because a dead drive tells nothing. A
    // disk that still has the mirror of a sole voter stays a place of its own.
    private static string? DiskBeside(string folder, string[] disks)
        => Array.FindAll(disks, disk => Path.GetDirectoryName(disk) == Path.GetDirectoryName(folder)) is [var only]
            && !MirrorSettings.IsOn([only]) ? only : null;

    private static bool MayCopy(ClusterNodeSettings settings) => settings.CopiesReplica && settings.StorageFolders.Count > 1;

    private async Task RunAsync(RaftReplica replica, MetadataMachine machine, CancellationToken cancel)
    {
        if (replica is not { Identity: not null, Group.Status: { Phase: RaftPhase.Running } status })
            return;
        if (mirror.IsUnconfirmed || status.Abstains)
        {
            await ConfirmAsync(replica, status, cancel).ConfigureAwait(false);
            return;
        }

        if (!status.Readable || machine.ClusterFeatureLevel < Feature.Mirrors)
            return;
        QueryResult rows = machine.Answer(new Query { GetCluster = new GetCluster() });
        _removed = [.. rows.Storages.Where(disk => disk.State == StorageState.StorageRemoved).Select(disk => disk.Id)];
        RingRow ring = rows.Rings[0];
        int parity = (int)ring.ParityShards;

        // The other voters confirm a start with missing disks, so it needs no minimum of stamps.
        (int copies, int losses) = (1, mirror.Places);
        if (status.IsSoleVoter)
            (copies, losses) = (CopiesOfSoleVoter(parity), parity);
        else if (status.Members.IsVoter(status.Id) && machine.ClusterFeatureLevel >= Feature.MirroredVoters)
            copies = await CopiesAmongVotersAsync(status, ring, cancel).ConfigureAwait(false);
        _wanted = copies;
        if (copies == 1 && mirror.IsPlain)
            return;

        // A copy may take hours, which is too long for a thread of the pool.
        await Task.Factory.StartNew(
            () => KeepOrFail(replica, copies, losses, cancel), cancel, TaskCreationOptions.LongRunning, TaskScheduler.Default)
            .ConfigureAwait(false);
    }

    private async Task ConfirmAsync(RaftReplica replica, RaftStatus status, CancellationToken cancel)
    {
        if (!status.Abstains)
        {
            mirror.Confirm();
            replica.Group.MayBeStale = false;
            return;
        }

        uint[] asked = [.. replica.Settings.DbNodes.Where(node => node != settings.System.Node)];
        NodeReport?[] reports = await AskOthersAsync(asked, cancel).ConfigureAwait(false);
        var survey = new MirrorSurvey(replica.Group.Status, asked, [.. reports.OfType<NodeReport>()]);
        if (survey.IsStale)
            replica.Refuse($"the metadata in {mirror.MemberDirectories[0]} is older than its copy on a disk that is missing",
                ReplicaFaultKind.Damaged);
        else if (survey.Floor is { } floor)
            replica.Group.Rejoin(floor);
    }

    // Nobody knows which device has a folder beside the disks, so that copy is an extra one.
    private int CopiesOfSoleVoter(int parity)
        => parity > 0 && MayCopy(settings) ? Math.Min(mirror.Places, parity + (settings.DiskOfReplica is null ? 2 : 1)) : 1;

    private async Task<int> CopiesAmongVotersAsync(RaftStatus status, RingRow ring, CancellationToken cancel)
    {
        uint[] nodes = [.. status.Members.Voters.Select(voter => voter.Node)];
        if (Possible == 1 || MirrorPlan.DisksSpared([.. nodes.Select(_ => 1)]) >= ring.ParityShards)
            return 1;
        if (TimeProvider.System.GetElapsedTime(_surveyed) > SurveyPause || !nodes.All(_voters.ContainsKey))
        {
            _surveyed = TimeProvider.System.GetTimestamp();
            foreach (NodeReport? report in await AskOthersAsync(nodes, cancel).ConfigureAwait(false))
            {
                if (report?.Replica is { } other)
                    _voters[report.Node] = new(report.Node, Math.Max(1, (int)other.Copies), (int)other.CopiesPossible);
            }
        }

        _voters[status.Id.Node] = new VoterMirrors(status.Id.Node, mirror.Copies, Possible);
        IEnumerable<VoterMirrors> voters = nodes.Select(
            node => _voters.GetValueOrDefault(node, new VoterMirrors(node, 1, ring.Members.Count(disk => disk.Node == node))));
        return MirrorPlan.CopiesOf(status.Id.Node, voters, (int)ring.ParityShards);
    }

    private Task<NodeReport?[]> AskOthersAsync(IEnumerable<uint> nodes, CancellationToken cancel)
        => Task.WhenAll(nodes.Where(node => node != settings.System.Node).Select(node => ReportOf(node, cancel)));

    // A removed disk is about to be unplugged, unless it is reserved for the replica.
    private string[] FailedDisks() => [.. settings.StorageFolders
        .Where(disk => HasFailed(disk.Key) || (_removed.Contains(disk.Key) && disk.Value != settings.DiskOfReplica))
        .Select(disk => disk.Value)];

    private void KeepOrFail(RaftReplica replica, int copies, int losses, CancellationToken cancel)
    {
        try
        {
            Keep(replica, copies, losses, cancel);
        }
        catch (KvException error) when (error.Failure == KvFailure.Damaged)
        {
            SourceDamaged?.Invoke();
            throw new ExpectedFault(error.Message);
        }

        if (mirror.Copies < Wanted && mirror.Troubles.ToArray() is [_, ..] troubles)
            throw new ExpectedFault(string.Join("; ", troubles));
    }

    private void Keep(RaftReplica replica, int copies, int losses, CancellationToken cancel)
    {
        _wanted = copies;
        string[] failed = FailedDisks();

        // A single copy returns to the replica's own directory, so it has to wait until that disk works again.
        if (copies == 1 && failed.Contains(settings.DiskOfReplica))
            return;
        var wish = new MirrorWish(replica.Self.Incarnation, replica.Identity?.ClusterId, copies, losses);
        mirror.Keep(wish with { SlowDisks = [.. SlowDisks(), .. failed] }, cancel);
    }
}
