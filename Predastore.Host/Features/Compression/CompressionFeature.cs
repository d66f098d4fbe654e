using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Problems;
using Predastore.Host.Config;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Compression;
using Predastore.Http.Requests;
using Predastore.Http.Server;

namespace Predastore.Host.Features.Compression;

/// <summary>Compression. It stores the default of the node's variable, once for each start and before the first upload.</summary>
internal sealed class CompressionFeature(NodeContext context) : NodeFeature
{
    // A full disk must not keep the node unready.
    private const int QuickAttempts = 30;

    // An unfinished upgrade can keep the job waiting for weeks.
    private const int QuickRounds = 300;

    private readonly Given? _variable = context.Plan.Settings.SourceOf(NodeSetting.Compression);
    private readonly IObjectStore _store = context.Node.Store;
    private volatile int _attemptsLeft = context.Plan.Of(NodeSetting.Compression) is null ? 0 : QuickAttempts;
    private long _rounds;

    // Below the feature level nothing is compressed anyway.
    public override string? WaitsFor
        => _attemptsLeft > 0 && _store.FeatureLevel >= Feature.Compression ? "it is storing the default for compression" : null;

    public override IEnumerable<Problem> Problems() => _variable is { Switch: null }
        ? [ProblemKinds.SettingsWrong.OfThisNode($"{_variable.Source} has no effect. Set it to on or off.")]
        : [];

    public override IEnumerable<AdminAction> Actions(Gate gate) => new CompressionAdmin(gate, context.Node.Maintenance).Actions();

    public override IEnumerable<Job> Jobs(S3Endpoint gateway) => _variable?.Switch is not { } compresses ? [] :
    [
        new("compression variable", JobEffects.None, TimeSpan.FromMilliseconds(100), round => StoreAsync(compresses, round))
        {
            Tolerates = error => error is StoreException,
        },
    ];

    private async Task StoreAsync(bool compresses, JobRound round)
    {
        round.Pause = _rounds++ < QuickRounds ? null : TimeSpan.FromSeconds(1);
        if (!context.HasJoined || _store.FeatureLevel < Feature.Compression)
            return;
        try
        {
            var command = new Command
            {
                ChangeCompression = new() { Default = compresses },
                Audit = new() { Who = _variable!.Source, Action = "SetCompression", Target = $"store: {_variable.Text}" },
            };
            QueryResult stored = await _store.QueryAsync(new Query { GetCluster = new() }, round.Cancel);
            round.IsLast = stored.Counters.Compresses == compresses
                || await _store.ExecuteAsync(command, round.Cancel) is { Code: ResultCode.ResultOk };
        }
        finally
        {
            _attemptsLeft = round.IsLast ? 0 : Math.Max(0, _attemptsLeft - 1);
        }
    }
}
