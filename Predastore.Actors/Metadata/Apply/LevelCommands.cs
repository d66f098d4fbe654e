using Google.Protobuf;
using Predastore.Actors.Metadata.Apply.Rewind;
using Predastore.Actors.Metadata.Apply.Sites;
using Predastore.Actors.Metadata.Storage;
using static Predastore.Actors.Metadata.Apply.CommandResults;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>The feature level of the cluster: it rises step by step and never falls.</summary>
internal readonly struct LevelCommands(ApplyContext context, SiteApplier sites)
{
    private readonly MetadataWriter _rows = context.Rows;

    public CommandResult Raise(RaiseLevel raise)
    {
        ClusterRow cluster = _rows.Cluster()!;
        if (raise.Level == cluster.FeatureLevel) return Raised(cluster, raise);
        if (raise.Level != cluster.FeatureLevel + 1)
        {
            return Refuse(ResultCode.ResultConflict,
                $"the cluster has feature level {cluster.FeatureLevel}: "
                + $"the next one is {cluster.FeatureLevel + 1}, not {raise.Level}");
        }

        (cluster.FeatureLevel, cluster.LevelVersion) = (raise.Level, raise.Version);
        _rows.PutCluster(cluster);
        _rows.PutSchemaVersion(raise.Level);
        if (raise.Level == Feature.RowIndex) BeginIndex();
        if (raise is { Level: Feature.Rewind, RewindSeconds: > 0 })
            new RewindSettings(context).SetDefault(new RewindSetting { KeepSeconds = raise.RewindSeconds }, overridesLock: false);
        if (raise is { Level: Feature.Compression, Compresses: true }) _rows.Counters().Compresses = true;
        if (raise is { Level: Feature.PrivateByDefault, IgnoresPublicAcls: true }) IgnorePublicAcls();
        sites.OnLevelRaised(raise.Level);
        if (raise.Level == Feature.SafeMigrations) context.Core.StartTask(new() { Kind = StoreTaskKind.RecordMigrations });
        return Raised(cluster, raise);
    }

    /// <summary>Null if both the command and the program that sent it fit the level of the cluster.</summary>
    public CommandResult? Refusal(ClusterRow cluster, Command command)
    {
        bool raises = command.OpCase == Command.OpOneofCase.RaiseLevel;
        if (!raises && command.FeatureLevel > Math.Max(cluster.FeatureLevel, 1))
        {
            return Refuse(ResultCode.ResultUnsupported,
                $"the command needs feature level {command.FeatureLevel}, the cluster has {cluster.FeatureLevel}");
        }

        // Replicas that know only level 1 do not look at who asks: up to that level all must answer alike.
        if (cluster.FeatureLevel < Feature.ProgramChecks) return null;
        (string Version, uint Min, uint Max)? program = command switch
        {
            { InitCluster: { } init } => (init.Version, init.LevelMin, init.LevelMax),
            { RegisterStorage: { } register } => (register.Version, register.LevelMin, register.LevelMax),
            { OpenSession: { } open } => (open.Version, open.LevelMin, open.LevelMax),
            _ => null,
        };
        return program is not { } node || FeatureLevels.Serve(node.Min, node.Max, cluster.FeatureLevel)
            ? null
            : Refuse(ResultCode.ResultRefused, FeatureLevels.Refusal(node.Version, node.Min, node.Max, cluster));
    }

    private void BeginIndex()
    {
        _rows.Counters().UnindexedFrom = ByteString.CopyFrom(KeySchema.BucketTable);
        context.Core.StartTask(new() { Kind = StoreTaskKind.Index });
    }

    private void IgnorePublicAcls()
    {
        var identities = new IdentityTables(_rows.Now);
        IdentityRow row = StoreSettings.With(identities.Find(IdentityType.IdentitySettings, StoreSettings.Id), ignoresAcls: true);
        new IdentityCommands(context).Change(new ChangeIdentities { Expected = identities.Changed(""), Puts = { row } });
    }

    private CommandResult Raised(ClusterRow cluster, RaiseLevel raise)
    {
        if (raise.Level >= Feature.Stamps && _rows.Counters().Origin == 0) _rows.Counters().Origin = raise.Origin;
        return new CommandResult { Cluster = cluster };
    }
}
