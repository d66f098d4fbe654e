using System.Security.Cryptography;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Features.Alerts;
using Predastore.Host.Files;
using Predastore.Host.Terminal;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Deployment.Server;

/// <summary>Sends the <see cref="LastAlert"/> of a store with one host. In a cluster, the other hosts report it.</summary>
internal sealed class ServerFailure(ServerSettings settings, CommandContext context)
{
    // A target has 15 seconds to connect, and 15 to confirm. The directories may hang.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(45);

    /// <summary>Runs the server, and reports its failure.</summary>
    public async Task<ExitCode> WatchAsync(Func<Task<ExitCode>> run)
    {
        ExitCode code;
        try
        {
            code = await run();
        }
        catch (Exception error)
        {
            await ReportAsync(error.Message);
            throw;
        }

        if (code == ExitCode.Failed)
            await ReportAsync("its node has failed, and the last line of its log says why");
        return code;
    }

    private async Task ReportAsync(string reason)
    {
        using var limit = new CancellationTokenSource(Timeout, context.Time);
        try
        {
            foreach (string line in await Task.Run(() => SendAsync(reason, limit.Token)).WaitAsync(limit.Token))
                await context.Error.WriteLineAsync($"s3d: warning: {line}");
        }
        catch (Exception error)
            when (error is StartupException or IOException or UnauthorizedAccessException or OperationCanceledException)
        {
            // Another process has the store and reports for it, or nothing can be read. The first error is the one to print.
        }
    }

    private async Task<IEnumerable<string>> SendAsync(string reason, CancellationToken cancel)
    {
        IReadOnlyList<string> directories = settings.AllDirectories;
        MemberState? state = directories.Select(MemberDirectories.StateIn).MaxBy(one => one?.Serial);
        string[] nodes = [.. directories.Select(directory => StorePaths.NodeOf(directory, state?.Node ?? 1))];
        string? log = nodes.Select(node => Path.Combine(node, ProblemLogFile.Name)).Where(File.Exists)
            .MaxBy(File.GetLastWriteTimeUtc);
        if (log is null || state?.Definition.Members.Count > 1)
            return [];
        foreach (string folder in directories.Select(StorePaths.DiskOf).Concat(nodes.Select(DbOf)))
            FolderLocks.RequireFree(folder);

        // Without the master key, the targets that have no secret still work.
        byte[][] keys =
            RawKeys.Split(MemberKeys.Read(settings.MasterKeyFiles.Concat(directories.Select(StoreKeys.MasterFileOf))));
        using var masters = new MasterKeys([.. keys.DefaultIfEmpty(RandomNumberGenerator.GetBytes(MasterKey.SizeBytes))
            .Take(MasterKeys.KeysMax).Select(key => new MasterKey(key))]);
        return await new LastAlert(log, masters, context.Time).SendAsync(reason, cancel);

        static string DbOf(string node) => Path.Combine(node, StorePaths.DbName);
    }
}
