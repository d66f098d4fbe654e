using Predastore.Actors.Hosting;
using Predastore.Host.Deployment.Members;
using Predastore.Shards.Transport;

namespace Predastore.Host.Deployment.Keys;

/// <summary>The job that keeps the certificate and the trusted CAs of a node without certificate files current.</summary>
internal sealed class CertificateRenewal(LocalMember member, ClusterTrust trust, TimeSpan pause, TimeProvider time)
{
    private static readonly TimeSpan RenewAfter = TimeSpan.FromDays(30);

    private string? _otherCas = "";

    public Job Job => new("renewal of the node certificate", JobEffects.None, pause, _ => Renew());

    /// <summary>True for a certificate that is a month old, or that a wrong clock has dated ahead.</summary>
    public static bool IsDue(ClusterTrust trust, TimeProvider time)
    {
        TimeSpan age = time.GetUtcNow() - new DateTimeOffset(trust.Certificate.NotBefore) - ClusterAuthority.Backdate;
        return age < TimeSpan.Zero || age > RenewAfter;
    }

    private Task Renew()
    {
        if (member.ReloadAuthorities() || IsDue(trust, time))
            trust.Renew(ClusterAuthority.Issue(member.Node, member.Authorities, time));
        if (member.Input.OtherCas(member, time) is var others && others != _otherCas)
            trust.AlsoTrust(_otherCas = others);
        return Task.CompletedTask;
    }
}
