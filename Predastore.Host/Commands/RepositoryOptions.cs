using System.CommandLine;
using Predastore.Actors.Backups;
using Predastore.Actors.Backups.Repositories;
using Predastore.Actors.Metadata;
using Predastore.Host.Config;
using Predastore.Host.Features.Backups;
using Predastore.Host.Terminal;

namespace Predastore.Host.Commands;

/// <summary>The options and the error handling that the backup and restore commands share.</summary>
internal static class RepositoryOptions
{
    public static Option<string> Location(string name, bool isRequired = true) => new(name)
    {
        Description = "The backup repository: a directory, or s3://BUCKET/PREFIX. For a bucket, set $AWS_ENDPOINT_URL, "
            + "$AWS_ACCESS_KEY_ID and $AWS_SECRET_ACCESS_KEY." + (isRequired ? "" : " Default: that of the schedule."),
        HelpName = "LOCATION",
        Required = isRequired,
    };

    public static Option<string?> At(string otherwise = "the newest") => new("--at")
    {
        Description = "The snapshot of the repository: its number, or a time like 2027-01-31T12:00Z for the last snapshot "
            + $"up to then. Default: {otherwise}.",
        HelpName = "SNAPSHOT",
    };

    /// <summary>Runs a command's work on an existing repository.</summary>
    public static Task<int> UseAsync(
        CommandContext context, string location, Func<Repository, Task<ExitCode>> work, CancellationToken cancel)
        => GuardAsync(context, async () =>
        {
            using IRepositoryFiles files = RepositoryLocation.Open(location, context);
            return await work(await Repository.OpenAsync(files, cancel));
        });

    /// <inheritdoc cref="CommandLine.GuardAsync"/>
    public static Task<int> GuardAsync(CommandContext context, Func<Task<ExitCode>> work)
        => CommandLine.GuardAsync(context, async () =>
        {
            try
            {
                return await work();
            }
            catch (Exception error) when (error is RepositoryException or StoreException or RestoreRefusedException)
            {
                throw new StartupException(error.Message, ExitCode.Refused);
            }
        });
}
