using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Problems;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Joining;
using Predastore.Host.Deployment.Members;
using Predastore.Host.Plans;
using Predastore.Http.Admin;
using Predastore.Shards.Disk;

namespace Predastore.Host.Deployment.Directories;

/// <summary>
/// The part of a start that needs the metadata: IDs for additional disks, the feature level for new flags, and the record of the
/// mount points. A node opens its disks and mirrors when it starts, so it then starts again, before it has reported ready.
/// </summary>
/// <param name="member">This host.</param>
/// <param name="additional">The directories that become disks, each with its layout.</param>
/// <param name="mounts">What to record as <see cref="ClusterMember.Mounts"/>; null for nothing.</param>
/// <param name="deferredFlag">A flag that this start has not applied, because it did not know the feature level.</param>
internal sealed class DirectorySetup(
    LocalMember member, IReadOnlyList<(string Directory, DiskLayout? Layout)> additional,
    IReadOnlyDictionary<string, FolderPlace>? mounts, string? deferredFlag)
{
    private static readonly TimeSpan StartPause = TimeSpan.FromMilliseconds(100), UpgradePause = TimeSpan.FromSeconds(2);

    private readonly IReadOnlyList<uint> _disks = member.Self.Disks;
    private readonly bool _isAlone = member.Definition.IsAlone;
    private volatile bool _isPending = additional.Count > 0 || deferredFlag is not null;
    private volatile string? _refusal;

    /// <summary>What the start has found wrong with the directories, for the status.</summary>
    public required IReadOnlyList<string> Problems { get; init; }

    /// <summary>The data directory that holds the metadata, unless the operator has chosen it for that.</summary>
    public string? DataHome { get; init; }

    /// <summary>True while the node expects to start again.</summary>
    public bool IsPending => _isPending;

    /// <summary>The feature level that this run has seen.</summary>
    public uint? Level { get; private set; }

    public IEnumerable<string> Warnings() => Problems.Append(_refusal).Append(RemovedHome()).OfType<string>();

    public Job Attach(MemberNode node, IMembership membership)
    {
        node.Node.Reports.AddProblems(() => ProblemKinds.DirectoryUnused.OfThisNode(Warnings()));
        return new Job("setup of the directories", JobEffects.None, StartPause, round => RoundAsync(node, membership, round))
        {
            Tolerates = error => error is StoreException,
        };
    }

    private async Task RoundAsync(MemberNode node, IMembership membership, JobRound round)
    {
        if (!node.Node.IsReady || node.Node.Levels.IsRaising)
            return;
        if (_isPending)
            Level = (await node.Node.Reports.ClusterRowsAsync(round.Cancel)).Cluster.FeatureLevel;
        if (deferredFlag is not null)
        {
            round.IsLast = true;
            await membership.RestartAsync(deferredFlag);
            return;
        }

        if (_isPending && Level < Feature.OneDefinition)
            Refuse($"that needs feature level {Feature.OneDefinition}; run 's3d admin upgrade finish', and restart the node");
        if (node.Node.Store.FeatureLevel < Feature.OneDefinition || member.IsProvisional)
        {
            round.Pause = _isPending ? null : UpgradePause;
            return;
        }

        try
        {
            await new DefinitionStore(node.Node.Store, member).ChangeAsync(Change, round.Cancel);
        }
        catch (Exception error) when (error is StartupException or AdminException)
        {
            Refuse(error.Message);
        }

        // Outdated member files may also have lacked a disk, or have lost the change that --advertise made.
        round.IsLast = true;
        if (member.Definition.Find(member.Node)?.Disks.Except(_disks).Any() == true)
            await membership.RestartAsync("its new disks");
        else if (member.Definition.IsAlone != _isAlone)
            await membership.RestartAsync("its peer ports");
        else
            _isPending = false;
    }

    // It does not move by itself, because operators have removed a disk in order to reserve its drive for the metadata.
    private string? RemovedHome() => DataHome is not null && member.Definition.Find(member.Node) is { HasReplica: true } self
        && self.Disks.All(id => self.Location.Directories.GetValueOrDefault(id) != DataHome)
        ? $"the removed disk in {DataHome} still holds its metadata, so keep that drive mounted, and restart the node without "
            + "the directory; to leave the metadata there, name it with --metadata-dir"
        : null;

    private ClusterDefinition Change(ClusterDefinition known)
    {
        if (known.Find(member.Node) is not { } self)
            return known;
        known = known.With(self with { Mounts = mounts ?? self.Mounts });

        // A disk that this start did not know may be one of these directories.
        return _isPending && !self.Disks.Except(_disks).Any() ? AdmissionRules.AddDisks(known, self.Node, additional) : known;
    }

    private void Refuse(string why) => (_refusal, _isPending) = (_isPending
        ? $"it has not added {string.Join(" and ", additional.Select(disk => disk.Directory))} as a disk: {why}"
        : $"it cannot record its mount points: {why}", false);
}
