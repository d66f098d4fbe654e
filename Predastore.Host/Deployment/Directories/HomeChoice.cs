using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;

namespace Predastore.Host.Deployment.Directories;

/// <summary>The home of a member is the directory with its node directory, and so with its metadata replica. Pure.</summary>
/// <param name="Current">The home that it has; null if it is new, or its home is lost, dead or not mounted.</param>
/// <param name="Wanted">The home that it should have.</param>
/// <param name="Problem">Why that is not the directory of <c>--metadata-dir</c>.</param>
internal sealed record HomeChoice(string? Current, string Wanted, string? Problem)
{
    /// <summary>The home until a start has moved it.</summary>
    public string BeforeMove => Current ?? Wanted;

    /// <exception cref="StartupException">No directory works.</exception>
    public static HomeChoice Of(HostDirectories found, MemberState state, DiskAssignment disks)
    {
        ClusterMember member = state.Self;
        bool isSole = state.Definition.Members.Count == 1;
        FoundDirectory? current = found.All.Where(one => one.Works && one.HasNode(state.Node)).MaxBy(one => (
            isSole && one.HasReplica, one.Path == state.ConfirmedHome, one.Path == member.Location.Home, one.HasReplica));
        bool isNew = found.IsNew && member.Mounts is null;
        string? problem = found.Metadata is { } named ? MountRules.WhyUnusable(named, isNew ? null : member) : null;
        FoundDirectory? wanted = (found.Metadata, problem, current) switch
        {
            (not null, null, _) => found.Metadata,
            (_, not null, not null) => current,
            (_, _, not null) when current != found.Former => current,
            _ => DataHome(found, member, disks) ?? current,
        };
        return wanted is not null ? new HomeChoice(current?.Path, wanted.Path, problem) : throw new StartupException(
            found.WhyUnusable(member) ?? "none of these directories is a disk of this node; specify its data directories");
    }

    // A new drive is refilled from the mirrors. Any other replica goes to a disk that is surely mounted.
    private static FoundDirectory? DataHome(HostDirectories found, ClusterMember member, DiskAssignment disks)
    {
        FoundDirectory[] working = [.. found.Data.Where(one => one.Works && disks.InUse.Contains(one.Path))];
        return working.Any(one => one.HasMirrorStamp)
            ? working.Where(one => one.Disk is not null || MountRules.WhyNoDisk(one, member, found.Disks) is null)
                .MinBy(one => (one.HasMirrorStamp, !one.HasMirror, one.Disk is not null))
            : working.Where(one => MountRules.WhyUnusable(one, null) is null).MaxBy(one => one.Disk is not null);
    }
}
