using Microsoft.Extensions.Logging;
using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Nodes;

/// <summary>Brings the cluster to the next feature level. Thread-safe.</summary>
public sealed class NodeLevels
{
    private static readonly TimeSpan RaiseTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RaisePauseMin = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan RaisePauseMax = TimeSpan.FromSeconds(5);

    private readonly IMetadata _metadata;
    private readonly NodePeers _peers;
    private readonly NodeReports _reports;
    private readonly ClockRecorder _clock;
    private readonly ILogger _log;
    private volatile bool _isRaising;

    internal NodeLevels(IMetadata metadata, NodePeers peers, NodeReports reports, ClockRecorder clock, ILogger log)
        => (_metadata, _peers, _reports, _clock, _log) = (metadata, peers, reports, clock, log);

    /// <summary>True while the job of <see cref="RaiseNewCluster"/> has not ended.</summary>
    public bool IsRaising => _isRaising;

    /// <summary>Whether the cluster can have a higher feature level, and who is in the way.</summary>
    /// <exception cref="StoreException">The metadata group does not answer.</exception>
    public async Task<UpgradeCheck> CheckUpgradeAsync(CancellationToken cancel)
    {
        QueryResult rows = await _reports.ClusterRowsAsync(cancel).ConfigureAwait(false);
        IReadOnlyDictionary<uint, NodeReport> reports = await _reports.AllAsync(cancel).ConfigureAwait(false);
        return UpgradeCheck.Make(rows, _peers.Self, [.. _peers.All], [.. reports.Values]);
    }

    /// <summary>
    /// Puts the goal of a check in force, for ever. Step by step: each level may convert rows, and expects those of the level before.
    /// </summary>
    /// <exception cref="StoreException">The metadata group does not answer, or refuses. Asked again, it goes on where it stands.</exception>
    public async Task RaiseLevelAsync(UpgradeCheck check, CancellationToken cancel)
    {
        // Only a new cluster gets a rewind window: the users of an upgraded one rely on deletions being final.
        // The same holds for compression, because stored sizes reveal something about the content.
        // And an upgraded one may publish objects with ACLs.
        bool isNew = _isRaising;
        uint rewindSeconds = isNew ? RewindSetting.DefaultSeconds : 0;
        for (uint level = check.Level + 1; level <= check.Goal; level++)
        {
            var command = new Command
            {
                RaiseLevel = new RaiseLevel
                {
                    Level = level, Version = FeatureLevels.Version, Origin = level == Feature.Stamps ? StampClock.NewOrigin() : 0,
                    RewindSeconds = level == Feature.Rewind ? rewindSeconds : 0,
                    Compresses = isNew && level == Feature.Compression,
                    IgnoresPublicAcls = isNew && level == Feature.PrivateByDefault,
                },
            }.WithLevelAndTime(TimeProvider.System);
            CommandResult result = await _metadata.ProposeAsync(command, RaiseTimeout, cancel).ConfigureAwait(false);
            // The level never falls, so another node has gone further meanwhile.
            if (result.Code == ResultCode.ResultConflict)
                continue;
            if (result.Code != ResultCode.ResultOk)
                throw new StoreException(StoreFailure.Unavailable, $"feature level {level} was refused: {result.Message}");
            Log.Raised(_log, level);
            if (level == Feature.ClockChecks)
                await _clock.BeginAsync(cancel).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// A cluster that is made now has no older node to wait for: whoever helped to make it in this run of the program raises its level as
    /// soon as all configured nodes have come. All of them do, so that the death of one does not matter. A node that runs an older program
    /// ends that for good, for then somebody upgrades, and decides himself when there is no way back.
    /// </summary>
    public Job RaiseNewCluster()
    {
        TimeSpan pause = RaisePauseMin;
        _isRaising = true;
        return new Job("raise of the feature level", JobEffects.None, pause, TryAsync)
        {
            FirstPause = TimeSpan.Zero,
            Tolerates = error => error is StoreException,
        };

        async Task TryAsync(JobRound round)
        {
            (round.Pause, pause) = (pause, pause * 1.5 < RaisePauseMax ? pause * 1.5 : RaisePauseMax);
            UpgradeCheck check = await CheckUpgradeAsync(round.Cancel).ConfigureAwait(false);
            if (check.Level < FeatureLevels.Max)
            {
                if (check.Nodes.FirstOrDefault(node => node.Answers && node.Hindrance.Length > 0) is { } old)
                    Log.NotRaised(_log, check.Level, old.Node, old.Hindrance);
                else if (check.IsReady)
                    await RaiseLevelAsync(check, round.Cancel).ConfigureAwait(false);
                else
                    return;
            }

            (round.IsLast, _isRaising) = (true, false);
        }
    }
}
