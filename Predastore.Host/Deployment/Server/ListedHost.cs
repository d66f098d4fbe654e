using Predastore.Host.Config;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Deployment.Members;
using Predastore.Host.Terminal;

namespace Predastore.Host.Deployment.Server;

/// <summary>Finds the directories of this host in a host list.</summary>
internal sealed class ListedHost(ClusterFlags flags, CommandContext context, StartAttempt attempt)
{
    // The name of a new container may take a moment to resolve.
    private static readonly TimeSpan NamePatience = TimeSpan.FromSeconds(60), NamePause = TimeSpan.FromSeconds(1);

    public static string NotListed(HostList list) => $"none of the hosts {string.Join(' ', list.Hosts)} is this machine; correct "
        + "the list, or name this host with --advertise";

    // A member whose address has changed is no longer in the list. It finds its directories by their member files.
    public async Task<IReadOnlyList<string>> DirectoriesAsync(HostList list, OwnAddress address, CancellationToken cancel)
    {
        string problem = NotListed(list);
        for (long started = context.Time.GetTimestamp(); ; await Task.Delay(NamePause, context.Time, cancel))
        {
            if (await address.FindNamedAsync(cancel) is { } host && list.Directories.Contains(host))
                return ServerWords.Folders(list.Directories[host]);
            IReadOnlyList<string>[] used =
            [
                .. list.Directories.Select(ServerWords.Folders).DistinctBy(directories => string.Join('\n', directories))
                    .Where(directories => HostDirectories.Read(directories, null, probes: false).State is not null),
            ];
            if (used is [var own])
                return own;
            if (flags.Advertise is not null || list.Hosts.All(HostAddress.IsAddress)
                || context.Time.GetElapsedTime(started) > NamePatience)
                throw new StartupException(problem, ExitCode.Usage);
            attempt.Warn([problem]);
        }
    }
}
