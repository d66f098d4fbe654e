using System.CommandLine;
using Predastore.Actors.Backups;
using Predastore.Actors.Backups.Repositories;
using Predastore.Actors.Metadata;
using Predastore.Host.Backups;
using Predastore.Host.Config;
using Predastore.Host.Terminal;

namespace Predastore.Host.Commands;

/// <summary>What the commands that use a repository of backups have in common.</summary>
internal static class RepositoryOptions
{
    public static Option<string> Place(string name, bool isRequired = true) => new(name)
    {
        Description =
            "The repository: a folder, or s3://BUCKET/PREFIX in the store that $AWS_ENDPOINT_URL and the other variables "
            + "of the AWS tools name.",
        HelpName = "PLACE",
        Required = isRequired,
    };

    public static Option<string?> At(string otherwise = "the newest") => new("--at")
    {
        Description = "A snapshot of the repository: its number, or the last one until a time like 2027-01-31T12:00Z. "
            + $"The default is {otherwise}.",
        HelpName = "SNAPSHOT",
    };

    /// <summary>Runs a command's work on a repository that exists.</summary>
    public static Task<int> UseAsync(
        CommandContext context, string place, Func<Repository, Task<ExitCode>> work, CancellationToken cancel)
        => GuardAsync(context, async () =>
        {
            using IRepositoryFiles files = RepositoryLocation.Open(place, context.Environment, context.Time, context.Error);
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
