using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Directories;

namespace Predastore.Host.Deployment.ClusterFiles;

/// <summary>
/// The member file of a node with a cluster file. It is in the node directory, because the directory of the cluster file may be
/// read-only. A node that loses it starts from its cluster file, and learns the definition again.
/// </summary>
internal static class FileMemberState
{
    /// <summary>Null if the file is missing or damaged.</summary>
    public static MemberState? Read(string nodeFolder)
    {
        MemberState? state = null;
        StoreFiles.Try(() => state = MemberState.TryDecode(StoreFiles.Read(PathIn(nodeFolder))));
        return state?.Definition.Import is null ? null : state;
    }

    public static void Write(string nodeFolder, MemberState state) => StoreFiles.Write(PathIn(nodeFolder), state.Encode());

    /// <summary>After a restore the cluster file counts, unless there may be hosts that it does not list.</summary>
    public static void ForgetUnlessJoined(string nodeFolder)
    {
        if (Read(nodeFolder) is { Definition.HasMembershipPorts: false })
            File.Delete(PathIn(nodeFolder));
    }

    private static string PathIn(string nodeFolder) => Path.Combine(nodeFolder, StorePaths.MemberFileName);
}
