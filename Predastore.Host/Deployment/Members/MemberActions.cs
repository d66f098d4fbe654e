using System.Security.Cryptography;
using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Joining;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Plans;
using Predastore.Http.Admin;
using Predastore.Http.Admin.MasterKeys;
using Predastore.Http.Admin.SharedSettings;
using Predastore.Shards.Crypto;
using Predastore.Shards.Transport;

namespace Predastore.Host.Deployment.Members;

/// <summary>The admin actions that reach every member: the shared settings, and the master key files.</summary>
internal sealed class MemberActions(LocalMember member, MemberRun run, ClusterNode node, MemberGossip gossip)
{
    private readonly DefinitionStore _store = new(node.Store, member);

    public IEnumerable<AdminAction> All =>
    [
        SettingsActions.Show.By(ShowAsync),
        SettingsActions.Set.By(SetAsync),
        SettingsActions.Check.By(CheckAsync),
        MasterKeyActions.Distribute.By(DistributeAsync),
        .. new SavedKeyActions(_store, member, node).All,
    ];

    /// <summary>This member's part of an action that any member runs.</summary>
    public PeerResponse Respond(PeerRequest request)
    {
        if (request.Keys is { } keys)
            return new PeerResponse { Keys = new KeyReceiver(member, node).Respond(keys) };
        gossip.Respond(request.Definition);
        ClusterDefinition definition = member.Definition;
        return new PeerResponse
        {
            Settings = new NodeSettingsState(
                member.Node, definition.Settings.Revision, [.. run.Own?.Overridden(definition.Settings) ?? []], run.Own?.File,
                run.Applied(definition).NeedsRestart, run.Overrides(definition.Settings)),
            Transport = node.Transports.Any(to => to.Kind == TransportKind.Tls && member.View.Find(to.Peer.Node) is not null)
                ? TransportChoice.Tls
                : run.Plan.Transport,
        };
    }

    // The seed of the cluster's CA may be derived from the ID, so that is not shown.
    private static string NameOf(ClusterDefinition definition)
        => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"settings of {definition.Id}")), 0, 8);

    private static string? RepositoryOf(SharedSettings settings)
        => settings.Values() is var values && values.Has(NodeSetting.BackupRepository)
            ? values.Of(NodeSetting.BackupRepository) : null;

    private async Task<SettingsDocument> ShowAsync(CancellationToken cancel)
    {
        await _store.RefreshAsync(cancel);
        return await DocumentOfAsync(member.Definition, cancel);
    }

    private async Task<SettingsDocument> SetAsync(SettingsChange change, CancellationToken cancel)
    {
        return await DocumentOfAsync(await _store.ChangeAsync(ChangeAsync, cancel), cancel);

        async Task<(ClusterDefinition, string)> ChangeAsync(ClusterDefinition known)
        {
            SharedSettings next = await ApplyAsync(change, known, cancel);
            IEnumerable<string> difference = known.Settings.Values().ToTables().DiffTo(next.Values().ToTables());
            return (known with { Settings = next }, string.Join("; ", difference.DefaultIfEmpty("(no setting changed)")));
        }
    }

    private async Task<SettingsDocument> CheckAsync(SettingsChange change, CancellationToken cancel)
    {
        await _store.RefreshAsync(cancel);
        ClusterDefinition known = member.Definition;
        return new((await ApplyAsync(change, known, cancel)).Toml, known.Settings.Revision, Store: NameOf(known));
    }

    private async Task<SharedSettings> ApplyAsync(SettingsChange change, ClusterDefinition known, CancellationToken cancel)
    {
        SharedSettings next = known.Settings.Apply(change, member.Authority, node.Masters.Keys.Current);
        if (change.Proof is null && next != known.Settings && known.GuardsAllSettings)
        {
            throw new AdminException(AdminFault.Refused, "A change of the settings of this store needs access to a host. "
                + "Run the command on a host, and add --data-dir DIR or --encryption-key-file FILE.");
        }

        next.RequireLevel(node.Store.FeatureLevel);
        if (RepositoryOf(next) is { } repository && repository != RepositoryOf(known.Settings)
            && !known.CanRestore(MasterKey.NameOf(node.Masters.Keys.Current.Id)))
            throw new AdminException(AdminFault.Refused, $"The schedule is refused: {KeyAdvice.NoBackup}.");
        await RequireTransportAsync(next.Values().Of(NodeSetting.TransportKind), known, cancel);
        return next;
    }

    private async Task RequireTransportAsync(TransportChoice kind, ClusterDefinition known, CancellationToken cancel)
    {
        if (kind == TransportChoice.Auto || kind == known.Settings.Values().Of(NodeSetting.TransportKind))
            return;
        (uint, TransportChoice?)[] nodes = await AskAllAsync(
            new PeerRequest(Definition: known) { AsksSettings = true }, (number, reply) => (number, reply.Transport), cancel);
        if (TransportChange.WhyNot(kind, nodes) is { } refusal)
            throw new AdminException(AdminFault.Refused, refusal);
    }

    // The question also tells the members the definition.
    private async Task<SettingsDocument> DocumentOfAsync(ClusterDefinition definition, CancellationToken cancel)
    {
        bool asks = node.Store.FeatureLevel >= Feature.OneDefinition;
        NodeSettingsState[] nodes = await AskAllAsync(
            new PeerRequest(Definition: definition) { AsksSettings = asks },
            (number, response) => response.Settings ?? new NodeSettingsState(number, null, []), cancel);
        return new SettingsDocument(
            definition.Settings.Toml, definition.Settings.Revision, asks ? nodes : null, NameOf(definition));
    }

    private async Task<KeyHolders> DistributeAsync(KeyDistribution keys, CancellationToken cancel)
    {
        if (node.Store.FeatureLevel < Feature.KeyDistribution)
            throw new AdminException(AdminFault.Refused, "The upgrade is not finished. Run 's3d admin upgrade finish' first.");
        KeyHolder[] holders = await AskAllAsync(
            new PeerRequest { Keys = keys },
            (number, response) => response.Keys?.Node == number ? response.Keys : new KeyHolder(number, null, []), cancel);

        // A rotation repeats this action while it waits, so only what has changed gets an audit row.
        IEnumerable<string> changes =
            from holder in holders
            from change in holder.Changes ?? []
            group holder.Node by change into nodes
            select $"{nodes.Key} on node {string.Join(',', nodes)}";
        foreach (string change in changes)
            await AdminAudit.WriteAsync(node.Store, change);
        return new KeyHolders(holders);
    }

    private Task<T[]> AskAllAsync<T>(PeerRequest request, Func<uint, PeerResponse, T> read, CancellationToken cancel)
        => Task.WhenAll(member.View.Members.Select(async other => read(other.Node, await (other.Node == member.Node
            ? Task.Run(() => Respond(request), cancel).WaitAsync(cancel)
            : gossip.AskAsync(other, request, cancel)))));
}
