using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Actors.Migration;
using Predastore.Actors.Problems;
using Predastore.Host.Features.Monitoring;
using Predastore.Http.Admin;
using Predastore.Http.Migration;
using Predastore.Http.Migration.Volume;
using Predastore.Http.Remotes;
using Predastore.Http.Requests;
using Predastore.Http.Server;

namespace Predastore.Host.Features.Migration;

/// <summary>Migrations from other stores, and the import of a MinIO volume.</summary>
internal sealed class MigrationFeature : NodeFeature
{
    private readonly NodeContext _context;
    private readonly NodeFeature[] _after;
    private readonly VolumeImport _import;
    private readonly MigrationService _service;

    /// <param name="context">The node.</param>
    /// <param name="after">An import waits until these are ready.</param>
    public MigrationFeature(NodeContext context, NodeFeature[] after)
    {
        (_context, _after, TimeProvider time) = (context, after, TimeProvider.System);
        _import = new VolumeImport(context.Plan.Self.MinioImport, context.Loggers.CreateLogger<VolumeImport>());
        _service = new MigrationService(
            context.Node.Store, row => _import.SourceOf(row, time) ?? RemoteStore.Open(row, context.Node.Masters.Keys, time),
            time, context.Node.Transfers);
    }

    public override string? WaitsFor => _import.IsPrepared ? null : "it is importing the buckets and users of a MinIO volume";

    public override Task Failure => _import.Refusal;

    public override IEnumerable<Problem> Problems() => ProblemKinds.MigrationStalled.OfThisNode(_import.Warnings)
        .Concat(_context.Node.LeaderRows is { } rows ? RunningMigrations.Problems(rows.Ask) : []);

    public override S3EndpointOptions Configure(S3EndpointOptions gateway) => gateway with { Store = _service.Store };

    public override IEnumerable<AdminAction> Actions(Gate gate) => new MigrationAdmin(gate, _context.RootAccount).Actions();

    public override IEnumerable<Job> Jobs(S3Endpoint gateway) => _import.Jobs(
            gateway.Gate, _context.RootAccount, _context.Plan.Self.Accounts[0].AccessKeyId,
            () => _context.Node.IsReady && AreReady(_after))
        .Concat(_context.Node.LeaderRows is null ? [] : _service.Jobs);
}
