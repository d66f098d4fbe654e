using Predastore.Actors.Hosting;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Members;
using Predastore.Host.Plans;

namespace Predastore.Host.Tests.Deployment;

/// <summary>The input of a member that saves nothing and runs no node.</summary>
internal sealed class PlainInput : MemberInput
{
    public override ClusterMap MapOf(LocalMember member) => DefinitionMap.Of(member.Definition, "cluster.toml");

    public override void Save(LocalMember member, MemberState state)
    {
    }

    public override string? OtherCas(LocalMember member, TimeProvider time) => null;

    public override IEnumerable<Job> Attach(Membership membership, MemberNode node) => [];
}
