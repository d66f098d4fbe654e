using Predastore.Actors.Metadata;

namespace Predastore.Actors.Objects;

/// <summary>Runs commands that the limits of buckets, users and open uploads must not stop.</summary>
public static class UnlimitedCommands
{
    /// <summary>For a command that recovers or imports data, or carries out the configuration.</summary>
    public static Task<CommandResult> ExecuteUnlimitedAsync(this IObjectStore store, Command command, CancellationToken cancel)
    {
        command.Unlimited = store.FeatureLevel >= Feature.StoreLimits;
        return store.ExecuteAsync(command, cancel);
    }
}
