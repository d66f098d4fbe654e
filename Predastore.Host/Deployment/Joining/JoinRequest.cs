using Predastore.Actors.Metadata;
using Predastore.Host.Config;
using Predastore.Host.Deployment.ClusterFiles;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Keys;

namespace Predastore.Host.Deployment.Joining;

/// <summary>
/// How <c>s3d token</c> asks a node with a cluster file to accept joins: it creates an empty file in the node directory, which an
/// S3 key cannot do. The node deletes the file once its membership port is open.
/// </summary>
internal static class JoinRequest
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20), Pause = TimeSpan.FromMilliseconds(100);

    public static string PathIn(string nodeFolder) => Path.Combine(nodeFolder, "accept-joins");

    /// <exception cref="StartupException">The master key is wrong, or the node does not respond.</exception>
    public static async Task<(MemberState State, ClusterAuthority Authority)> SendAsync(
        string nodeFolder, IReadOnlyList<string> keyFiles, TimeProvider time, CancellationToken cancel)
    {
        if (!Directory.Exists(nodeFolder))
            throw new StartupException($"{nodeFolder} does not exist; specify the --base-path of the node", ExitCode.Usage);
        _ = Open(nodeFolder, keyFiles);
        string request = PathIn(nodeFolder);
        await File.WriteAllBytesAsync(request, [], cancel);
        try
        {
            for (long began = time.GetTimestamp(); time.GetElapsedTime(began) < Timeout; await Task.Delay(Pause, time, cancel))
            {
                if (!File.Exists(request) && Open(nodeFolder, keyFiles) is { State.Definition.HasMembershipPorts: true } member)
                    return member;
            }
        }
        finally
        {
            File.Delete(request);
        }

        throw new StartupException(FileMemberState.Read(nodeFolder) is null
            ? $"joins need feature level {Feature.OneDefinition}; start the node, and run 's3d admin upgrade finish'"
            : "the node has not opened its port for joins; start it, and check 's3d status'", ExitCode.Refused);
    }

    private static (MemberState State, ClusterAuthority Authority)? Open(string nodeFolder, IReadOnlyList<string> keyFiles)
    {
        if (FileMemberState.Read(nodeFolder) is not { Secrets.Count: > 0 } state)
            return null;
        return ClusterAuthority.CurrentOf(state, MemberKeys.Read(keyFiles)) is { } authority
            ? (state, authority)
            : throw new StartupException($"{keyFiles[0]} is not the master key of this cluster; correct --encryption-key-file");
    }
}
