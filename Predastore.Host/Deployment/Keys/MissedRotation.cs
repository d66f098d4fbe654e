using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Host.Deployment.Joining;
using Predastore.Host.Deployment.Members;
using Predastore.Host.Plans;

namespace Predastore.Host.Deployment.Keys;

/// <summary>
/// A host that was rolled back to before a key rotation looks like a stolen disk, so the others refuse it, and give it no key.
/// This job says what to do. Once the key file has the key that the others use, it restarts the node with it.
/// </summary>
internal sealed partial class MissedRotation(LocalMember member, MemberNode node, Func<string, Task> restart)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(5);

    private bool _hasWarned;

    public Job Job => new("check for a missed key rotation", JobEffects.None, Pause, RoundAsync);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The other hosts refuse the master key of this host. If it was rolled "
        + "back to before a key rotation, replace {File} with the file that the rotation saved; the node then rejoins")]
    private static partial void LogRefused(ILogger log, string file);

    private async Task RoundAsync(JobRound round)
    {
        if (node.Node.IsReady)
            return;
        PeerResponse[] responses = await AskAsync(member.Authority, round.Cancel);
        if (!responses.Any(response => response.IsFinal))
            return;
        foreach (ClusterAuthority other in ClusterAuthority.AllOf(member.State, member.Secrets, MemberKeys.Read(member.KeyFiles))
            .Where(one => one.KeyId != member.Authority.KeyId))
        {
            // A rotation changes the definition, so this never follows a host that is itself behind.
            if (!(await AskAsync(other, round.Cancel)).Any(one => one.Report?.Definition.Version > member.Definition.Version))
                continue;
            member.Change(state => state with { MasterKey = other.KeyId });
            await restart($"master key {other.KeyId}, which the other hosts use");
            return;
        }

        if (_hasWarned || responses.Any(response => response.Report is not null))
            return;
        _hasWarned = true;
        LogRefused(node.Log, member.KeyFiles[0]);
    }

    private Task<PeerResponse[]> AskAsync(ClusterAuthority authority, CancellationToken cancel)
    {
        var client = new PeerClient(member.CredentialOf(authority));
        return Task.WhenAll(member.Peers.Select(host => client.AskAsync(host, new PeerRequest(), cancel)));
    }
}
