using Predastore.Actors.Backups.Repositories;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Features.Backups;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Backups;

namespace Predastore.Host.Commands.Admin;

/// <summary>
/// Finds the repository of the schedule for a command without <c>--repository</c>. The command may run on another machine than
/// the schedule, or while the disk is not mounted, so the repository must exist already.
/// </summary>
internal static class ScheduledRepository
{
    /// <param name="config">The cluster file, if one was given. If it has a schedule, no node needs to run.</param>
    /// <param name="target">The cluster to ask otherwise.</param>
    /// <param name="context">The world.</param>
    /// <param name="cancel">Cancels the search.</param>
    public static async Task<IRepositoryFiles> OpenAsync(
        string? config, Func<StatusTarget> target, CommandContext context, CancellationToken cancel)
    {
        TextWriter error = TextWriter.Synchronized(context.Error);
        IRepositoryFiles files = config is not null && BackupTable.Of(ClusterFile.Load(config).Settings) is { } table
            ? RepositoryLocation.Open(table, context.Time, text => error.WriteLine($"s3d: warning: {text}"))
            : RepositoryLocation.Open(await AskAsync(target, context.Time, cancel), context);
        try
        {
            if (!await Repository.IsAtAsync(files, cancel))
                throw Usage($"the schedule uses {files.Name}, but this machine finds no repository at that location");
            error.WriteLine($"Using the repository of the schedule, {files.Name}.");
            return files;
        }
        catch
        {
            files.Dispose();
            throw;
        }
    }

    private static async Task<string> AskAsync(Func<StatusTarget> target, TimeProvider time, CancellationToken cancel)
    {
        BackupSchedule schedule;
        try
        {
            schedule = await new AdminClient(time).RunAsync(
                target(), BackupActions.Status, new NoArguments(), AdminClient.ActionTimeout, cancel);
        }
        catch (StartupException error)
        {
            throw new StartupException(
                $"without --repository LOCATION, the command must ask the cluster: {error.Message}", error.ExitCode);
        }

        return schedule.Repository switch
        {
            null => throw Usage("the cluster has no backup schedule"),
            { } bucket when BackupBucket.Is(bucket) => throw Usage($"the schedule uses {bucket}, whose key only the nodes have"),
            { } directory => directory,
        };
    }

    /// <summary>Keeps a restored or cloned cluster from writing to the repository of the original by default.</summary>
    public static async Task RequireHealthyAsync(StatusTarget target, TimeProvider time, CancellationToken cancel)
    {
        BackupSchedule schedule = await new AdminClient(time).RunAsync(
            target, BackupActions.Status, new NoArguments(), AdminClient.ActionTimeout, cancel);
        if (schedule is not { State: BackupSchedule.On or BackupSchedule.Overdue, LastFault: null })
            throw Usage("the schedule is not running normally (see 's3d admin backup status')");
    }

    private static StartupException Usage(string problem) => new($"{problem}; give --repository LOCATION", ExitCode.Usage);
}
