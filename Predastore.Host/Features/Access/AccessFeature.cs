using Predastore.Actors.Hosting;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Problems;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Exposure;
using Predastore.Http.Admin.Quotas;
using Predastore.Http.Admin.Reviews;
using Predastore.Http.Migration;
using Predastore.Http.Minio;
using Predastore.Http.Requests;
using Predastore.Http.Server;

namespace Predastore.Host.Features.Access;

/// <summary>Users, policies, public access and quotas.</summary>
internal sealed class AccessFeature(NodeContext context) : NodeFeature
{
    public override IEnumerable<Problem> Problems()
        => ProblemKinds.SettingsWrong.OfThisNode(RootAccounts.WarningsOf(context.Plan.Self.Accounts, context.Plan.Settings));

    public override IEnumerable<AdminAction> Actions(Gate gate) =>
    [
        .. new ReviewAdmin(gate, context.RootAccount).Actions(),
        .. StockPolicies.AdminOf(gate, context.RootAccount).Actions(), .. new QuotaAdmin(gate).Actions(),
        .. new PublicAccessAdmin(gate, new MinioOrigins(gate)).Actions(),
    ];

    public override IEnumerable<Job> Jobs(S3Endpoint gateway)
        => context.Node.LeaderRows is { } rows ? [RowCounts.OfUsage(rows)] : [];
}
