using Predastore.Actors.Metadata.Apply.Rewind;
using static Predastore.Actors.Metadata.Apply.CommandResults;

namespace Predastore.Actors.Metadata.Apply;

/// <content>The feature level of the cluster: it rises step by step and never falls.</content>
internal sealed partial class CommandApplier
{
    private CommandResult Raise(RaiseLevel raise)
    {
        ClusterRow cluster = _rows.Cluster()!;
        if (raise.Level == cluster.FeatureLevel) return Raised(cluster, raise);
        if (raise.Level != cluster.FeatureLevel + 1)
        {
            return Refuse(ResultCode.ResultConflict,
                $"the cluster has feature level {cluster.FeatureLevel}: the next one is {cluster.FeatureLevel + 1}, not {raise.Level}");
        }

        (cluster.FeatureLevel, cluster.LevelVersion) = (raise.Level, raise.Version);
        _rows.PutCluster(cluster);
        _rows.PutSchemaVersion(raise.Level);
        if (raise is { Level: Feature.Rewind, RewindSeconds: > 0 })
            new RewindSettings(_context).SetDefault(new RewindSetting { KeepSeconds = raise.RewindSeconds }, overridesLock: false);
        if (raise is { Level: Feature.Compression, Compresses: true }) _rows.Counters().Compresses = true;
        _sites.OnLevelRaised(raise.Level);
        return Raised(cluster, raise);
    }

    private CommandResult Raised(ClusterRow cluster, RaiseLevel raise)
    {
        if (raise.Level >= Feature.Stamps && _rows.Counters().Origin == 0) _rows.Counters().Origin = raise.Origin;
        return new CommandResult { Cluster = cluster };
    }

    private CommandResult? LevelRefusal(ClusterRow cluster)
    {
        bool raises = _command.OpCase == Command.OpOneofCase.RaiseLevel;
        if (!raises && _command.FeatureLevel > Math.Max(cluster.FeatureLevel, 1))
        {
            return Refuse(ResultCode.ResultUnsupported,
                $"the command needs feature level {_command.FeatureLevel}, the cluster has {cluster.FeatureLevel}");
        }

        // Replicas that know only level 1 do not look at who asks: up to that level all must answer alike.
        if (cluster.FeatureLevel < Feature.ProgramChecks) return null;
        (string Version, uint Min, uint Max)? program = _command.OpCase switch
        {
            Command.OpOneofCase.InitCluster => (_command.InitCluster.Version, _command.InitCluster.LevelMin, _command.InitCluster.LevelMax),
            Command.OpOneofCase.RegisterStorage =>
                (_command.RegisterStorage.Version, _command.RegisterStorage.LevelMin, _command.RegisterStorage.LevelMax),
            Command.OpOneofCase.OpenSession => (_command.OpenSession.Version, _command.OpenSession.LevelMin, _command.OpenSession.LevelMax),
            _ => null,
        };
        return program is not { } node || FeatureLevels.Serve(node.Min, node.Max, cluster.FeatureLevel)
            ? null
            : Refuse(ResultCode.ResultRefused, FeatureLevels.Refusal(node.Version, node.Min, node.Max, cluster));
    }
}
