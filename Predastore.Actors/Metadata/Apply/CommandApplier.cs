using Google.Protobuf;
using Predastore.Actors.Metadata.Apply.Migration;
using Predastore.Actors.Metadata.Apply.Replication;
using Predastore.Actors.Metadata.Apply.Rewind;
using Predastore.Actors.Metadata.Apply.Sites;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Raft;
using Predastore.Shards;
using static Predastore.Actors.Metadata.Apply.CommandResults;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>
/// Applies one command: a pure function of the rows, the command and its log index. No clock, no randomness, no floating point, no
/// enumeration of unordered collections; the only time is the one in the command. Invariants that every command keeps:
/// <list type="bullet">
/// <item>a refused command writes nothing but its kept result, and the marks of <see cref="WriteFencing"/>;</item>
/// <item>references of a data row = versions and parts that name it; at zero it is garbage, in the same entry;</item>
/// <item>references are added before others are dropped, so that replacing a source by its own copy keeps the bytes;</item>
/// <item>an object hash is named by at most one data row or garbage row;</item>
/// <item>what a command does depends on the feature level in the cluster row, and never on the version of the program;</item>
/// <item>the text of a refusal is kept with its result, so it is a row too: another text needs a new feature level.</item>
/// </list>
/// Replication, migration, sites and rewind have appliers of their own. This class calls their hooks, and they see it as <see cref="IApplyCore"/>.
/// </summary>
internal sealed partial class CommandApplier
{
    private readonly MetadataWriter _rows;
    private readonly Command _command;
    private readonly ulong _index;
    private readonly ApplyContext _context;
    private readonly ReplicationApplier _replication;
    private readonly MigrationApplier _migration;
    private readonly SiteApplier _sites;
    private uint _place;

    // The place in the log of the version that was made last. It is the sequencer of its events.
    private Position? _made;

    private CommandApplier(MetadataWriter rows, Command command, ulong index)
    {
        _rows = rows;
        _command = command;
        _index = index;
        _context = new ApplyContext(rows, command, index, this);
        _replication = new ReplicationApplier(_context);
        _migration = new MigrationApplier(_context, _replication);
        _sites = new SiteApplier(_context, _replication);
    }

    private long TimeMs => _command.TimeMs;

    /// <summary>The command of a log entry; null if the entry is empty.</summary>
    /// <exception cref="UnknownCommandException">The replica must halt.</exception>
    public static Command? Parse(MetadataEntry entry)
    {
        try
        {
            return entry.Data.IsEmpty ? null : Command.Parser.ParseFrom(entry.Data.Span);
        }
        catch (InvalidProtocolBufferException e)
        {
            throw Unknown(entry.Index, "it is no command: " + e.Message);
        }
    }

    /// <summary>Applies a command.</summary>
    /// <param name="rows">The rows, changed.</param>
    /// <param name="command">Changed too, so it can be applied only once. Null does nothing.</param>
    /// <param name="index">Its log index.</param>
    /// <param name="levelMax">Highest feature level that can be applied.</param>
    /// <exception cref="UnknownCommandException">The replica must halt.</exception>
    public static CommandResult Apply(MetadataWriter rows, Command? command, ulong index, uint levelMax)
    {
        if (command is null) return new CommandResult { Index = index };
        if (command.FeatureLevel > levelMax)
        {
            string needs = $"it needs feature level {command.FeatureLevel}, and version {FeatureLevels.Version} of the program serves up to {levelMax}";
            throw Unknown(index, needs, command.RaiseLevel?.Version);
        }

        if (command.OpCase == Command.OpOneofCase.None)
            throw Unknown(index, $"version {FeatureLevels.Version} of the program does not know its command");
        if (command.OpCase is Command.OpOneofCase.RegisterStorage or Command.OpOneofCase.RegisterReplica
            || command is { RecordClock.Accept: false } or { ChangeRewind.Tick: not null } or { CompareReplicas: not null })
            rows.Bookkeeping++;
        else if (command.OpCase != Command.OpOneofCase.ReportSession)
            rows.Changes++;
        var applier = new CommandApplier(rows, command, index);
        CommandResult result = applier.Run();
        if (applier._context.Changes is { } changed) result.Changed.AddRange(changed.All);
        result.Index = index;
        return result;
    }

    private static UnknownCommandException Unknown(ulong index, string reason, string? version = null) =>
        new($"this replica stops, because it cannot apply log entry {index}: {reason}; {FeatureLevels.Advice(version ?? "")}");

    private SessionCommands Sessions => new(_rows, _index);

    private ClusterCommands Cluster => new(_context);

    private DiskCommands Disks => new(_context);

    private LevelCommands Levels => new(_context, _sites);

    private OutboxCommands Outboxes => new(_context);

    private CommandResult Run()
    {
        if (_command.WriteId == 0) return Dispatch();
        if (_rows.Result(_command.WriteId) is { } kept)
        {
            if (_command.AuthorizedAt != 0) kept.FirstIndex = kept.Index;
            return kept;
        }

        if (Sessions.Refusal(_command.WriteId) is { } refusal) return refusal;
        CommandResult result = Dispatch();
        result.Index = _index;
        if (result.Code is not (ResultCode.ResultFenced or ResultCode.ResultIdentitiesChanged)
            && !Planted.Has(PlantedBug.ResultsForgotten))
            _rows.Put(KeySchema.Result(_command.WriteId), result);
        return result;
    }

    private CommandResult Dispatch()
    {
        bool early = _command.OpCase is Command.OpOneofCase.InitCluster or Command.OpOneofCase.RegisterReplica;
        ClusterRow? cluster = _rows.SharedCluster;
        if (!early && cluster is null)
            return Refuse(ResultCode.ResultRefused, "the cluster is not initialised");
        if (cluster is not null && Levels.Refusal(cluster, _command) is { } refusal) return refusal;
        if (_sites.CheckRole() is { } readOnly) return readOnly;
        if (_command.AuthorizedAt != 0 && new IdentityTables(_rows.Now).Newest().Index > _command.AuthorizedAt)
            return Refuse(ResultCode.ResultIdentitiesChanged);
        if (_command.Fence is not null && new WriteFencing(_rows, _command, _index).Admit() is { } fenced) return fenced;
        CommandResult result = _command.OpCase switch
        {
            Command.OpOneofCase.InitCluster => Cluster.Init(_command.InitCluster),
            Command.OpOneofCase.SetRing => Cluster.Set(_command.SetRing),
            Command.OpOneofCase.RegisterStorage => Disks.Register(_command.RegisterStorage),
            Command.OpOneofCase.RegisterReplica => Cluster.Register(_command.RegisterReplica),
            Command.OpOneofCase.RemoveStorage => Disks.Remove(_command.RemoveStorage),
            Command.OpOneofCase.RaiseLevel => Levels.Raise(_command.RaiseLevel),
            Command.OpOneofCase.OpenSession => Sessions.Open(_command.OpenSession),
            Command.OpOneofCase.ReportSession => Sessions.Report(_command.ReportSession),
            Command.OpOneofCase.CloseSession => Sessions.Close(_command.CloseSession),
            Command.OpOneofCase.CreateBucket => Create(_command.CreateBucket),
            Command.OpOneofCase.UpdateBucket => Update(_command.UpdateBucket),
            Command.OpOneofCase.DeleteBucket => Delete(_command.DeleteBucket),
            Command.OpOneofCase.PutVersion => Put(_command.PutVersion),
            Command.OpOneofCase.DeleteVersions => Delete(_command.DeleteVersions),
            Command.OpOneofCase.UpdateVersion => Update(_command.UpdateVersion),
            Command.OpOneofCase.RenameKey => new RenameApplier(_context, _migration).Apply(_command.RenameKey),
            Command.OpOneofCase.CreateUpload => Create(_command.CreateUpload),
            Command.OpOneofCase.PutPart => Put(_command.PutPart),
            Command.OpOneofCase.CompleteUpload => Complete(_command.CompleteUpload),
            Command.OpOneofCase.AbortUpload => Abort(_command.AbortUpload),
            Command.OpOneofCase.PlaceShards => Place(_command.PlaceShards),
            Command.OpOneofCase.PlaceMany => Place(_command.PlaceMany),
            Command.OpOneofCase.CountShapes => Count(_command.CountShapes),
            Command.OpOneofCase.SetMaintenance => Disks.Set(_command.SetMaintenance),
            Command.OpOneofCase.ReplaceData => Replace(_command.ReplaceData),
            Command.OpOneofCase.StageKeys => DataKeys.Stage(_rows, _command.StageKeys),
            Command.OpOneofCase.QueueHeal => Queue(_command.QueueHeal),
            Command.OpOneofCase.ChangeLoss => new LossCommands(_context, _replication).Apply(_command.ChangeLoss),
            Command.OpOneofCase.CollectGarbage => Collect(_command.CollectGarbage),
            Command.OpOneofCase.ExpandGarbage => Expand(_command.ExpandGarbage),
            Command.OpOneofCase.HealedPartition => Disks.Healed(_command.HealedPartition),
            Command.OpOneofCase.ChangeIdentities => _context.Identities.Change(_command.ChangeIdentities),
            Command.OpOneofCase.UseMasterKey => _context.MasterKeys.Use(_command.UseMasterKey),
            Command.OpOneofCase.WrapAnew => _context.MasterKeys.Wrap(_command.WrapAnew),
            Command.OpOneofCase.RetireMasterKeys => _context.MasterKeys.Retire(_command.RetireMasterKeys),
            Command.OpOneofCase.CountUsage => Count(_command.CountUsage),
            Command.OpOneofCase.SetAccountQuota => Set(_command.SetAccountQuota),
            Command.OpOneofCase.PutTarget => Outboxes.Put(_command.PutTarget),
            Command.OpOneofCase.RemoveTarget => Outboxes.Remove(_command.RemoveTarget),
            Command.OpOneofCase.SettleEvents => Outboxes.Settle(_command.SettleEvents),
            Command.OpOneofCase.MoveOutbox => Outboxes.Move(_command.MoveOutbox),
            Command.OpOneofCase.ChangeAlertTarget => AlertTargetCommands.Apply(_context, _command.ChangeAlertTarget),
            Command.OpOneofCase.ReportReads => Report(_command.ReportReads),
            Command.OpOneofCase.SetJobCursor => JobCursorCommands.Set(_rows, _command.SetJobCursor),
            Command.OpOneofCase.ChangeCompression => CompressionCommands.Apply(_context, _command.ChangeCompression),
            Command.OpOneofCase.SetDefinition => DefinitionCommands.Set(_rows, _command.SetDefinition),
            Command.OpOneofCase.PutRemote => RemoteCommands.Put(_context, _command.PutRemote),
            Command.OpOneofCase.RemoveRemote => RemoteCommands.Remove(_rows, _command.RemoveRemote),
            Command.OpOneofCase.ChangeMove => _migration.Apply(_command.ChangeMove),
            Command.OpOneofCase.MergeListing => _migration.Apply(_command.MergeListing),
            Command.OpOneofCase.VerifyMove => _migration.Apply(_command.VerifyMove),
            Command.OpOneofCase.PutLinkKey => _replication.Apply(_command.PutLinkKey),
            Command.OpOneofCase.RemoveLinkKey => _replication.Apply(_command.RemoveLinkKey),
            Command.OpOneofCase.ChangeLink => _replication.Apply(_command.ChangeLink),
            Command.OpOneofCase.ShareTarget => _replication.Apply(_command.ShareTarget),
            Command.OpOneofCase.MergeOffer => _replication.Apply(_command.MergeOffer),
            Command.OpOneofCase.ChangeHistory => _replication.Apply(_command.ChangeHistory),
            Command.OpOneofCase.ChangeSite => _sites.Apply(_command.ChangeSite),
            Command.OpOneofCase.RecordClock => Cluster.Record(_command.RecordClock),
            Command.OpOneofCase.CompareReplicas => ReplicaComparisons.Apply(_context, _command.CompareReplicas),
            Command.OpOneofCase.MarkRollback => HistoryFork.Apply(_context, _command.MarkRollback),
            Command.OpOneofCase.ChangeRewind => RewindCommands.Apply(_context, _replication, _command.ChangeRewind),
            _ => throw Unknown(_index, $"command {_command.OpCase} is unknown here"),
        };
        if (result.Code != ResultCode.ResultOk) return result;
        _sites.Commit(result);
        _replication.Commit(result);
        _migration.Commit();
        _context.Rewind.Commit();
        if (_command.Audit is not null) _context.Identities.Record(_command.Audit);
        return result;
    }

    // The next position of this entry; every version made takes one.
    private Position NextPosition() => new() { Index = _index, Place = _place++ };
}
