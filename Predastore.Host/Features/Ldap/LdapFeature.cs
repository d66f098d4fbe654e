using Predastore.Actors.Hosting;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Ldap;
using Predastore.Http.Requests;
using Predastore.Http.Server;

namespace Predastore.Host.Features.Ldap;

/// <summary>Sign-in with an LDAP directory, and the sync of its users and groups.</summary>
internal sealed class LdapFeature(NodeContext context) : NodeFeature
{
    private volatile LdapStartJob? _start;

    public override string? WaitsFor
        => context.Plan.Self.Ldap is null || _start is { IsPending: false } ? null : "it is storing its LDAP variables";

    public override IEnumerable<AdminAction> Actions(Gate gate) => new LdapAdmin(gate, context.RootAccount).Actions();

    public override IEnumerable<Job> Jobs(S3Endpoint gateway)
    {
        if (context.Node.LeaderRows is not null)
            yield return new LdapSyncJob(gateway.Gate).Job;
        if (context.Plan.Self.Ldap is { } variables)
            yield return (_start = new LdapStartJob(gateway.Gate, context.RootAccount, variables, () => context.HasJoined)).Job;
    }
}
