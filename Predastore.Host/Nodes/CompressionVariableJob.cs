using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Host.Config;

namespace Predastore.Host.Nodes;

/// <summary>Stores the compression default of a node's environment, once for each start and before its first upload.</summary>
internal sealed class CompressionVariableJob(Given? variable, IObjectStore store, Func<bool> hasJoined)
{
    // A full disk must not keep the node unready.
    private const int QuickAttempts = 30;

    // An unfinished upgrade can keep the job waiting for weeks.
    private const int QuickRounds = 300;

    private volatile int _attemptsLeft = variable?.Switch is null ? 0 : QuickAttempts;
    private long _rounds;

    /// <summary>True while the node should not be ready. Below the feature level nothing is compressed anyway.</summary>
    public bool IsPending => _attemptsLeft > 0 && store.FeatureLevel >= Feature.Compression;

    /// <summary>Older releases started with any value, so a wrong one is not refused.</summary>
    public string[] Warnings => variable is { Switch: null } ? [$"{variable.Source} has no effect. Set it to on or off."] : [];

    public IEnumerable<Job> Jobs => variable?.Switch is not { } compresses ? [] :
    [
        new("compression variable", JobEffects.None, TimeSpan.FromMilliseconds(100), round => StoreAsync(compresses, round))
        {
            Tolerates = error => error is StoreException,
        },
    ];

    private async Task StoreAsync(bool compresses, JobRound round)
    {
        round.Pause = _rounds++ < QuickRounds ? null : TimeSpan.FromSeconds(1);
        if (!hasJoined() || store.FeatureLevel < Feature.Compression)
            return;
        try
        {
            var command = new Command
            {
                ChangeCompression = new() { Default = compresses },
                Audit = new() { Who = variable!.Source, Action = "SetCompression", Target = $"store: {variable.Text}" },
            };
            QueryResult stored = await store.QueryAsync(new Query { GetCluster = new() }, round.Cancel);
            round.IsLast = stored.Counters.Compresses == compresses
                || await store.ExecuteAsync(command, round.Cancel) is { Code: ResultCode.ResultOk };
        }
        finally
        {
            _attemptsLeft = round.IsLast ? 0 : Math.Max(0, _attemptsLeft - 1);
        }
    }
}
