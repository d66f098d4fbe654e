using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Actors.Migration;
using Predastore.Actors.Nodes;
using Predastore.Actors.Problems;
using Predastore.Host.Features.Monitoring;
using Predastore.Http.Admin;
using Predastore.Http.Migration;
using Predastore.Http.Migration.Volume;
using Predastore.Http.Minio.Volume;
using Predastore.Http.Remotes;
using Predastore.Http.Requests;
using Predastore.Http.Server;
using Predastore.Shards;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Features.Migration;

/// <summary>Migrations from other stores, and the import of MinIO's drives.</summary>
internal sealed class MigrationFeature : NodeFeature
{
    private readonly NodeContext _context;
    private readonly NodeFeature[] _after;
    private readonly MinioAccess _drives;
    private readonly VolumeImport _import;
    private readonly MigrationService _service;

    /// <param name="context">The node.</param>
    /// <param name="after">An import waits until these are ready.</param>
    public MigrationFeature(NodeContext context, NodeFeature[] after)
    {
        (_context, _after, ClusterNode node, TimeProvider time) = (context, after, context.Node, TimeProvider.System);
        VolumeImportOptions? options = context.Plan.Self.MinioImport;
        IReadOnlyList<string> directories = options is null or { Mode: VolumeImportMode.Idle } ? [] : options.Directories;
        var own = new LocalDrives(directories) { Node = node.Node };
        node.MinioDrives.Serve(
            RemoteDrives.RequestBytesMax, (request, output, cancel) => RemoteDrives.RespondAsync(own, request, output, cancel));
        _drives = new MinioAccess(node.Store, () => [own, .. node.MinioDrives.Others.Select(Remote)], time);
        _import = new VolumeImport(options, _drives, context.Loggers.CreateLogger<VolumeImport>());
        _service = new MigrationService(
            node.Store, row => _import.SourceOf(row, node.Masters.Keys, time) ?? RemoteStore.Open(row, node.Masters.Keys, time),
            time, node.Transfers, node.Migrations);

        RemoteDrives Remote(uint other)
            => new(other, (request, read, cancel) => node.MinioDrives.AskAsync(other, request, read, cancel));
    }

    public override string? WaitsFor => _import.IsPrepared ? null : "it is importing the buckets and users of a MinIO volume";

    public override Task Failure => _import.Refusal;

    public override IEnumerable<Problem> Problems() => ProblemKinds.MigrationStalled.OfThisNode(_import.Warnings)
        .Concat(DriveProblems())
        .Concat(_context.Node.LeaderRows is { } rows ? RunningMigrations.Problems(rows.Ask, _service.LastPlan) : [])
        .Select(problem => RunningMigrations.AtLevel(problem, _context.Node.Store.FeatureLevel));

    public override S3EndpointOptions Configure(S3EndpointOptions gateway) => gateway with
    {
        Store = _service.Store,
        MayStop = cancel => _drives.CanSpareAsync(_context.Node.Node, cancel),
    };

    public override IEnumerable<AdminAction> Actions(Gate gate)
    {
        var node =
            new MigrationNode(_service, IsKeySaved) { DrivesAsync = _drives.StatusAsync, Scheme = () => _context.Node.Scheme };
        return new MigrationAdmin(gate, _context.RootAccount, node).Actions();
    }

    public override IEnumerable<AdminAction> Protect(IEnumerable<AdminAction> actions)
        => new DriveGuard(_drives, _context.Node.Reports.AllAsync).Protect(actions);

    public override IEnumerable<Job> Jobs(S3Endpoint gateway)
    {
        var node = new ImportingNode(
            _context.Node.Node, _context.RootAccount, _context.Plan.Self.Accounts[0].AccessKeyId,
            () => _context.Node.IsReady && !_context.Node.Levels.IsRaising && AreReady(_after), _context.Plan.Cluster.Nodes);
        return _import.Jobs(gateway.Gate, node).Concat(_context.Node.LeaderRows is null ? [] : _service.Jobs);
    }

    private bool IsKeySaved() => _context.Membership.SavedKeys.Contains(MasterKey.NameOf(_context.Node.Masters.Keys.Current.Id));

    private IEnumerable<Problem> DriveProblems()
    {
        if (_import.Drives is not { } drives || drives is { Offline: 0, Spare: >= 0 })
            yield break;
        string offline = drives.Offline > 0 ? $"{drives.Offline} of MinIO's {drives.Drives} drives" : "Drives of MinIO";
        string effect = drives.Spare < 0
            ? "Requests for objects that are not converted yet get 503."
            : $"Objects that are not converted yet survive the loss of {Plural.Count(drives.Spare, "more drive")}.";
        yield return ProblemKinds.MinioDrivesOffline.Of(
            "MinIO's drives", $"{offline} cannot be read, and nothing heals them. {effect}");
    }
}
