using Microsoft.Extensions.Logging;
using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Raft.Core;
using Predastore.Host.Config;
using Predastore.Shards.Crypto;
using Predastore.Shards.Transport;

namespace Predastore.Host.Formation;

/// <summary>The jobs that keep a member's definition, certificate and settings current.</summary>
internal sealed partial class MemberUpkeep(
    LocalMember member, MemberRun run, MemberNode node, ClusterFlags flags, TimeProvider time)
{
    private static readonly TimeSpan StartPause = TimeSpan.FromMilliseconds(200), RootPause = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan RenewAfter = TimeSpan.FromDays(30);

    private readonly TimeSpan _pause = TimeSpan.FromSeconds(run.Options.IsDevelopment ? 1 : 3);
    private readonly DefinitionStore _store = new(node.Node.Store, member);
    private readonly OwnAddress _address = new(flags, run.Options.Door.Address.Host);
    private long _gossiped = time.GetTimestamp();

    public IEnumerable<Job> Jobs =>
    [
        new("sync of the cluster definition", JobEffects.None, _pause, SyncAsync)
        {
            FirstPause = StartPause,
            Tolerates = error => error is StoreException,
        },
        new("watch of the other hosts", JobEffects.None, _pause, WatchAsync),
        new("renewal of the node certificate", JobEffects.None, _pause, _ =>
        {
            if (member.ReloadAuthorities() || IsDue(node.Trust, time))
                node.Trust.Renew(ClusterAuthority.Issue(member.Node, member.Authorities, time));
            return Task.CompletedTask;
        }),
    ];

    private bool Leads => node.Node.Replica?.Role == RaftRole.Leader;

    /// <summary>True for a certificate that is a month old, or that a wrong clock has dated ahead.</summary>
    public static bool IsDue(ClusterTrust trust, TimeProvider time)
    {
        TimeSpan age = time.GetUtcNow() - new DateTimeOffset(trust.Certificate.NotBefore);
        return age < TimeSpan.Zero || age > RenewAfter;
    }

    public static string SaveKeyAdvice(IEnumerable<string> keyFiles)
        => $"the master key is not saved elsewhere, and no backup can be restored without it: copy {keyFiles.First()} "
            + "to a safe place, and run 's3d admin master-key confirm-saved --file COPY'";

    public IEnumerable<string> Warnings()
    {
        if (Leads && !member.Definition.SavedKeys.Contains(MasterKey.NameOf(node.Node.Masters.Keys.Current.Id)))
            yield return SaveKeyAdvice(member.KeyFiles);
        if (run.RestartReason(member) is { } reason)
            yield return $"it restarts to apply {reason} once all hosts are ready and no disk is healing; or restart it yourself";
        else if (run.Rejected is { } rejected)
            yield return $"it runs with the previous settings, because it cannot start with the new ones: {rejected.Reason}";
        if (member.State.IsJoining)
            yield return "it is still joining the cluster, which needs no command; 's3d status --verbose' shows the job";
    }

    // The scheme and the disks are changed by commands of their own, and the definition follows them.
    private static ClusterDefinition Follow(ClusterDefinition definition, ClusterView cluster) => definition.Members
        .Select(one => one with
        {
            Disks = [.. one.Disks.Where(id => cluster.Storages.GetValueOrDefault(id)?.State != StorageState.StorageRemoved)],
        })
        .Where(one => one.Disks.Count > 0)
        .Aggregate(definition with { Data = cluster.Geometry.K, Parity = cluster.Geometry.M }, (all, one) => all.With(one));

    [LoggerMessage(Level = LogLevel.Warning, Message = "This node restarts to apply {Reason}")]
    public static partial void LogRestart(ILogger log, string reason);

    private async Task SyncAsync(JobRound round)
    {
        round.Pause = member.Definition is { Version: 0, Members.Count: > 1 } ? StartPause : null;
        if (!node.Node.IsReady || node.Node.Reports.LastSeen is not { } cluster)
            return;
        member.Change(state => state with
        {
            MasterKey = MasterKey.NameOf(node.Node.Masters.Keys.Current.Id),
            WorkingSettings = run.Settings,
            ConfirmedHome = state.IsJoining ? state.ConfirmedHome ?? run.Location.Home : run.Location.Home,
        });
        Reencrypt(run.OwnsRoot ? null : member.Secrets.Root);
        member.Save();
        if (!_store.IsAvailable)
            return;
        ClusterDefinition? stored = await _store.RefreshAsync(round.Cancel);
        member.Redefine(known => known.Relocate(member.Node, run.Location));
        if (Leads && !Follow(member.Definition, cluster).IsSameAs(stored))
            await _store.ChangeAsync(known => Follow(known, cluster), round.Cancel);
        else if (stored?.Id == member.Definition.Id && !member.Definition.IsSameAs(stored))
            await _store.ChangeAsync(known => known, round.Cancel);
    }

    // A key file that is being rewritten, or is damaged, must not become the only key to the secrets.
    private void Reencrypt(RootKey? root)
    {
        byte[] keys = MemberKeys.Read(member.KeyFiles);
        if (MemberKeys.IdsIn(keys).Contains(node.Node.Masters.Keys.Current.Id))
            member.Reencrypt(root, keys);
    }

    private async Task WatchAsync(JobRound round)
    {
        if (member.Definition.Find(member.Node) is null)
            await RestartAsync("its removal from the cluster");
        else if (await _address.FollowAsync(run.Location.Host, member.Peers, round.Cancel) is var host
            && host != run.Location.Host)
            await RestartAsync($"its new address {host}");
        else if (!node.Node.IsReady || run.RestartReason(member) is not null || time.GetElapsedTime(_gossiped) > RootPause)
            await GossipAsync(round.Cancel);
    }

    private async Task GossipAsync(CancellationToken cancel)
    {
        // Decided first, so that the others have heard of the same change when they respond.
        string? reason = run.RestartReason(member);
        MemberReport[] others =
            [.. (await member.GossipAsync(flags.Contacts, cancel)).Where(report => report.Node != member.Node)];
        _gossiped = time.GetTimestamp();
        if (!run.OwnsRoot && MemberReport.CommonRoot(others) is { } root)
            Reencrypt(root);
        bool isHealing = node.Node.Reports.LastSeen?.Storages.Values.Any(
            disk => disk.State == StorageState.StorageHealing) == true;
        if (reason is not null && !isHealing && MemberReport.IsTurnOf(member.Node, member.Definition, others))
            await RestartAsync(reason);
    }

    private Task RestartAsync(string reason)
    {
        LogRestart(node.Log, reason);
        return run.Restart.CancelAsync();
    }
}
